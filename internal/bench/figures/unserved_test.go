package figures

import (
	"strings"
	"testing"

	"maelraft/internal/bench/history"
)

// timeoutsAt counts a timeout at each of the nodes, besides a success and an error.
func timeoutsAt(nodes ...string) Unserved {
	ops := []*history.Op{
		{Node: "n9", Outcome: history.OK}, {Node: "n9", Outcome: history.Info, Code: 13},
	}
	for _, node := range nodes {
		ops = append(ops, &history.Op{Node: node, Outcome: history.Info, Code: history.Timeout})
	}
	return CountUnserved(ops)
}

func TestTimeoutNotesNameTheNodes(t *testing.T) {
	t.Parallel()
	const late = " requests got no reply in time"
	for _, c := range []struct {
		nodes []string
		want  string
	}{
		{nil, ""},
		{[]string{""}, "1 of 3" + late + "."},
		{[]string{"n0", "n1", "n1"}, "3 of 5" + late + ": 2 at n1 and 1 at n0."},
		{
			[]string{"n4", "n3", "n2", "n1", "n0", "n4"},
			"6 of 8" + late + ": 2 at n4, 1 at n0, 1 at n1 and 2 at other nodes.",
		},
	} {
		if got := strings.Join(timeoutsAt(c.nodes...).TimeoutNotes(), "\n"); got != c.want {
			t.Errorf("%q: got %q, want %q", c.nodes, got, c.want)
		}
	}
}

func TestAddSumsTimeoutsAndLeavesCopiesAlone(t *testing.T) {
	t.Parallel()
	one := timeoutsAt("n0")
	sum := one
	sum.Add(one)
	if got := sum.TimeoutNotes()[0]; !strings.HasSuffix(got, ": 2 at n0.") {
		t.Errorf("the sum: %s", got)
	}
	if got := one.TimeoutNotes()[0]; !strings.HasSuffix(got, ": 1 at n0.") {
		t.Errorf("the copy: %s", got)
	}
}
