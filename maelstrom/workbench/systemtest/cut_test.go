package workbench

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/faults"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/report"
)

// cutsOf runs a test of a correct node. It returns the starts and the ends of the partitions, and
// the time of the first final read.
func cutsOf(t *testing.T, o Options) (r Result, cuts []string, finalRead time.Duration) {
	var tested *bench
	keep := func(b *bench) { tested = b }
	r, _ = mustRun(t, "gossip", o, using(launchSketch(broadcastReplica(gossiping))), keep)
	h := tested.load.History()
	for _, n := range h.Notes {
		if strings.HasSuffix(n.F, "-"+faults.Partition) {
			cuts = append(cuts, fmt.Sprint(n.Time.Round(time.Second), " ", n.F))
		}
	}
	return r, cuts, inPhase(h.Ops, history.Final)[0].Invoked.Time
}

func TestChallengeEndsWithACut(t *testing.T) {
	t.Parallel()
	o := testWithPartitions(t, "3c", toyOptions(t, 0))
	o.NemesisInterval = 4
	r, cuts, finalRead := cutsOf(t, o)
	last := len(cuts) - 2
	if !slices.Equal(cuts[last:], []string{"17s start-partition", "23s stop-partition"}) {
		t.Errorf("the partitions are %q", cuts)
	}
	if finalRead != 23*time.Second+settle || r.Verdict != checker.Valid {
		t.Errorf("%s, with final reads at %v", r.Verdict, finalRead)
	}

	o.caller = caller{}
	r, plain, finalRead := cutsOf(t, o)
	if finalRead != 20*time.Second+settle || r.LastCut != nil {
		t.Errorf("without a challenge, the final reads are at %v, after %v", finalRead, r.LastCut)
	}
	if same := last - 1; same < 1 || !slices.Equal(cuts[:same], plain[:same]) {
		t.Errorf("the seed has %q, but in the challenge %q", plain, cuts)
	}
}

func TestWhichTestsHaveALastCut(t *testing.T) {
	const outlasts = "from 17 s until 3 s after the load"
	for _, c := range []struct {
		challenge string
		typed     Options
		given     []string
		want      []string // for each test
	}{
		{"2", Options{}, nil, []string{"from 27 s until the end"}},
		{"3b", Options{}, nil, []string{""}},
		{"3d", Options{}, nil, []string{"", outlasts}},
		{"6c", Options{}, nil, []string{outlasts, ""}},
		{"3b", Options{Nemesis: "kill,partition"}, []string{"--nemesis"}, []string{outlasts}},
		{"3c", Options{Nemesis: "kill"}, []string{"--nemesis"}, []string{""}},
		{"3c", Options{NodeCount: 1}, []string{"--node-count"}, []string{""}},
		{
			"2",
			Options{TimeLimit: 1},
			[]string{"--time-limit"},
			[]string{"from 0.5 s until the end"},
		},
	} {
		chosen, _ := findChallenges(c.challenge)
		var got []string
		for _, o := range chosen[0].tests(with(DefaultOptions(), c.typed), c.given) {
			_, when, _ := strings.Cut(strings.Join(conditions(o, 1), "\n"), " is isolated ")
			when, _, _ = strings.Cut(when, "\n")
			got = append(got, when)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s %v: got %q, want %q", c.challenge, c.given, got, c.want)
		}
	}
}

// The first test of 6b has no faults, and the answer of a pass is about that test.
func TestResultOfAChallengeNamesItsCut(t *testing.T) {
	t.Parallel()
	const note = "The challenge adds a cut: n"
	chosen, _ := findChallenges("6b")
	for _, c := range []struct {
		sender sender
		want   []string
	}{
		{gossiping, []string{"VALID\n  Withstood ", " requests.\n  " + note}},
		{retrying(0), []string{"INVALID", note}},
	} {
		o := with(toyOptions(t, 4), Options{Rate: 20})
		node := using(launchSketch(registersReplica(c.sender)))
		x := toyRunner(t, o, []string{"--rate", "--time-limit"}, node)
		s, out := x.try(t.Context(), chosen[0], io.Discard), &strings.Builder{}
		report.NewPrinter(out, false).Answer(s.answer())
		wantInAnswer(t, out.String(), c.want...)
		wantInAnswer(t, out.String(), "Repeat: maelraft test --challenge 6b", "--seed 7")
		if card := s.card(true); !strings.Contains(card, "verdict of the test for dirty writes") {
			t.Error(card)
		}
		sum := remarksOf(s.results)
		if all := s.results[0].Figures.Operations.Total; sum.Faults.Requests != 3*all {
			t.Errorf("the line counts %d requests, but each test has %d", sum.Faults.Requests, all)
		}
		if !strings.Contains(readFile(t, s.results[1].Store, report.PageFile), note) {
			t.Error("the report does not name the cut")
		}
	}
}

func TestFailureWithoutDroppedMessagesDoesNotNameTheCut(t *testing.T) {
	t.Parallel()
	o := testWithPartitions(t, "4", toyOptions(t, 1), "--time-limit")
	r, _ := mustRun(t, "local", o, using(launchSketch(summing(0))))
	notes := strings.Join(r.answer().Notes, " ")
	if r.Verdict != checker.Invalid || r.LastCut == nil || strings.Contains(notes, "cut") {
		t.Errorf("%s, with the cut %v: %s", r.Verdict, r.LastCut, notes)
	}
}
