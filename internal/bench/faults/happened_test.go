package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/linkv"
	"maelraft/internal/testkit/short"
)

// drawFitted plays random faults as a test does that has no --nemesis-interval.
func drawFitted(t *testing.T, names, nodes []string, limit time.Duration, seed uint64) *Nemesis {
	return disturb(t, nodes, func(n *Nemesis) {
		n.Strict, n.Limit = true, limit
		first := Window{Earliest: Margin(limit), Latest: limit - Margin(limit), PacesCuts: seed%2 == 0}
		interval := min(limit/2, 10*time.Second)
		n.Play(context.Background(), Program{Drawn: names, Interval: interval, First: first, Seed: seed})
	})
}

// missedBy reviews the faults beside a load that has never stalled.
func missedBy(n *Nemesis, drawn []string, plan faultplan.Plan) []Miss {
	ran := func(from, to time.Duration) time.Duration { return to - from }
	ops := n.Recorder.History(history.Header{}).Ops
	return n.Review(drawn, plan, Load{Ops: ops, End: n.Limit, Ran: ran})
}

func TestEachFittedFaultHappensInTime(t *testing.T) {
	t.Parallel()
	kinds := members.Without(Names, []string{LeaderCut, Members}) // these need real nodes
	limits := []time.Duration{time.Second / 2, 3 * time.Second, 20 * time.Second, time.Minute}
	for seed := range short.Runs[uint64](300) {
		r := rand.New(rand.NewPCG(seed, 0))
		names, nodes := shuffled(r, kinds)[:1+r.IntN(4)], protocol.Names(1+r.IntN(7))
		limit := limits[r.IntN(len(limits))]
		n := drawFitted(t, names, nodes, limit, seed)
		about := fmt.Sprint("seed ", seed, names, nodes, limit)
		var want []Miss
		for _, name := range names {
			if len(nodes) < map[string]int{Partition: 2, OneWay: 2, Bridge: 3}[name] {
				want = append(want, Miss{Request{Fault: name}, NoLink})
				continue
			}
			checkFittedFault(t, about, n, name)
		}
		if got := missedBy(n, names, nil); !slices.Equal(got, want) {
			t.Errorf("%s: missed %v, want %v", about, got, want)
		}
	}
}

func checkFittedFault(t *testing.T, about string, n *Nemesis, name string) {
	t.Helper()
	isOther := func(p Phase) bool { return p.Begun == nil || p.Begun.Fault != name }
	starts, margin := slices.DeleteFunc(n.Record(), isOther), Margin(n.Limit)
	if len(starts) == 0 {
		t.Fatalf("%s: no %s", about, name)
	}
	// A kill may wait for the init of a node that another fault has restarted.
	const initTime = 110 * time.Millisecond
	at := starts[0].At
	if name != Partition && at < margin/2 || at > n.Limit-margin+initTime {
		t.Errorf("%s: the first %s starts at %v", about, name, at)
	}
	if slices.ContainsFunc(starts, func(p Phase) bool { return p.Begun.isEmpty() }) {
		t.Errorf("%s: a %s cuts no link", about, name)
	}
}

// Users repeat a run by its seed, so only a first fault outside the window moves, and only a
// partition without a link is replaced.
func TestFittingKeepsTheOtherDraws(t *testing.T) {
	t.Parallel()
	const interval = 10 * time.Second
	w := Window{Earliest: 2 * time.Second, Latest: 18 * time.Second}
	for seed := range uint64(100) {
		n := &Nemesis{Nodes: protocol.Names(2 + int(seed%4)), Strict: true}
		for _, name := range without(Names, Members) {
			usual := newSchedule(name, n.Nodes, interval, seed)
			fitted := n.schedules(Program{Drawn: []string{name}, Interval: interval, First: w, Seed: seed})[0]
			want := usual.first()
			if name != Partition {
				want = min(max(want, w.Earliest), w.Latest)
			}
			if got := fitted.first(); got != want {
				t.Errorf("seed %d: %s starts at %v, want %v", seed, name, got, want)
			}
			for range 8 {
				a, b := drawFor(usual, "n0"), drawFor(fitted, "n0")
				isSame := a.isEmpty() || fmt.Sprint(*a) == fmt.Sprint(*b)
				if !isSame || usual.gap() != fitted.gap() {
					t.Fatalf("seed %d: %+v became %+v", seed, a, b)
				}
			}
		}
	}
}

