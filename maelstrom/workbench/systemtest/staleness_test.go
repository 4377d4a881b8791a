package workbench

import (
	"io"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/network/services"
	"maelraft/maelstrom/workbench/report"
)

func TestStalenessFollowsTheClients(t *testing.T) {
	s := newStaleness(time.Second)
	want := func(when string, now time.Duration, key string, view services.View) {
		t.Helper()
		if got := s.view(now, "n0", key); got != view {
			t.Errorf("%s: got view %d, want %d", when, got, view)
		}
	}
	serve := func(node string, outcome history.Outcome) {
		s.observe(history.Event{Node: node, Type: history.Invocation})
		s.observe(history.Event{Node: node, Type: string(outcome)})
	}
	s.observe(history.Event{Process: history.Nemesis, Type: string(history.Info)})
	want("while no client waits", time.Second, "k", services.Newest)
	s.observe(history.Event{Node: "n1", Type: history.Invocation})
	want("early in the load", time.Second-1, "k", services.Random)
	for range maxStale {
		want("while a client waits", time.Second, "k", services.Oldest)
	}
	serve("n0", history.Fail)
	serve("n2", history.OK)
	want("after many attempts", time.Second, "k", services.Newest)
	want("for another key", time.Second, "other", services.Oldest)
	serve("n0", history.OK)
	want("after a success", time.Second, "k", services.Oldest)
}

func TestWhichTestsAddStaleness(t *testing.T) {
	four := testWithPartitions(t, "4", DefaultOptions())
	plain := four
	plain.caller = caller{}
	for name, c := range map[string]struct {
		o    Options
		want time.Duration
	}{
		"challenge 4":  {four, 19 * time.Second},
		"short":        {with(four, Options{TimeLimit: 1}), time.Second / 2},
		"quirks":       {with(four, Options{MaelstromQuirks: true}), 0},
		"no services":  {with(four, Options{NoServices: true}), 0},
		"no challenge": {plain, 0},
		"challenge 6c": {testWithPartitions(t, "6c", DefaultOptions()), 0},
	} {
		named := strings.Contains(strings.Join(conditions(c.o, 1), "\n"), "staleness")
		if got := c.o.staleFrom(); got != c.want || named != (got > 0) {
			t.Errorf("%s: stale from %v, want %v; in the header: %v", name, got, c.want, named)
		}
	}
}

func TestResultOfAChallengeNamesItsStaleness(t *testing.T) {
	t.Parallel()
	const note = "The challenge adds staleness: from 0.5 s on"
	chosen, _ := findChallenges("4")
	for _, c := range []struct {
		node  func(*sketch)
		named bool
		want  string
	}{
		{counterInSeqKV, true, "looks good"},
		{counterInLinKV, false, "looks good"},
		{plainRead, true, "(stale)"},
		{unchangingCAS, true, "already has"},
	} {
		x := toyRunner(t, toyOptions(t, 1), []string{"--time-limit"}, using(launchSketch(c.node)))
		s, out := x.try(t.Context(), chosen[0], io.Discard), &strings.Builder{}
		report.NewPrinter(out, false).Answer(s.answer())
		wantInAnswer(t, out.String(), c.want)
		page := readFile(t, s.results[0].Store, report.PageFile)
		if strings.Contains(out.String(), note) != c.named ||
			strings.Contains(page, note) != c.named {
			t.Errorf("want the note in the answer and the report: %v\n%s", c.named, out)
		}
	}
}

func TestStarvationDoesNotExcuseAStaleFinalRead(t *testing.T) {
	t.Parallel()
	o := testWithPartitions(t, "4", toyOptions(t, 1), "--time-limit")
	r, _ := mustRun(t, "stale", o, starveIn(finalPhase), using(launchSketch(plainRead)))
	if r.Verdict != checker.Invalid {
		t.Errorf("%s: %q", r.Verdict, r.Reasons)
	}
}
