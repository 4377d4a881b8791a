package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults/disk"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/testkit/short"
)

const planLimit = 4 * time.Second

// disturb lets a nemesis act on a fake cluster in virtual time.
func disturb(t *testing.T, nodes []string, act func(*Nemesis)) (n *Nemesis) {
	synctest.Test(t, func(t *testing.T) {
		h, c := history.NewRecorder(), &fakeCluster{running: set(nodes), paused: map[string]bool{}}
		c.delays = map[string]time.Duration{}
		c.aim, c.aims, c.now = map[string]*disk.Aim{}, map[string][]string{}, h.Now
		h.Begin()
		n = &Nemesis{Target: c, Disks: c, Nodes: nodes, Recorder: h, Limit: planLimit}
		n.Board = &members.Board{}
		act(n)
		if deeds := strings.Join(c.deeds, ", "); strings.Contains(deeds, "which was") {
			t.Error(deeds)
		}
	})
	return n
}

func play(t *testing.T, nodes []string, lines ...string) *Nemesis {
	t.Helper()
	plan, err := faultplan.Parse(strings.Join(lines, "\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, l := range plan {
		if err := l.CheckNodes(nodes); err != nil || l.From >= planLimit {
			t.Fatal(l, err)
		}
	}
	return disturb(t, nodes, func(n *Nemesis) { n.Play(context.Background(), Program{Plan: plan, Seed: 1}) })
}

// stateAt describes the cut links, the nodes that are hit, and the faults of all links.
func stateAt(phases []Phase, at time.Duration) string {
	var p Phase
	for _, next := range phases {
		if next.At <= at {
			p = next
		}
	}
	has := func(fault string) bool { return strings.Contains(p.Kind, fault) }
	return fmt.Sprint(p.Grudge.Lists(), p.Down, p.Paused, p.Nodes,
		has(Loss), has(Duplicate), has(Reorder))
}

func TestStoredPlanRepeatsItsRun(t *testing.T) {
	t.Parallel()
	mixes := [][]string{without(Names, LeaderCut)}
	for _, name := range without(Names, Members) {
		mixes = append(mixes, []string{name})
	}
	for _, mix := range mixes {
		for seed := range short.Runs(uint64(200)) {
			nodes := protocol.Names(int(1 + seed%8))
			drawn := disturb(t, nodes, func(n *Nemesis) {
				p := Program{Drawn: mix, Interval: time.Second / 2, Seed: seed}
				if seed%3 == 0 {
					p.LastCut, p.LastCutAt = "n0", 3*time.Second
				}
				n.Play(context.Background(), p)
			})
			lines := drawn.Drawn()
			if why := difference(drawn.Record(), play(t, nodes, lines...).Record()); why != "" {
				t.Fatalf("%v, seed %d: %s\n%s", mix, seed, why, strings.Join(lines, "\n"))
			}
		}
	}
}

// difference describes the first state in which two runs differ for more than a tick. A kill may
// take that long to notice that its nodes have started.
func difference(one, other []Phase) string {
	times := []time.Duration{planLimit}
	for _, p := range slices.Concat(one, other) {
		times = append(times, p.At)
	}
	slices.Sort(times)
	for i, next := range times[1:] {
		if at := times[i]; next-at > tick && stateAt(one, at) != stateAt(other, at) {
			return fmt.Sprintf("at %v, %s became %s", at, stateAt(one, at), stateAt(other, at))
		}
	}
	return ""
}

func events(n *Nemesis) string {
	var all []string
	for _, p := range n.Record() {
		if p.Event() != "" {
			all = append(all, fmt.Sprint(p.At.Round(10*time.Millisecond), " ", p.Event()))
		}
	}
	return strings.Join(all, "; ")
}

func TestOrderOfPlannedFaults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ name, plan, want string }{
		{
			"a node stays down until its last kill ends", "2 3 kill n0\n1 2.5 kill n0",
			"1s line 2: killed n0; 2s line 1: killed n0; " +
				"2.5s line 2: ended, but line 1 continues; 3s line 1: restarted n0",
		},
		{
			"only a kill of the same node waits for init",
			"1 1 kill n0\n1.02 end kill n0\n1.04 9 kill n1",
			"1s line 1: killed n0; 1s line 1: restarted n0; " +
				"1.04s line 3: killed n1; 1.1s line 2: killed n0",
		},
		{
			"an end precedes a start", "2 end pause n1\n1 2 pause n0",
			"1s line 2: paused n0; 2s line 2: resumed n0; 2s line 1: paused n1",
		},
		{
			"each deferred pause ends", "0 1 kill n0\n0.5 2 pause n0\n0.5 3 pause n0",
			"0s line 1: killed n0; 1s line 1: restarted n0; " +
				"1.1s line 2: paused n0; 1.1s line 3: paused n0; " +
				"2s line 2: ended, but line 3 continues; 3s line 3: resumed n0",
		},
		{
			"a kill ends a pause", "0.5 1.8 pause n0\n1.2 2 kill n0",
			"500ms line 1: paused n0; 1.2s line 2: killed n0; 2s line 2: restarted n0",
		},
		{
			"a cut may turn out empty", "1 2 partition leader n0 n1 follower follower",
			"1s line 1: cut no link, because one side has no node",
		},
		{
			"only a fault of the same link continues",
			"1 2 slow n0 n1 | n2\n1 3 slow n2 -> n1 9ms\n1 end slow n3 -> n4",
			"1s line 1: slowed down the links n0, n1 | n2; " +
				"1s line 2: slowed down the links n2 -> n1; " +
				"1s line 3: slowed down the links n3 -> n4; " +
				"2s line 1: ended, but line 2 continues; " +
				"3s line 2: no longer slowing down the links n2 -> n1",
		},
		{
			"a slow node continues its links", "1 2 slow n0 | n1\n1 3 slow n1\n1 end slow n1 | n2",
			"1s line 1: slowed down the links n0 | n1; 1s line 2: slowed down n1; " +
				"1s line 3: slowed down the links n1 | n2; " +
				"2s line 1: ended, but line 2 continues; 3s line 2: ended, but line 3 continues",
		},
		{
			"a loss on all links continues one on some", "1 2 loss n0; n1 | n2\n1 3 loss",
			"1s line 1: messages get lost on the links of n0; n1 | n2; " +
				"1s line 2: messages get lost; " +
				"2s line 1: ended, but line 2 continues; 3s line 2: messages no longer get lost",
		},
		{
			"links may turn out empty", "1 2 loss leader n0 n1 follower follower | others",
			"1s line 1: affects no link, because one side has no node",
		},
		{
			"a follower is a running node", "0 end kill n0 n1 n2 n4\n1 end pause follower",
			"0s line 1: killed n0, n1, n2, n4; 1s line 2: paused n3",
		},
	} {
		if got := events(play(t, protocol.Names(5), c.plan)); got != c.want {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

func TestLargestValueHolds(t *testing.T) {
	t.Parallel()
	for plan, want := range map[string]string{
		"0 end loss 5%\n0 end slow n0 10ms":                    "0.05 10ms false",
		"0 end loss 5%\n0 end loss":                            "0.2 0s false",
		"0 end loss 50%\n0 end loss\n0 end loss 5%":            "0.5 0s true",
		"0 1 loss 50%\n0 end loss 5%":                          "0.05 0s false",
		"0 end slow n0 10ms\n0 end slow n0":                    "0 25ms false",
		"0 end slow n1 1s\n0 end slow n1 10ms\n0 end slow n0":  "0 1s true",
		"0 end loss n0 -> n1\n0 end loss 5%\n0 end loss n1 9%": "0.2 0s false",
		"0 end loss n0 | n1 5%\n0 end loss 9%":                 "0.09 0s false",
		"0 end loss n1 50%\n0 end loss n0 5%":                  "0.5 0s true",
		"0 end loss n0 -> n1 100%":                             "1 0s false",
		"0 end slow n0 | n1\n0 end slow n0 -> n1 9ms":          "0 25ms false",
		"0 end slow n1 -> n0 1s\n0 end slow n0 9ms":            "0 9ms true",
	} {
		w := play(t, protocol.Names(2), plan).weather()
		if loss, late := w.Link("n0", "n1"); fmt.Sprint(loss, late, w.IsSevere()) != want {
			t.Errorf("%q: %v, %v, %v", plan, loss, late, w.IsSevere())
		}
	}
}

func TestTotalLossCutsItsLinks(t *testing.T) {
	t.Parallel()
	nodes := protocol.Names(3)
	for links, want := range map[string]string{
		"":         "n0 | n1 | n2",
		"n2":       "n2 | n0 n1",
		"n1 -> n0": "n0 cannot receive from n1",
	} {
		p := play(t, nodes, "0 end loss "+links+" 100%").Record()[1]
		if got := p.Grudge.Words(nodes); got != want {
			t.Errorf("%q: %s", links, got)
		}
	}
}