func TestFirstFaultPrecedesThoseThatCanPreventIt(t *testing.T) {
	t.Parallel()
	w := Window{Earliest: 2 * time.Second, Latest: 18 * time.Second}
	named := []string{Kill, Pause, LeaderCut, Members, PowerCut, Partition}
	for seed := range uint64(200) {
		at := func(name string) time.Duration { return w.Start(name, named, 10*time.Second, seed) }
		if at(Pause) >= min(at(Kill), at(PowerCut)) || at(LeaderCut) >= at(Pause) {
			t.Errorf("seed %d: the order is wrong", seed)
		}
		if first := at(Members); first <= 0 || first >= min(at(LeaderCut), at(Partition)) {
			t.Errorf("seed %d: the first move is at %v", seed, first)
		}
	}
}

func TestMissedLines(t *testing.T) {
	t.Parallel()
	for text, want := range map[string][]Miss{
		"1 1 kill n0\n1 1.001 pause n1\n3 end loss": nil,
		"1 1 pause n1":                              {{Request{Pause, 1}, NoOverlap}},
		"1 3 kill n0\n2 end pause n0":               nil,
		"1 2 kill follower":                         nil,
		"1 3 kill n0\n1.5 2 pause n0":               {{Request{Pause, 2}, NodesDown}},
		"1 2 partition n0\n2 3 partition n0 n1 n2":  {{Request{Partition, 2}, NoLink}},
		"1 2 kill leader\n3 end kill n0":            {{Request{Kill, 1}, NoLeader}},
		"3.9 3.95 kill n0\n3.96 end kill n0":        {{Request{Kill, 2}, NodesDown}},
		"0 end slow leader\n0 end one-way n0 -> n1": {{Request{Slow, 1}, NoLeader}},
	} {
		plan, err := faultplan.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		n := disturb(t, protocol.Names(3), func(n *Nemesis) {
			n.Strict = true
			n.Play(context.Background(), Program{Plan: plan})
		})
		if got := missedBy(n, nil, plan); !slices.Equal(got, want) {
			t.Errorf("%q: missed %v, want %v", text, got, want)
		}
	}
}

// A stall of the bench delays its steps, and stops the load.
func TestFaultMustOverlapTheLoad(t *testing.T) {
	t.Parallel()
	plan, _ := faultplan.Parse("2 3 partition n0")
	const ms = time.Millisecond
	for _, c := range []struct {
		from, until, healed time.Duration
		want                []Miss
	}{
		{1000 * ms, 2400 * ms, 3000 * ms, nil},
		{1000 * ms, 2900 * ms, 3901 * ms, nil}, // it makes up for its time
		{1000 * ms, 3600 * ms, 0, []Miss{{Request{Partition, 1}, NoOverlap}}},
		{1000 * ms, 5000 * ms, 0, []Miss{{Request{Partition, 1}, NoTime}}},
		{2600 * ms, 3500 * ms, 3500 * ms, nil},
		{2400 * ms, 3500 * ms, 3500 * ms, []Miss{{Request{Partition, 1}, NoOverlap}}},
	} {
		n := disturb(t, protocol.Names(3), func(n *Nemesis) {
			n.Sleep = func(ctx context.Context, d time.Duration) bool {
				if end := n.Recorder.Now() + d; c.from < end && end < c.until {
					d += c.until - end
				}
				return clock.Sleep(ctx, d)
			}
			n.Play(context.Background(), Program{Plan: plan})
		})
		ran := func(from, to time.Duration) time.Duration {
			return to - from - max(min(to, c.until)-max(from, c.from), 0)
		}
		got := n.Review(nil, plan, Load{End: planLimit, Ran: ran})
		e := n.Record()[1].Begun
		if !slices.Equal(got, c.want) || e.ended.Time != c.healed || e.Idle != (got != nil) {
			t.Errorf("%+v: missed %v, and healed at %v", c, got, e.ended.Time)
		}
	}
}

