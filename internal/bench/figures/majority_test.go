package figures

import (
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

// This file tests the figures of three nodes that have no majority for some time.

const milli = time.Millisecond

var threeNodes = protocol.Names(3)

func down(at time.Duration, ids ...string) faults.Phase {
	return faults.Phase{
		At: at, Kind: "kill", Grudge: network.Grudge{}.Without(ids, threeNodes), Down: ids,
	}
}

func healed(at time.Duration) faults.Phase { return faults.Phase{At: at, Ends: true} }

func TestOutageOmitsTheTimeWithoutAMajority(t *testing.T) {
	t.Parallel()
	first := down(sec, "n0")
	first.Leader = "n0"
	second := down(1100*milli, "n0", "n1")
	waiting := timedOut("n2", sec, 2*sec)
	for name, c := range map[string]struct {
		later   []faults.Phase
		write   *history.Op
		each    []float64
		unended int
	}{
		"returns": {
			[]faults.Phase{second, healed(5 * sec)},
			served("n2", 5*sec, 5200*milli),
			[]float64{300},
			0,
		},
		"in vain": {
			[]faults.Phase{second, healed(9 * sec)},
			timedOut("n2", 9*sec, 10*sec),
			[]float64{1100},
			1,
		},
		"goes late": {
			[]faults.Phase{down(3*sec, "n0", "n1")},
			timedOut("n2", 2*sec, 4*sec),
			[]float64{2000},
			1,
		},
		"goes soon": {[]faults.Phase{second, healed(10 * sec)}, waiting, nil, 0},
	} {
		facts := conclude(threeNodes, usual, append([]faults.Phase{{}, first}, c.later...)...)
		facts.Ops = []*history.Op{waiting, c.write}
		got := outagesOf(facts).Outages
		if !slices.Equal(got.Each, c.each) || got.Unended != c.unended ||
			got.LeaderLost != len(c.each) {
			t.Errorf("the majority %s: %+v", name, got)
		}
	}
}

func TestHealingAfterTheLoadMakesNoRequestServable(t *testing.T) {
	t.Parallel()
	s := conclude(threeNodes, usual, faults.Phase{}, down(0, "n0", "n1"), healed(10*sec)).Servability
	if s.Servable("n2", 9900*milli) {
		t.Error("the request counts as servable")
	}
}

// An election needs 480 ms.
func TestDenied(t *testing.T) {
	t.Parallel()
	phases := []faults.Phase{
		{}, down(2*sec, "n0", "n1"), healed(4 * sec), {At: 7 * sec, Kind: "loss", Severe: true},
	}
	f := conclude(threeNodes, usual, phases...)
	failed := func(from, to time.Duration) *history.Op {
		o := served("n2", from*milli, to*milli)
		o.Outcome, o.Code = history.Info, history.Timeout
		return o
	}
	hit := failed(2500, 3500)
	for name, c := range map[string]struct {
		ops  []*history.Op
		want bool
	}{
		"no request":                 {nil, false},
		"without a majority":         {[]*history.Op{hit}, true},
		"the fault starts meanwhile": {[]*history.Op{failed(1000, 2000)}, true},
		"the fault ends meanwhile":   {[]*history.Op{failed(3999, 4999)}, true},
		"under a severe loss":        {[]*history.Op{failed(8000, 8001)}, true},
		"no fault has hit one":       {[]*history.Op{failed(0, 100), failed(4100, 4200)}, false},
		"before the first election":  {[]*history.Op{failed(0, 479), hit}, true},
		"after the first election":   {[]*history.Op{failed(0, 480), hit}, false},
		"before a later election":    {[]*history.Op{hit, failed(4478, 4479)}, true},
		"after a later election":     {[]*history.Op{hit, failed(4479, 4480)}, false},
		"rightly refused":            {[]*history.Op{served("n2", sec, sec), hit}, true},
	} {
		if f.Ops = c.ops; f.Denied(c.ops) != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
	refused := served("n2", sec, sec)
	if f.Ops = []*history.Op{refused, hit}; !f.Denied(f.Ops[:1]) {
		t.Error("the clients hung in requests of another type, and that is no excuse")
	}
	slow := conclude(threeNodes, 3*sec, phases...)
	if slow.Ops = []*history.Op{hit, failed(5500, 6500)}; !slow.Denied(slow.Ops) {
		t.Error("an election that outlasts the client's timeout is no excuse")
	}
}

// newLike returns a new value of a type that its package does not export.
func newLike[T any](*T) *T { return new(T) }

func TestIdleFaultDoesNotCount(t *testing.T) {
	t.Parallel()
	for isIdle, want := range map[bool]int{true: 0, false: 1} {
		kill := down(11*sec, threeNodes...)
		kill.Begun = newLike(kill.Begun)
		kill.Begun.Fault = faults.Kill
		kill.Begun.Idle = isIdle
		f := conclude(threeNodes, usual, faults.Phase{}, kill)
		if got := f.CountFaults(nil, Figures{}, true).Effective[faults.Kill]; got != want {
			t.Errorf("idle: %v; got %d kills", isIdle, got)
		}
	}
}
