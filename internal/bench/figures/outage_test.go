package figures

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/kafka"
	"maelraft/internal/bench/workload/linkv"
	"maelraft/internal/bench/workload/txn"
)

// loadOf returns the facts of three nodes. Each step of the script has a node, a word, and the
// times of the invocation and of the reply in milliseconds.
func loadOf(t *testing.T, script string, phases ...faults.Phase) *Facts {
	t.Helper()
	f := conclude(threeNodes, usual, append([]faults.Phase{{}}, phases...)...)
	for step := range strings.SplitSeq(script, ", ") {
		o := &history.Op{Operation: &linkv.Write{}, Outcome: history.OK}
		var word string
		var from, to time.Duration
		if _, err := fmt.Sscan(step, &o.Node, &word, &from, &to); err != nil {
			t.Fatal(err)
		}
		o.Invoked.Time, o.Returned.Time = from*milli, to*milli
		applyWord(o, word)
		f.Ops = append(f.Ops, o)
	}
	return f
}

func applyWord(o *history.Op, word string) {
	switch word {
	case "ok":
	case "error":
		o.Outcome, o.Code = history.Fail, history.Unavailable
	case "timeout":
		o.Outcome, o.Code = history.Info, history.Timeout
	case "stopped":
		o.Outcome, o.Code = history.Info, history.Stopped
	case "mismatch":
		o.Operation, o.Outcome, o.Code = &linkv.CAS{}, history.Fail, history.Precondition
	case "read":
		o.Operation = &linkv.Read{}
	case "query":
		o.Operation = &txn.Transaction{}
	case "poll":
		o.Operation = &kafka.Poll{}
	case "crash":
		o.Operation, o.Outcome = &kafka.Crash{}, history.Info
	default:
		panic(word)
	}
}

func TestLongestOutage(t *testing.T) {
	t.Parallel()
	const around = "n1 error 1000 1000, %s 1200 1300, n1 error 1500 1500"
	between := func(step string) string { return fmt.Sprintf(around, step) }
	const lost = "n1 timeout 1000 2000"
	for name, c := range map[string]struct {
		script string
		phases []faults.Phase
		ms     float64
	}{
		"a slow write":            {"n1 ok 0 10, n1 ok 1000 1300", nil, 300},
		"silence":                 {lost + ", n2 timeout 1500 2500, n1 ok 2400 2600", nil, 1600},
		"errors":                  {"n1 error 1000 1000, n2 error 1800 1810", nil, 810},
		"errors without requests": {"n1 error 1000 1000, n1 error 9000 9000", nil, 1000},
		"one error":               {"n1 error 1000 1005, n1 ok 1900 1910", nil, 15},
		"a success between":       {between("n1 ok"), nil, 100},
		"a read between":          {between("n1 read"), nil, 500},
		"a mismatch between":      {between("n1 mismatch"), nil, 500},
		"a slow mismatch":         {"n1 mismatch 1000 1600, n1 mismatch 2000 2500", nil, 600},
		"one after a failure at a minority": {
			"n0 error 900 900, n1 mismatch 1000 1600", []faults.Phase{down(0, "n0")}, 600,
		},
		"a query between":   {between("n1 query"), nil, 500},
		"a poll between":    {between("n1 poll"), nil, 500},
		"a minority serves": {between("n0 ok"), []faults.Phase{down(0, "n0")}, 500},
		"a minority fails":  {lost, []faults.Phase{down(0, "n1")}, 0},
		"no majority":       {lost, []faults.Phase{down(0, "n0", "n2")}, 0},
		"the majority goes": {lost, []faults.Phase{down(1200*milli, "n0", "n2")}, 200},
		"the majority returns": {
			lost + ", n1 ok 5000 5100",
			[]faults.Phase{down(1200*milli, "n0", "n2"), healed(4 * sec)},
			300,
		},
		"lost in a restart":  {lost, []faults.Phase{down(1100*milli, "n1"), healed(1200 * milli)}, 100},
		"a severe fault":     {lost, []faults.Phase{slowed(1400*milli, "n1")}, 400},
		"a slow minority":    {lost, []faults.Phase{slowed(1400*milli, "n2")}, 1000},
		"a later write":      {lost + ", n2 ok 1100 1110", nil, 110},
		"an earlier write":   {"n2 ok 900 1100, " + lost, nil, 900},
		"ended by the bench": {"n1 stopped 0 900, n1 crash 1000 1500", nil, 0},
	} {
		if got := loadOf(t, c.script, c.phases...).LongestOutage().MS(); got != c.ms {
			t.Errorf("%s: %v ms", name, got)
		}
	}
}

