package search

import (
	"testing"

	"maelraft/internal/bench/virtual"
	"maelraft/scripts/python"
)

func withSnapshots(t *testing.T, args ...string) virtual.Config {
	t.Helper()
	return virtual.Config{
		Bin: python.Require(t), DataFlag: virtual.DefaultDataFlag,
		Args: append([]string{
			"-S", "-B", python.Edit(t, "../../../../docs/course/solutions/snapshots.py"),
		}, args...),
	}
}

// playSteered plays the first steered clusters of the Raft with snapshots, until one breaks a rule.
func playSteered(t *testing.T, count int, args ...string) (Events, *virtual.Finding) {
	t.Helper()
	var numbers []int
	for i := range count {
		numbers = append(numbers, (i+1)*steeredEvery)
	}
	return playClusters(t, withSnapshots(t, args...), numbers...)
}

func TestSteeringFindsBugsOfSnapshots(t *testing.T) {
	skipIfShort(t)
	for _, bug := range []string{
		"snapshot-not-stored", "snapshot-not-applied", "old-snapshot-rolls-back",
		"empty-log-has-term-0", "snapshot-reply-ignored",
	} {
		t.Run(bug, func(t *testing.T) {
			if events, f := playSteered(t, 40, "--bug", bug); f == nil {
				t.Errorf("no finding after %s", events.List())
			}
		})
	}
}

func TestSteeredFollowersInstallSnapshots(t *testing.T) {
	skipIfShort(t)
	const clusters = 6
	events, f := playSteered(t, clusters)
	if f != nil || events.Snapshots < clusters/2 {
		t.Errorf("got the finding %+v after %s", f, events.List())
	}
}

// The leader's next entry would replace the entries that such a follower keeps.
func TestSearchForSnapshotsFindsAConflictThatIsKept(t *testing.T) {
	skipIfShort(t)
	program := withSnapshots(t)
	program.Args[2] = python.Edit(t, program.Args[2],
		`if self.term_at(index) == snapshot["term"]:`, "if index <= self.last_index():")
	o := mustRun(t, Config{Program: program, Seed: 6, Clusters: 16, Snapshots: true})
	if o.Finding == nil {
		t.Errorf("no finding after %s", o.List())
	}
}
