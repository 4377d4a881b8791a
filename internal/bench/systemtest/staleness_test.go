package systemtest

import (
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

func TestResultOfAChallengeNamesItsStaleness(t *testing.T) {
	t.Parallel()
	const note = "The challenge adds staleness: from 0.5 s on"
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
		o := withPage(toyOptions(t, 1))
		x := take(t, "4", o, toys(t, using(launchSketch(c.node))), "--time-limit")
		wantInAnswer(t, x.text, c.want)
		page := readFile(t, x.results[0].Store, result.PageFile)
		if strings.Contains(x.text, note) != c.named ||
			strings.Contains(page, note) != c.named {
			t.Errorf("want the note in the answer and the report: %v\n%s", c.named, x.text)
		}
	}
}

func TestStaleFinalReadIsExplainedOnABusyMachine(t *testing.T) {
	t.Parallel()
	o := testWithPartitions(t, "4", toyOptions(t, 1), "--time-limit")
	r, _ := mustRun(t, "stale", o, starveIn(finalPhase), using(launchSketch(plainRead)))
	first := summary.FirstFinding(r.Result)
	if r.Verdict != checker.Unknown || !strings.Contains(first.Advice, "seq-kv") {
		t.Errorf("%s: %+v", r.Verdict, first)
	}
}
