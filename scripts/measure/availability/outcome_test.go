package availability

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

var three, five = protocol.Names(3), protocol.Names(5)

type access struct{ readOnly bool }

func (a access) Entry() history.Entry { return history.Entry{ReadOnly: a.readOnly} }

var read, write = access{true}, access{false}

// op returns an operation that starts at a millisecond, and takes 20 more.
func (a access) op(node string, at time.Duration, outcome history.Outcome) *history.Op {
	return &history.Op{
		Operation: a, Node: node, Outcome: outcome,
		Invoked: history.Moment{Time: at * ms}, Returned: history.Moment{Time: (at + 20) * ms},
	}
}

// downFrom5To9 returns a timeline in which some of three nodes are down between those seconds.
func downFrom5To9(down ...string) timeline {
	return newTimeline(three, []faults.Phase{
		{}, {At: 5 * time.Second, Grudge: network.Grudge{}.Without(down, three)}, {At: 9 * time.Second},
	})
}

func TestConnected(t *testing.T) {
	for name, c := range map[string]struct {
		grudge network.Grudge
		want   string
	}{
		"split":         {network.Split(five[:2], five[2:]), "n2 n3 n4"},
		"deaf node":     {network.OneWay(five[1:], five[:1]), "n1 n2 n3 n4"},
		"majority down": {network.Grudge{}.Without(five[:3], five), ""},
		"one-way ring needs relays": {
			network.Grudge{"n0": {"n1": true}, "n1": {"n2": true}, "n2": {"n0": true}}.
				Without(five[3:], five), "n0 n1 n2",
		},
		"stale follower":       {constrainedElection.phases(five)[1].Grudge, "n0 n1 n3 n4"},
		"constrained election": {constrainedElection.phases(five)[2].Grudge, "n1 n2 n3 n4"},
	} {
		got := strings.Join(slices.Sorted(maps.Keys(connected(five, c.grudge))), " ")
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestDueNeedsAMajorityForTheWholeTimeout(t *testing.T) {
	o := newOutcome(scenario{}.withDefaults(), []*history.Op{
		read.op("n0", 4000, history.OK),
		read.op("n0", 4001, history.OK),    // not due
		write.op("n0", 8999, history.Info), // not due
		write.op("n0", 9000, history.Info),
		read.op("n1", 6000, history.Fail),
		write.op("n1", 6000, history.OK),
	}, downFrom5To9("n0"))
	if o.due != 4 || o.missed != 2 || o.served != 3 {
		t.Errorf("got %+v", o)
	}
	if !slices.Equal(o.reads, []float64{20, 1000}) || o.waited != 40 {
		t.Errorf("a missed request must count with the timeout, but not as a wait: %+v", o)
	}
}

func TestGapCountsOnlyTimeWithAMajority(t *testing.T) {
	ops := []*history.Op{
		write.op("n2", 4480, history.OK), read.op("n2", 9080, history.OK),
		write.op("n2", 9280, history.OK),
	}
	for _, c := range []struct {
		down     []string
		duration time.Duration
		want     float64
	}{
		{three[:1], 10 * time.Second, 4800},
		{three[:2], 10 * time.Second, 800},
		{three[:2], 11 * time.Second, 1700}, // until the end
	} {
		o := newOutcome(scenario{duration: c.duration}, ops, downFrom5To9(c.down...))
		if o.longestGap != c.want || o.firstWrite != 4500 {
			t.Errorf("%+v: got %+v", c, o)
		}
	}
}

func TestFailoverEndsWithAWriteSentAfterTheStrike(t *testing.T) {
	s := scenario{script: slowFailover}.withDefaults()
	cuts := newTimeline(three, slowFailover.phases(three))
	ops := []*history.Op{
		write.op("n1", 4990, history.OK),
		write.op(leader, 5100, history.Info), write.op(follower, 5100, history.Info), // not due
	}
	if o := newOutcome(s, ops, cuts); o.firstWrite != never || o.missed != 0 {
		t.Errorf("without such a write: got %+v", o)
	}
	if o := newOutcome(s, append(ops, write.op("n1", 5200, history.OK)), cuts); o.firstWrite != 220 {
		t.Errorf("got %+v", o)
	}
}

func TestLateNeedsARunningNode(t *testing.T) {
	faulty := newTimeline(three, []faults.Phase{
		{}, {At: 5 * time.Second, Paused: three[:1], Nodes: three[:2]}, {At: 9 * time.Second},
	})
	timedOut := func(node string, at time.Duration) *history.Op {
		op := write.op(node, at, history.Info)
		op.Returned.Time = op.Invoked.Time + time.Second
		return op
	}
	for name, c := range map[string]struct {
		op        *history.Op
		late, due int
	}{
		"a healthy node":   {timedOut("n2", 6000), 1, 1},
		"an error in time": {write.op("n2", 6000, history.Info), 0, 1},
		"a slow node":      {timedOut("n1", 6000), 1, 0},
		"a paused node":    {timedOut("n0", 4500), 0, 0},
		"after the pause":  {timedOut("n0", 9000), 1, 1},
	} {
		o := newOutcome(scenario{}.withDefaults(), []*history.Op{c.op}, faulty)
		if o.requests != 1 || o.late != c.late || o.due != c.due {
			t.Errorf("%s: got %+v", name, o)
		}
	}
}
