package figures

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
)

const sec = time.Second

// conclude returns the facts for the given fault phases, with a client timeout of 1 s. Links must
// last for two election timeouts plus 80 ms.
func conclude(nodes []string, electionTimeout time.Duration, phases ...faults.Phase) *Facts {
	f := &Facts{
		Nodes: nodes, Phases: phases, Latency: 10 * time.Millisecond, Patience: sec,
		ElectionTimeout: electionTimeout, End: 10 * sec,
	}
	f.Conclude()
	return f
}

const usual = 200 * time.Millisecond

func TestQuantile(t *testing.T) {
	t.Parallel()
	values := []float64{5, 1, 4, 2, 3}
	for q, want := range map[float64]float64{0.01: 1, 0.2: 1, 0.21: 2, 0.5: 3, 0.95: 5, 1: 5} {
		if got := quantile(slices.Sorted(slices.Values(values)), q); got != want {
			t.Errorf("%v: %v", q, got)
		}
	}
	if quantile(nil, 0.5) != 0 || newQuantiles(values).Mean != 3 || values[0] != 5 {
		t.Error("quantiles")
	}
}

// A request to a node that is down is lost, and so is one that is waiting in a node when that is
// killed.
func TestServableUnderKills(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	dead := faults.Phase{Kind: "x", Down: []string{"n0"}, Grudge: network.Grudge{}.Without([]string{"n0"}, nodes)}
	first, second := dead, dead
	first.At, second.At = 2*sec, 4*sec
	s := conclude(nodes, usual, faults.Phase{}, first, faults.Phase{At: 2200 * time.Millisecond}, second, faults.Phase{At: 5 * sec}).Servability
	for ms, want := range map[int]bool{1000: true, 1520: true, 1521: false, 2000: false, 2199: false, 2200: true, 3520: true, 3521: false, 4900: false, 5000: true} {
		if got := s.Servable("n0", time.Duration(ms)*time.Millisecond); got != want {
			t.Errorf("at %d ms: %v", ms, got)
		}
	}
	if !s.Servable("n1", 2*sec) {
		t.Error("n1 was never down")
	}
}

// A request counts as halted if its node is paused at the deadline or killed before it.
func TestHalted(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	s := conclude(nodes, usual, []faults.Phase{
		{},
		{At: 2 * sec, Kind: "x", Paused: []string{"n0"}},
		{At: 4 * sec, Kind: "x", Paused: []string{"n0"}}, // still paused
		{At: 5 * sec},
		{At: 7 * sec, Kind: "x", Down: []string{"n0"}},
		{At: 8 * sec},
	}...).Servability
	for ms, want := range map[int]bool{
		0: false, 999: false, 1000: true, 2000: true, 3999: true, 4000: false, 4500: false, 5999: false, 6000: true, 7999: true, 8000: false,
	} {
		if got := s.halted("n0", time.Duration(ms)*time.Millisecond); got != want {
			t.Errorf("at %d ms: %v", ms, got)
		}
	}
	if s.halted("n1", 3*sec) {
		t.Error("n1 counts as halted, but was never paused")
	}
}

// With five nodes and a client timeout of 1 s, links must last 2*200 ms + 8*10 ms = 480 ms.
func TestServable(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(5)
	cut := network.Split([]string{"n0"}, nodes[1:])
	s := conclude(nodes, usual, []faults.Phase{
		{},
		{At: 2 * sec, Kind: "x", Grudge: cut},
		{At: 4 * sec},
		{At: 4400 * time.Millisecond, Kind: "x", Grudge: cut},
		{At: 9 * sec},
	}...).Servability
	for _, c := range []struct {
		node string
		ms   int
		want bool
	}{
		{"n0", 0, true},
		{"n0", 1500, true},
		{"n0", 1520, true},
		{"n0", 1521, false},
		{"n0", 2500, false},
		{"n0", 3480, false}, // linked for 400 ms only
		{"n0", 8479, false},
		{"n0", 8480, true},
		{"n0", 20_000, true},
		{"n1", 1521, true},
		{"n1", 3000, true},
		{"n1", 8000, true}, // never cut off
	} {
		if got := s.Servable(c.node, time.Duration(c.ms)*time.Millisecond); got != c.want {
			t.Errorf("%s at %d ms: %v", c.node, c.ms, got)
		}
	}
	// The required duration never exceeds the client timeout.
	s = conclude(nodes, 10*sec, []faults.Phase{{}, {At: 2 * sec, Kind: "x", Grudge: cut}}...).Servability
	if !s.Servable("n0", sec) || s.Servable("n0", sec+1) {
		t.Error("wrong result with a long election timeout")
	}
}

// operation returns a completed operation.
type operation struct{ readOnly bool }

func (o operation) Entry() history.Entry { return history.Entry{F: "do", ReadOnly: o.readOnly} }

