package health

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/backend"
)

// tableOn returns the table for a terminal of some width, or for a pipe if that is 0.
func tableOn(t *testing.T, columns int, nodes ...Node) string {
	t.Helper()
	out := &struct {
		printable.Screen
		strings.Builder
	}{Columns: columns}
	if err := (Report{Nodes: nodes}).WriteTable(out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func leaderRow() Node {
	used, limit := int64(2048), int64(1<<20)
	return Node{
		Name: "n1", Address: "127.0.0.1:4000", Version: "v1.2.3", Membership: backend.RoleVoter,
		Raft: &Raft{
			Role: "leader", Term: 2, Last: 17, Applied: 15,
			DataBytes: 900, StateBytes: &used, StateLimit: &limit,
		},
		source: &Observation{Status: &backend.Status{}},
	}
}

func TestNarrowTable(t *testing.T) {
	leader := leaderRow()
	leader.Problems = []string{"receives nothing from n2", "receives nothing from n3"}
	got := tableOn(t, 80, leader,
		Node{Name: "n2", Address: "b:1", Membership: backend.RoleVoter, Problems: []string{"a\nb"}},
		Node{Name: "n2", Address: "c:1", Membership: roleNone, Notes: []string{"not a member"}},
		Node{Address: "d:1", Membership: roleNone, Problems: []string{"no answer"}})
	const want = `ID  ENDPOINT        ROLE    TERM  INDEX  APPLIED  DB SIZE    STATE SIZE
n1  127.0.0.1:4000  leader  2     17     15       900 bytes  2 KiB
n2  b:1             voter   -     -      -        -          -
n2  c:1             none    -     -      -        -          -
-   d:1             none    -     -      -        -          -

n1: version v1.2.3
n1: receives nothing from n2
n1: receives nothing from n3
n2 at b:1: a\nb
n2 at c:1: (not a member)
d:1: no answer
`
	if got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestUsualClusterIsOneTableAt80Columns(t *testing.T) {
	var nodes []Node
	for i, version := range []string{"914abdb4-dirty", "v1.2.3", "914abdb4-dirty"} {
		n := leaderRow()
		n.Name, n.Address = fmt.Sprint("n", i+1), fmt.Sprintf("192.168.100.10%d:4000", i)
		n.Version, n.Raft.Last, n.Raft.Applied = version, 1234567, 1234567
		nodes = append(nodes, n)
	}
	_, below, _ := strings.Cut(tableOn(t, 80, nodes...), "\n\n")
	if want := "n1 and n3: version 914abdb4-dirty\nn2: version v1.2.3\n"; below != want {
		t.Errorf("below the first table stands\n%swant\n%s", below, want)
	}
}

func TestPipeAndWideTerminalGetFullTable(t *testing.T) {
	const want = "ENDPOINT        ID  VERSION  DB SIZE    IS LEADER  IS LEARNER  RAFT TERM  " +
		"RAFT INDEX  RAFT APPLIED INDEX  MEMBERSHIP  STATE SIZE      ERRORS\n" +
		"127.0.0.1:4000  n1  v1.2.3   900 bytes  true       false       2          " +
		"17          15                  voter       2 KiB of 1 MiB  \n"
	for _, columns := range []int{0, 200} {
		if got := tableOn(t, columns, leaderRow()); got != want {
			t.Errorf("%d columns: got\n%swant\n%s", columns, got, want)
		}
	}
}

func TestNarrowTableFitsAndLosesNothing(t *testing.T) {
	unspaced := strings.NewReplacer(" ", "", "\n", "").Replace
	for _, length := range []int{1, 5, 12, 30} {
		n := leaderRow()
		n.Name, n.Version = strings.Repeat("n1", length), strings.Repeat("rc/1", length)
		n.Address = strings.Repeat("host.", length) + "example:4000"
		n.Raft.Last, n.Raft.Applied = math.MaxUint64, math.MaxUint64-1
		n.Problems = []string{
			"its disk (" + strings.Repeat("/data", length) + ") hangs",
			strings.Repeat("a long cause, 原因 ", length),
		}
		for columns := 20; columns <= 140; columns++ {
			got := tableOn(t, columns, n)
			if !(printable.Screen{Columns: columns}).Holds(got) {
				t.Fatalf("wider than %d columns:\n%s", columns, got)
			}
			values := []string{n.Name, n.Address, n.Version, fmt.Sprint(n.Raft.Applied)}
			for _, want := range append(values, n.Problems...) {
				if !strings.Contains(unspaced(got), unspaced(want)) {
					t.Fatalf("%d columns: %q is missing:\n%s", columns, want, got)
				}
			}
		}
	}
}
