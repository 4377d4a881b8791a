package summary

import (
	"strings"
	"testing"

	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
)

// timeoutsAt counts a timeout at each of the nodes, besides a success and an error.
func timeoutsAt(nodes ...string) figures.Unserved {
	ops := []*history.Op{
		{Node: "n9", Outcome: history.OK}, {Node: "n9", Outcome: history.Info, Code: 13},
	}
	for _, node := range nodes {
		ops = append(ops, &history.Op{Node: node, Outcome: history.Info, Code: history.Timeout})
	}
	return figures.CountUnserved(ops)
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
		if got := strings.Join(TimeoutNotes(timeoutsAt(c.nodes...)), "\n"); got != c.want {
			t.Errorf("%q: got %q, want %q", c.nodes, got, c.want)
		}
	}
}

func TestAddSumsTimeoutsAndLeavesCopiesAlone(t *testing.T) {
	t.Parallel()
	one := timeoutsAt("n0")
	sum := one
	sum.Add(one)
	if got := TimeoutNotes(sum)[0]; !strings.HasSuffix(got, ": 2 at n0.") {
		t.Errorf("the sum: %s", got)
	}
	if got := TimeoutNotes(one)[0]; !strings.HasSuffix(got, ": 1 at n0.") {
		t.Errorf("the copy: %s", got)
	}
}

func TestServedAndUnservedAddUp(t *testing.T) {
	t.Parallel()
	const cutOff = "1 went to a node without a majority"
	failed := []figures.ErrorCount{{Code: history.Timeout, Count: 2}, {Code: 11, Count: 1}}
	for _, c := range []struct {
		faults  figures.Faults
		outside int
		want    string
	}{
		{figures.Faults{Requests: 2}, 0, ""},
		{
			figures.Faults{Requests: 2, WithoutMajority: 1},
			0,
			"Served 1 of 2 requests. The other " + cutOff + ".",
		},
		{
			figures.Faults{Requests: 3, WithoutMajority: 1}, 0, "Served 1 of 3 requests. " +
				"Of the other 2, " + cutOff + ", and 1 ended in a planned crash of the client.",
		},
		{
			figures.Faults{
				Requests: 5, WithoutMajority: 1, OtherErrors: failed,
			}, 0, "Served 1 of 5 " +
				"requests. Of the other 4, " + cutOff + ", 2 timed out, and 1 failed otherwise.",
		},
		{figures.Faults{}, 2, "Outside the load, 2 requests were not served."},
	} {
		c.faults.Served = 1
		got := strings.Join(loadNotes(c.faults, figures.Unserved{Count: c.outside}), " ")
		if got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