func served(node string, from, to time.Duration) *history.Op {
	return &history.Op{
		Operation: operation{}, Node: node, Outcome: history.OK,
		Invoked: history.Moment{Time: from}, Returned: history.Moment{Time: to},
	}
}

func outagesOf(facts *Facts) (f Figures) {
	facts.measureOutages(&f)
	return f
}

func timedOut(node string, from, to time.Duration) *history.Op {
	o := served(node, from, to)
	o.Outcome, o.Code = history.Info, history.Timeout
	return o
}

func TestOutages(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	alone := func(id string) network.Grudge {
		var others []string
		for _, n := range nodes {
			if n != id {
				others = append(others, n)
			}
		}
		return network.Split([]string{id}, others)
	}
	oneWayRing := network.OneWay(nodes[:1], nodes[2:]).Union(network.OneWay(nodes[1:2], nodes[:1])).Union(network.OneWay(nodes[2:], nodes[1:2]))
	phases := []faults.Phase{
		{},
		{At: 1 * sec, Kind: "one", Grudge: alone("n0"), Leader: "n0"}, // leader lost
		{At: 2 * sec},
		{At: 3 * sec, Kind: "one", Grudge: alone("n1"), Leader: "n0"}, // a follower
		{At: 4 * sec},
		{At: 5 * sec, Kind: "majorities-ring", Grudge: oneWayRing, Leader: "n0"}, // no majority at all
		{At: 6 * sec},
		{At: 7 * sec, Kind: "one", Grudge: alone("n2")}, // leader unknown
		{At: 8 * sec},
		{At: 9 * sec, Kind: "one", Grudge: alone("n2"), Leader: "n2"}, // leader lost; the outage never ends
	}
	facts := conclude(nodes, usual, phases...)
	facts.Ops = []*history.Op{
		served("n1", 1000*milli, 1300*milli),
		served("n0", 1100*milli, 1200*milli), // on the wrong side
		served("n2", 1310*milli, 1400*milli),
		timedOut("n0", 9*sec, 10*sec),
		served("n2", 9100*milli, 9200*milli), // on the wrong side
	}
	figures := outagesOf(facts)
	got := figures.Outages
	if fmt.Sprint(got.Each) != "[300 1000]" || got.Cuts != 5 || got.LeaderKnown != 4 || got.LeaderLost != 2 || got.Unended != 1 {
		t.Errorf("%+v", got)
	}
	if got.NodesCutFromLeader != 2+1+2+2 || got.LongestMS != 1000 || got.MedianMS != 300 {
		t.Errorf("%+v", got)
	}
	if figures.LongestGapMS != 8600 || figures.GapWithMajority != 7600*milli {
		t.Error(figures.LongestGapMS, figures.GapWithMajority)
	}
	if gap := outagesOf(conclude(nodes, usual, phases...)).LongestGapMS; gap != 10_000 {
		t.Errorf("with nothing served: %v", gap)
	}
}

func TestFaultAfterTheLoadIsNoOutage(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	cut := network.Split(nodes[:1], nodes[1:])
	late := faults.Phase{At: 15 * sec, Kind: "one", Grudge: cut, Leader: "n0"}
	got := outagesOf(conclude(nodes, usual, faults.Phase{}, late)).Outages
	if len(got.Each) > 0 || got.Cuts != 0 || got.LeaderLost != 0 || got.Unended != 0 {
		t.Errorf("%+v", got)
	}
}

func TestLeadership(t *testing.T) {
	t.Parallel()
	l := newLeadership([]members.Sample{
		{At: 1 * sec, Node: "n0", Role: "follower", Term: 1},
		{At: 2 * sec, Node: "n1", Role: "leader", Term: 1},
		{At: 5 * sec, Node: "n2", Role: "leader", Term: 2},
		{At: 6 * sec, Node: "n1", Role: "leader", Term: 1}, // a stale leader
		{At: 7 * sec, Node: "n2", Role: "follower", Term: 3},
		{At: 7 * sec, Node: "n1", Role: "follower", Term: 3},
	})
	for at, want := range map[time.Duration]string{0: "", 1: "", 2: "n1", 4: "n1", 5: "n2", 6: "n2", 8: ""} {
		if got := l.at(at * sec); got != want {
			t.Errorf("at %d: %q, want %q", at, got, want)
		}
	}
	if l.during(served("n0", 2*sec, 3*sec)) != "n1" || l.during(served("n0", 4*sec, 5*sec)) != "" || l.during(served("n0", 3*sec, 4500*time.Millisecond)) != "" {
		t.Error("wrong leader during an operation")
	}
}

// unanswered returns six consecutive requests that time out at a node. One of them may get an error
// instead.
func unanswered(refused int) (ops []*history.Op) {
	for i := range 6 {
		o := served("n1", time.Duration(i)*sec, time.Duration(i+1)*sec)
		o.Outcome, o.Code, o.Returned.Index = history.Fail, history.Timeout, i
		if i == refused {
			o.Code = history.Unavailable
		}
		ops = append(ops, o)
	}
	return ops
}

