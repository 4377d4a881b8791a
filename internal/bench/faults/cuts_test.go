package faults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/linkv"
	"maelraft/internal/testkit/short"
)

func TestPlannedCutIsAimedAheadAndComesOnTime(t *testing.T) {
	t.Parallel()
	for plan, want := range map[string]string{
		"1s 2s power-cut n0":           "850ms aim, 1s off, 2s none",
		"1s 2s power-cut n0 keep=torn": "500ms aim, 1s off, 2s none",
		"0s 2s power-cut n0":           "0s off, 2s none",
		// Neither a paused nor a starting node may wait for a sync.
		"1s 2s power-cut n0\n0.9s 3s pause n0":         "850ms aim, 900ms none, 1s off, 2s none",
		"1s 2s power-cut n0 sync=3\n0.5s 0.8s kill n0": "900ms aim, 1s off, 2s none",
		"1s 2s power-cut all\n0.5s 0.9995s kill n1":    "940ms aim, 1s none, 1.1s off, 2s none",
		// An earlier line shortens the search.
		"1s 2s power-cut n0\n0.5s 0.7s kill n0":  "900ms aim, 1s off, 2s none",
		"1s 2s power-cut follower\n0.9s 3s loss": "920ms aim, 1s off, 2s none",
	} {
		n := play(t, []string{"n0", "n1"}, plan)
		aims := n.Target.(*fakeCluster).aims
		got := aims["n0"]
		if len(got) == 0 {
			got = aims["n1"]
		}
		if text := strings.Join(got, ", "); text != want {
			t.Errorf("%s\ngot  %s\nwant %s", plan, text, want)
		}
	}
}

func TestNoSyncStaysHeldWhenTheLoadEndsBeforeItsCut(t *testing.T) {
	t.Parallel()
	plan, _ := faultplan.Parse("1s 2s power-cut n0")
	window := Window{Earliest: time.Second, Latest: time.Second}
	paced := Window{PacesCuts: true}
	run := func(w Window) func(context.Context, *Nemesis) {
		return func(ctx context.Context, n *Nemesis) {
			n.Play(ctx, Program{Drawn: []string{PowerCut}, Interval: time.Second, First: w, Seed: 1})
		}
	}
	for name, c := range map[string]struct {
		act func(context.Context, *Nemesis)
		end time.Duration
	}{
		"planned": {func(ctx context.Context, n *Nemesis) { n.Play(ctx, Program{Plan: plan, Seed: 1}) }, 900},
		"drawn":   {run(window), 900},
		"paced":   {run(paced), 1050},
	} {
		n := disturb(t, []string{"n0"}, func(n *Nemesis) {
			ctx, cancel := context.WithTimeout(context.Background(), c.end*time.Millisecond)
			defer cancel()
			c.act(ctx, n)
		})
		got := n.Target.(*fakeCluster).aims["n0"]
		if len(got) != 2 || got[1] != fmt.Sprint(c.end*time.Millisecond, " none") {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// servePaced runs the default power cuts beside nodes that serve a request and sync every 10 ms,
// until a time.
func servePaced(t *testing.T, nodes []string, until time.Duration, seed uint64) *Nemesis {
	return disturb(t, nodes, func(n *Nemesis) {
		ctx, cancel := context.WithTimeout(context.Background(), n.Limit)
		defer cancel()
		go func() {
			for clock.Sleep(ctx, 10*time.Millisecond) && n.Recorder.Now() < until {
				if n.Target.(*fakeCluster).sync() {
					n.Recorder.Return(&history.Op{Operation: &linkv.Read{}, Outcome: history.OK})
				}
			}
		}()
		window := Window{Earliest: time.Second, Latest: 3 * time.Second, PacesCuts: true}
		n.Play(ctx, Program{Drawn: []string{PowerCut}, First: window, Seed: seed})
	})
}

func TestPacedCutsAreFrequentAndTheirPlanRepeatsThem(t *testing.T) {
	t.Parallel()
	for seed := range short.Runs[uint64](30) {
		nodes := protocol.Names(1 + int(seed%3))
		n := servePaced(t, nodes, planLimit, seed)
		lines, phases := n.Drawn(), n.Record()
		last := phases[len(phases)-1]
		if len(lines) < 10 || !last.Ends || last.At > planLimit-100*time.Millisecond {
			t.Fatalf("seed %d: got %s", seed, strings.Join(lines, "\n"))
		}
		for _, keeps := range []string{"nothing", "names", "torn", "everything"} {
			if !strings.Contains(strings.Join(lines, ""), "keep="+keeps) {
				t.Errorf("seed %d: no cut keeps %s", seed, keeps)
			}
		}
		if first := phases[1]; first.Held != 30*time.Millisecond {
			t.Errorf("seed %d: the first sync was held for %v", seed, first.Held)
		}
		if len(nodes) == 1 && !strings.HasSuffix(lines[0], "keep=nothing sync=7") {
			t.Errorf("seed %d: the first line is %s", seed, lines[0])
		}
		plan, err := faultplan.Parse(strings.Join(lines, "\n"))
		if err != nil {
			t.Fatal(err)
		}
		again := disturb(t, nodes, func(n *Nemesis) { n.Play(context.Background(), Program{Plan: plan, Seed: seed}) })
		if got, want := cutsIn(again), cutsIn(n); !slices.Equal(got, want) {
			t.Errorf("seed %d:\ngot  %q\nwant %q", seed, got, want)
		}
	}
}

// cutsIn describes the time, the nodes and the random choices of each power cut.
func cutsIn(n *Nemesis) (all []string) {
	for _, p := range n.Record() {
		if p.Begun != nil {
			all = append(all, fmt.Sprint(p.At.Truncate(time.Millisecond), p.Down, p.Begun.cut))
		}
	}
	return all
}

func TestNodesThatServeNothingGetOnePacedCut(t *testing.T) {
	t.Parallel()
	if got := servePaced(t, []string{"n0"}, 0, 1).Drawn(); len(got) != 1 {
		t.Errorf("got %q", got)
	}
}

func TestPacedCutsWaitForFaultsThatTheyCanPrevent(t *testing.T) {
	w := Window{Earliest: 2 * time.Second, Latest: 18 * time.Second, PacesCuts: true}
	for other, waits := range map[string]bool{Partition: false, Kill: false, Members: true} {
		named := []string{PowerCut, other}
		cut := w.Start(PowerCut, named, 10*time.Second, 1)
		if (cut > 0) != waits || (waits && w.Start(other, named, 10*time.Second, 1) >= cut) {
			t.Errorf("with %s, the cuts start at %v", other, cut)
		}
	}
}

func TestLagSlowsDownExactlyItsNodes(t *testing.T) {
	n := disturb(t, []string{"n0", "n1"}, func(n *Nemesis) {
		n.Lag("n1")
		n.Lag()
	})
	got := strings.Join(n.Target.(*fakeCluster).deeds, ", ")
	if got != "delay n1 by 30ms, delay n1 by 0s" || len(n.Record()) > 1 {
		t.Errorf("got %s", got)
	}
}

func TestPacedCutsBecomeRarer(t *testing.T) {
	d, cuts := newSchedule(PowerCut, nil, 0, 1), 0
	for served := 0; served < 1_000_000; cuts++ {
		served += d.requestsAfter(cuts)
	}
	if cuts < 1000 || cuts > 2000 {
		t.Errorf("a million requests have %d cuts", cuts)
	}
}
