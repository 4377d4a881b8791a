package health

import (
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

// withDisk gives the disk of n3 a problem.
func withDisk(problem string) network {
	return three().with("n3", func(o *Observation) {
		o.Status.Disk = &backend.Disk{Trouble: problem, Dir: "/data", Cause: "why"}
		o.Status.HasLeader = problem == backend.DiskSnapshot
	})
}

func TestDiskProblemIsNamed(t *testing.T) {
	for problem, want := range map[string]string{
		"hung":     "hangs: why, 2/3+0",
		"full":     "is full: why, 2/3+0",
		"failed":   "has failed: why, 2/3+0",
		"snapshot": "takes no snapshot, so the log grows: why, 3/3+1",
		"later":    "has a problem (later): why, 2/3+0",
	} {
		want = "n1 voter, n2 voter, n3 voter the disk of /data " + want
		check(t, []surveyCase{{problem, withDisk(problem), "n1", false, want}})
		got := withDisk(problem).survey("n1").Summary()
		if !strings.HasPrefix(got, "Unhealthy. Disk problem at n3. Voters") {
			t.Errorf("%s: %s", problem, got)
		}
	}
}

// For some seconds, a leader whose disk hangs knows neither that nor that it has been deposed.
func TestTableShowsOneLeader(t *testing.T) {
	nodes := three().with("n2", func(o *Observation) {
		o.Status.Role, o.Status.Leader, o.Status.Term = "leader", "n2", 3
	})
	for _, n := range nodes.survey("n1").Nodes {
		if isLeader := n.cells()[4]; (isLeader == "true") != (n.Name == "n2") {
			t.Errorf("IS LEADER of %s is %s", n.Name, isLeader)
		}
	}
}

func TestHungDiskExplainsFailedLinks(t *testing.T) {
	nodes := withDisk(backend.DiskHung)
	nodes["n2:1"].Hears["n3"], nodes["n3:1"].Hears["n2"] = false, false
	want := "n1 voter, n2 voter (receives nothing from n3), " +
		"n3 voter the disk of /data hangs: why; (receives nothing from n2), 2/3+0"
	check(t, []surveyCase{{"after a restart of n2", nodes, "n1", false, want}})
}