func TestFindMute(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	healed := conclude(nodes, usual, faults.Phase{})
	healed.Ops = unanswered(-1)
	if healed.FindMute() == nil {
		t.Error("the unresponsive node was not found")
	}
	healed.Stood = []Span{{2 * sec, 4 * sec}}
	if healed.FindMute() != nil {
		t.Error("a pause of the bench was counted against the node")
	}
	healed.Ops, healed.Stood = unanswered(3), nil
	if healed.FindMute() != nil {
		t.Error("a node that answered once was reported")
	}
	cut := conclude(nodes, usual, faults.Phase{}, faults.Phase{At: 2 * sec, Kind: "x", Grudge: network.Split(nodes[1:2], []string{"n0", "n2"})})
	cut.Ops = unanswered(-1)
	if cut.FindMute() != nil {
		t.Error("a node without a majority was reported")
	}
}

func TestFindAbsence(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(4)
	split := func(a, b []string) []faults.Phase {
		return []faults.Phase{{}, {At: 2 * sec, Kind: "x", Grudge: network.Split(a, b)}, {At: 5 * sec}}
	}
	halves, minority := split(nodes[:2], nodes[2:]), split(nodes[1:2], []string{"n0", "n2", "n3"})
	once := unanswered(-1)
	once[3].Outcome = history.OK
	for name, c := range map[string]struct {
		ops    []*history.Op
		phases []faults.Phase
		want   bool
	}{
		"gone":                             {unanswered(-1), []faults.Phase{{}}, true},
		"one was served":                   {once, []faults.Phase{{}}, false},
		"nobody could":                     {unanswered(-1), halves, false},
		"some could not":                   {unanswered(-1), minority, true},
		"nobody was asked who could later": {unanswered(-1), minority[:2], false},
	} {
		f := conclude(nodes, usual, c.phases...)
		f.Ops = c.ops
		if since, found := f.FindAbsence(); found != c.want || since != 0 {
			t.Errorf("%s: %v, since %v", name, found, since)
		}
	}
}

// Operations in flight during a pause of the bench are excluded from the latencies.
func TestLatencyExcludesProcessPauses(t *testing.T) {
	t.Parallel()
	f := conclude(protocol.Names(3), usual, faults.Phase{})
	f.Late, f.Stood = &clock.Lateness{}, []Span{{4 * sec, 6 * sec}}
	f.Ops = []*history.Op{served("n0", sec, 2*sec), served("n0", 3*sec, 7*sec), served("n0", 7*sec, 8*sec)}
	if got := f.Measure(); got.Latency["do"].Count != 2 || got.Latency["do"].Max != 1000 || got.StoodStillMS != 2000 {
		t.Errorf("%+v, paused for %v", got.Latency, got.StoodStillMS)
	}
}

// The client timeout is 1 s, and links must last 400 ms. n0 is cut off from 2 s to 8 s. It is the
// only voter from 5 s on, and possibly from 4 s on.
func TestServableOfMembers(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(5)
	saw := func(at time.Duration, voters []string) *members.Call {
		return &members.Call{To: at, Answer: &members.Configuration{Voters: voters}}
	}
	f := &Facts{
		Nodes: nodes, Phases: []faults.Phase{{}, {At: 2 * sec, Kind: "x", Grudge: network.Split(nodes[:1], nodes[1:])}, {At: 8 * sec}},
		Calls: []*members.Call{saw(4*sec, nodes), saw(5*sec, nodes[:1])}, Patience: sec, ElectionTimeout: usual,
	}
	f.Conclude()
	s := f.Servability
	for _, c := range []struct {
		node string
		ms   int
		want bool
	}{
		{"n0", 1600, true},
		{"n0", 1601, false},
		{"n0", 4399, false}, // isolated, and the other voters may still be needed
		{"n0", 4400, true},  // from 5 s on, n0 is the only voter
		{"n0", 6000, true},
		{"n0", 20_000, true},
		{"n1", 1601, true},
		{"n1", 3600, true},
		{"n1", 3601, false}, // from 4 s on, n0 may be the only voter
		{"n1", 7399, false},
		{"n1", 7400, true},
	} {
		if got := s.Servable(c.node, time.Duration(c.ms)*time.Millisecond); got != c.want {
			t.Errorf("%s at %d ms: %v", c.node, c.ms, got)
		}
	}
	lost := faults.Phase{At: 6 * sec, Kind: "x", Leader: "n0", Grudge: network.Split(nodes[:1], nodes[1:])}
	if f.TakesLeader(lost) || !conclude(nodes, usual, lost).TakesLeader(lost) {
		t.Error("isolating the only voter counts as losing the leader")
	}
}