// slowed returns a phase in which a node has a severe delay.
func slowed(at time.Duration, id string) faults.Phase {
	p := faults.Phase{At: at}
	p.Include(network.Weather{SlowBy: map[string]time.Duration{id: sec}}, threeNodes)
	return p
}

func TestOutageOmitsPausesOfTheBench(t *testing.T) {
	t.Parallel()
	f := loadOf(t, "n1 ok 1000 4000")
	f.Stood = []Span{{1100 * milli, 3900 * milli}}
	if got := f.LongestOutage(); got != (Outage{sec, 4 * sec, 200 * milli}) {
		t.Errorf("%+v", got)
	}
}

func TestUnservedRequestsCountOnce(t *testing.T) {
	t.Parallel()
	for failures, want := range map[string]string{
		"n1 crash 40 40":       "0 []",
		"n0 error 2000 2000":   "1 []",
		"n0 timeout 500 1500":  "1 []",
		"n1 timeout 2000 3000": "0 [{net-timeout 1 }]",
		"n0 error 900 900":     "0 [{temporarily-unavailable 1 }]",
	} {
		var f Faults
		loadOf(t, "n1 mismatch 0 10, "+failures, down(sec, "n0")).countRequests(&f)
		if got := fmt.Sprint(f.WithoutMajority, f.OtherErrors); got != want {
			t.Errorf("%s: %s", failures, got)
		}
	}
}

func TestFindStop(t *testing.T) {
	t.Parallel()
	const twice = "n1 error 900 910, n2 error 1500 1510"
	early, late := []faults.Phase{down(0, "n0")}, []faults.Phase{down(800*milli, "n0")}
	all := down(800*milli, threeNodes...)
	failing, tooEarly := Stops{Failing: 1, At: 900 * milli}, Stops{TooEarly: 1, At: 900 * milli}
	const recovered = "n1 timeout 520 1520, n1 ok 1530 1540, n1 error 1900 1910, n2 error 2500 2510"
	always := "n1 error 900 910"
	for at := 1400; at < 6500; at += 500 {
		always += fmt.Sprintf(", n2 error %d %d", at, at+10)
	}
	untried, lost := Stops{Untried: 1, At: 800 * milli}, Stops{MajorityLost: 1, At: 800 * milli}
	for name, c := range map[string]struct {
		script string
		phases []faults.Phase
		want   Stops
	}{
		"by chance":             {"n1 error 900 910, n2 error 950 960", early, Stops{}},
		"for long":              {always, early, failing},
		"for an election":       {twice, early, tooEarly},
		"as before":             {recovered, early, Stops{}},
		"after a fault":         {"n1 error 900 910", late, tooEarly},
		"only at a minority":    {"n0 error 900 910, n0 error 1500 1510", early, Stops{}},
		"a later write":         {twice + ", n1 ok 1600 1610", late, Stops{}},
		"a later reply":         {"n2 ok 700 1700, " + twice, late, Stops{}},
		"a reply of the moment": {"n2 ok 790 810", late, untried},
		"a later mismatch":      {twice + ", n1 mismatch 1600 1610", late, tooEarly},
		"clients at a minority": {"n0 timeout 900 1900", late, untried},
		"as the load ends":      {"n1 ok 9800 9810", []faults.Phase{down(9900*milli, "n0")}, Stops{}},
		"no majority":           {twice, []faults.Phase{all}, lost},
		"none after a restart":  {twice, []faults.Phase{all, healed(2 * sec)}, untried},
		"a mismatch after it": {
			twice + ", n1 mismatch 3000 3010", []faults.Phase{all, healed(2 * sec)}, Stops{},
		},
	} {
		if got := loadOf(t, "n1 ok 500 510, "+c.script, c.phases...).findStop(); got != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if got := loadOf(t, "n1 read 0 10", late...).findStop(); got != (Stops{}) {
		t.Errorf("a load without writes: %+v", got)
	}
}

func TestOutageOmitsTheHoldBeforeAPowerCut(t *testing.T) {
	for held, want := range map[time.Duration]time.Duration{0: 600, 450: 150} {
		f := loadOf(t, "n0 ok 0 10, n0 ok 100 700", faults.Phase{At: 600 * milli, Held: held * milli})
		if got := f.LongestOutage().Length; got != want*milli {
			t.Errorf("with a hold of %d ms, got %v", held, got)
		}
	}
}