func TestKillMustLieBetweenAWriteAndARead(t *testing.T) {
	t.Parallel()
	plan, _ := faultplan.Parse("1 1.5 kill n0\n1.2 1.3 pause n1\n2 2.5 wipe n1")
	const ms = time.Millisecond
	kill, wipe := Request{Kill, 1}, Request{faultplan.Wipe, 3}
	for _, c := range []struct {
		write, read time.Duration
		starts      string
		want        []Miss
	}{
		{500 * ms, 3000 * ms, "[1s 1.2s 2s]", nil},
		{500 * ms, 1800 * ms, "[1s 1.2s 2s]", []Miss{{wipe, NoRead}}},
		{1800*ms - 1, 3900 * ms, "[1.2s 1.8s 2.8s]", nil}, // the kills keep their distance
		{2500*ms - 1, 3900 * ms, "[1.2s 2.5s 3s]", nil},   // but not beyond the load
		{5000 * ms, 5000 * ms, "[1.2s]", []Miss{{kill, NoWrite}, {wipe, NoWrite}}},
	} {
		n := disturb(t, protocol.Names(3), func(n *Nemesis) {
			n.Strict, n.HasState = true, true
			perform := func(o history.Operation) {
				op := &history.Op{Operation: o, Phase: history.Load, Outcome: history.OK}
				n.Recorder.Invoke(op)
				n.Recorder.Return(op)
			}
			time.AfterFunc(c.write, func() { perform(&linkv.Write{}) })
			time.AfterFunc(c.read, func() { perform(&linkv.Read{}) })
			n.Play(context.Background(), Program{Plan: plan})
			time.Sleep(time.Minute)
		})
		var starts []time.Duration
		for _, e := range n.played {
			starts = append(starts, e.began.Time)
		}
		got := missedBy(n, nil, plan)
		if !slices.Equal(got, c.want) || fmt.Sprint(starts) != c.starts {
			t.Errorf("%+v: missed %v after %v", c, got, starts)
		}
	}
}

// A drawn pause of killed nodes does not happen, so a stored plan must not ask for it.
func TestStoredPlanMissesNoFault(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(2)
	for seed := range uint64(40) {
		lines := drawFitted(t, []string{Kill, Pause}, nodes, planLimit, seed).Drawn()
		plan, _ := faultplan.Parse(strings.Join(lines, "\n")) // play checks it
		if missed := missedBy(play(t, nodes, lines...), nil, plan); missed != nil {
			t.Errorf("seed %d misses %v:\n%s", seed, missed, strings.Join(lines, "\n"))
		}
	}
}

func TestMissedChangesOfMembers(t *testing.T) {
	t.Parallel()
	nodes, request := protocol.Names(3), Request{Fault: Members}
	call := func(kind string, voters []string) *members.Call {
		c := &members.Call{Type: kind}
		if voters != nil {
			c.Answer = &members.Configuration{Voters: voters}
		}
		return c
	}
	asked, failed := call(members.AdminConfiguration, nodes), call(members.AdminRemove, nil)
	for name, c := range map[string]struct {
		calls []*members.Call
		want  []Miss
	}{
		"no move":    {nil, []Miss{{request, NoTime}}},
		"failed":     {[]*members.Call{asked, failed, asked}, []Miss{{request, NoChange}}},
		"done":       {[]*members.Call{asked, call(members.AdminTransfer, nodes)}, nil},
		"seen later": {[]*members.Call{failed, call(members.AdminConfiguration, nodes[1:])}, nil},
	} {
		m := &Membership{Nodes: nodes, Calls: c.calls}
		if got := m.Missed(); !slices.Equal(got, c.want) {
			t.Errorf("%s: missed %v, want %v", name, got, c.want)
		}
	}
}
