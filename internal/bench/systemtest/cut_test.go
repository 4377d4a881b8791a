package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
)

// cutsOf runs a test of a correct node. It returns the starts and the ends of the partitions, and
// the time of the first final read.
func cutsOf(t *testing.T, o Request) (r Result, cuts []string, finalRead time.Duration) {
	var e *judge.Evidence
	r, _ = mustRun(t, "gossip", o, using(launchSketch(broadcastReplica(gossiping))), keeping(&e))
	h := e.History
	for _, n := range h.Notes {
		if strings.HasSuffix(n.F, "-"+faults.Partition) {
			cuts = append(cuts, fmt.Sprint(n.Time.Round(time.Second), " ", n.F))
		}
	}
	return r, cuts, judge.InPhase(h.Ops, history.Final)[0].Invoked.Time
}

func TestChallengeEndsWithACut(t *testing.T) {
	t.Parallel()
	o := testWithPartitions(t, "3c", toyOptions(t, 0))
	o.NemesisInterval, o.Rate = 4, 2
	r, cuts, finalRead := cutsOf(t, o)
	last := len(cuts) - 2
	if !slices.Equal(cuts[last:], []string{"17s start-partition", "23s stop-partition"}) {
		t.Errorf("the partitions are %q", cuts)
	}
	if finalRead != 23*time.Second+settle || r.Verdict != checker.Valid {
		t.Errorf("%s, with final reads at %v", r.Verdict, finalRead)
	}

	o.Added = options.Additions{}
	r, plain, finalRead := cutsOf(t, o)
	if finalRead != 20*time.Second+settle || r.LastCut != nil {
		t.Errorf("without a challenge, the final reads are at %v, after %v", finalRead, r.LastCut)
	}
	if same := last - 1; same < 1 || !slices.Equal(cuts[:same], plain[:same]) {
		t.Errorf("the seed has %q, but in the challenge %q", plain, cuts)
	}
}

// The first test of 6b has no faults, and the answer of a pass is about that test.
func TestResultOfAChallengeNamesItsCut(t *testing.T) {
	t.Parallel()
	const note = "The challenge adds a cut: n"
	for _, c := range []struct {
		sender sender
		want   []string
	}{
		{gossiping, []string{"VALID\n  Withstood ", " messages.\n  " + note}},
		{retrying(0), []string{"INVALID", note}},
	} {
		o := withPage(toyOptions(t, 4)).With(Flags{Rate: 20})
		node := using(launchSketch(registersReplica(c.sender)))
		x := take(t, "6b", o, toys(t, node), "--rate", "--time-limit")
		wantInAnswer(t, x.text, c.want...)
		wantInAnswer(t, x.text, "Repeat: maelraft test --challenge 6b", "--seed 7")
		if !strings.Contains(x.text, "verdict of the test for dirty writes") {
			t.Error(x.text)
		}
		if x.grades.Verdict() == checker.Valid { // the line counts the requests of all tests
			each := x.results[0].Figures.Operations.Total
			wantInAnswer(t, x.text, fmt.Sprint(" ", 3*each, " requests."))
		}
		if !strings.Contains(readFile(t, x.results[1].Store, result.PageFile), note) {
			t.Error("the report does not name the cut")
		}
	}
}

func TestFailureWithoutDroppedMessagesDoesNotNameTheCut(t *testing.T) {
	t.Parallel()
	o := testWithPartitions(t, "4", toyOptions(t, 1), "--time-limit")
	r, _ := mustRun(t, "local", o, using(launchSketch(summing(0))))
	notes := strings.Join(r.Answer().Notes, " ")
	if r.Verdict != checker.Invalid || r.LastCut == nil || strings.Contains(notes, "cut") {
		t.Errorf("%s, with the cut %v: %s", r.Verdict, r.LastCut, notes)
	}
}
