package judge

import (
	"errors"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

func judged(e *Evidence) result.Result {
	r := result.Result{Quirks: e.Test.Rules.Quirks}
	Decide(&r, e, e.checked)
	return r
}

// checkVerdicts compares the causes of whole tests.
func checkVerdicts(t *testing.T, cases map[string]ruleCase) {
	t.Helper()
	t.Parallel()
	for name, c := range cases {
		if got := describe(judged(c.evidence).Causes); got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

var (
	starvedLoad, starvedEnd = starved(Loading), starved(Finishing)
	errBroken               = errors.New("the pipe is broken")
)

func TestLackOfTimeExcusesOnlyWhatRestsOnIt(t *testing.T) {
	const (
		busy, strictlyBusy = "busy unknown/unknown, ", "busy valid/unknown, "
		lost, excused      = sets.Lost + " valid/invalid", sets.Lost + " valid/unknown"
	)
	unread := "write," + often("read unavailable")
	late := "write," + often("read unavailable final")
	loses := strictly(sets.Lost)
	doubts := func(e *Evidence) { e.checked.Strict.Doubt("hard", "") }
	undecided := func(e *Evidence) { e.checked.Strict.Verdict = checker.Unknown }
	settled := func(e *Evidence) { e.Test.Load.Settle = time.Second }
	ignoring := func(e *Evidence) { e.Test.Rules.IgnoresStarvation = true }
	checkVerdicts(t, map[string]ruleCase{
		"a valid test":      {evidenceOf("read", starvedLoad), ""},
		"an idle machine":   {evidenceOf("read", loses), lost},
		"a starved start":   {evidenceOf("read", loses, starved(Starting)), lost},
		"a starved end":     {evidenceOf("read", loses, starvedEnd), strictlyBusy + excused},
		"Maelstrom's rules": {evidenceOf("read", loses, starvedEnd, ignoring), lost},
		"no time to settle": {
			evidenceOf("read", loses, starvedLoad, finals(1, 1)),
			strictlyBusy + excused,
		},
		"no final operation": {
			evidenceOf("read", loses, starvedLoad, settled),
			strictlyBusy + excused,
		},
		"time to settle": {evidenceOf("read", loses, starvedLoad, settled, finals(1, 1)), lost},
		"stopped": {
			evidenceOf("read", loses, interrupted),
			"stopped unknown/unknown, " + excused,
		},
		"an error": {
			evidenceOf("read", loses, failing(errBroken)),
			"failure unknown/unknown",
		},
		"a safety anomaly": {
			evidenceOf("read", strictly(sets.Lost, "G0"), starvedEnd),
			lost + ", G0 valid/invalid",
		},
		"which only the strict check names": {
			evidenceOf("read", strictly("G0"), officially(counters.WrongSum), starvedEnd),
			"G0 valid/invalid, " + counters.WrongSum + " invalid/valid",
		},
		"which only the official check names": {
			evidenceOf("read", officially("G0"), starvedEnd), "G0 invalid/valid",
		},
		"a doubt is no safety anomaly": {
			evidenceOf("read", loses, doubts, starvedEnd),
			strictlyBusy + excused + ", hard valid/unknown",
		},
		"only the official verdict": {
			evidenceOf("read", officially(sets.Lost), starvedEnd, quirks),
			"busy unknown/valid, " + sets.Lost + " unknown/valid",
		},
		"an anomaly that the checker has overruled": {
			evidenceOf("read", strictly("G0"), undecided, officially(sets.Lost), starvedEnd),
			busy + "G0 valid/unknown, " + sets.Lost + " unknown/valid",
		},
		"nothing to excuse": {
			evidenceOf("read", undecided, starvedEnd), "history valid/unknown, busy valid/unknown",
		},
		"an invalid test": {
			evidenceOf("read", rejectedLine, starvedEnd),
			"protocol valid/invalid blocking, changed-course unknown/valid",
		},
		"which keeps its excuses": {
			evidenceOf("write, read unsupported", finals(0, 1), starvedEnd),
			"no-success invalid/invalid #1, final-operations valid/unknown",
		},
		"a leniency is no doubt": {
			evidenceOf("read", loses, starvedEnd, held),
			strictlyBusy + excused + ", held-message unknown/valid",
		},
		"a verdict that has its own cause": {
			evidenceOf("", starvedLoad, held),
			"no-operations unknown/unknown, busy unknown/unknown, held-message unknown/valid",
		},
		"no success in a starved load": {
			evidenceOf(unread, starvedLoad),
			busy + "no-success unknown/unknown #1",
		},
		"no success before the end": {
			evidenceOf(unread, starvedEnd),
			"no-success invalid/invalid #1",
		},
		"no success at a starved end": {
			evidenceOf(late, starvedEnd),
			busy + "no-success unknown/unknown #1",
		},
		"no success before an error": {
			evidenceOf(late, failing(errBroken)),
			"failure unknown/unknown",
		},
		"no success at any speed": {
			evidenceOf("write, read unsupported", starvedLoad), "no-success invalid/invalid #1",
		},
		"availability": {
			evidenceOf("read, read timeout", leastOK(1), starvedLoad),
			busy + "availability unknown/unknown #1",
		},
		"a mute node": {
			evidenceOf(silent, starvedLoad),
			strictlyBusy + "mute-node valid/unknown #1",
		},
		"final operations": {
			evidenceOf("read", finals(0, 1), starvedEnd),
			strictlyBusy + "final-operations valid/unknown",
		},
	})
}

func TestFaultsExcuseOnlyThatNothingSucceeded(t *testing.T) {
	const denial = "denial valid/unknown, "
	empty := strictly(isolation.EmptyGraph)
	checkVerdicts(t, map[string]ruleCase{
		"no fault": {evidenceOf("read unavailable"), "no-success invalid/invalid #0"},
		"no majority": {
			evidenceOf("read unavailable", isolated),
			denial + "no-success invalid/unknown #0",
		},
		"one has served": {evidenceOf("read unavailable, read", isolated), ""},
		"an empty graph": {
			evidenceOf("read unavailable", isolated, empty, strictly("G0")),
			"G0 valid/invalid, " + denial + isolation.EmptyGraph + " valid/unknown, " +
				"no-success invalid/unknown #0",
		},
		"only for Maelstrom": {
			evidenceOf("read unavailable, read", isolated, officially(isolation.EmptyGraph)),
			isolation.EmptyGraph + " invalid/valid",
		},
	})
}

func TestCausesThatExplainOthersComeFirst(t *testing.T) {
	const anomaly, violation = "G0 valid/invalid", "protocol valid/invalid"
	g0 := strictly("G0")
	checkVerdicts(t, map[string]ruleCase{
		"a mild line": {evidenceOf("read", g0, mildLine), anomaly + ", " + violation},
		"a malformed reply": {
			evidenceOf("read, read malformed", g0, quirks), violation + " #1, " + anomaly,
		},
		"before an error": {
			evidenceOf("read", g0, mildLine, failing(errBroken)),
			violation + ", " + anomaly + ", failure unknown/unknown",
		},
		"before a mute node": {
			evidenceOf(silent, g0, mildLine), violation + ", " + anomaly + ", " + violation + " #1",
		},
	})
}

// The part of a check that was not decided is no reason for an invalid verdict.
func TestUndecidedChecksAreNotAnomalies(t *testing.T) {
	t.Parallel()
	e := evidenceOf("read")
	e.checked.Official.GiveUp("it is too long")
	e.checked.Strict.Doubt("undecided", "key 1 is too long")
	e.checked.Strict.Report("lost", nil, "7 is lost")
	b := &strings.Builder{}
	terminal.WriteCauses(judged(e).Causes, b, false, "Elle")
	const want = "Not valid: lost (1)\nInconclusive: undecided (1): key 1 is too long.\n" +
		"Inconclusive as Elle judges: it is too long\n"
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", b, want)
	}
}

func TestMergeJoinsOnlyEqualCauses(t *testing.T) {
	t.Parallel()
	counted := func(name string, count int) subject.Subject {
		return subject.Subject{Kind: subject.History, Name: name, Count: count}
	}
	doubt := subject.Of(subject.History, "")
	for _, c := range []struct {
		one, other subject.Subject
		otherText  string
		want       int
	}{
		{counted("lost", 4), counted("lost", 4), "reworded", 1},
		{counted("lost", 4), counted("lost", 5), "text", 2},
		{counted("lost", 4), counted("G0", 4), "text", 2},
		{counted("lost", 4), subject.Subject{}, "lost (4)", 1}, // of an old release
		{doubt, doubt, "text", 1},
		{doubt, doubt, "another text", 2},
		{doubt, testRule("other"), "text", 2},
		{doubt, subject.Subject{}, "text", 1},
		{subject.Subject{}, doubt, "text", 1},
	} {
		got := Merge(
			forStrict(c.one, checker.Invalid, "text").Cause,
			forOfficial(c.other, checker.Invalid, c.otherText).Cause,
			forBoth(testRule("harmless"), checker.Valid, "").Cause)
		isInvalid := got.Verdict(true) == checker.Invalid && got.Verdict(false) == checker.Invalid
		if len(got) != c.want || !isInvalid {
			t.Errorf("%+v: got %s", c, describe(got))
		}
	}
}

func TestEachDoubtIsACause(t *testing.T) {
	t.Parallel()
	e := evidenceOf("read")
	e.checked.Strict.GiveUp("key 1 is too long")
	e.checked.Strict.GiveUp("key 2 is too long")
	if r := judged(e); len(r.Causes) != 2 {
		t.Errorf("got %q", r.Reasons)
	}
}

func TestWorstPrefersWhatBothVerdictsReject(t *testing.T) {
	t.Parallel()
	strictOnly := judged(evidenceOf("read", mildLine))
	both := judged(evidenceOf("read unavailable"))
	all := []result.Result{strictOnly, both, strictOnly}
	first := func(r result.Result) result.Finding { return summary.FirstFinding(r) }
	if got := Worst(all, first); got.Official != checker.Invalid {
		t.Errorf("got %q", got.Reasons)
	}
}

func TestUnservedRequestsOfOtherToolsAreNotCounted(t *testing.T) {
	t.Parallel()
	h := historyOf("crash, read missing, read stopped, read timeout")
	own := CountUnserved(h).Count
	h.Foreign = true
	if foreign := CountUnserved(h).Count; own != 1 || foreign != 0 {
		t.Errorf("got %d, and %d for another tool", own, foreign)
	}
}

func TestResultHasTheEvidenceOfItsCauses(t *testing.T) {
	t.Parallel()
	stalled := func(e *Evidence) { e.Stalls = []string{"n0 has left input unread"} }
	r := judged(evidenceOf("read, read null-list", stalled, held))
	if r.Stalls != nil || r.ViolationCount != 0 || r.NullLists != 1 || r.Excused {
		t.Errorf("a valid test has %+v", r)
	}
	if GradedVerdict(r.Official, r.Causes) != checker.Valid || LeniencyNote(r.Causes) == "" {
		t.Errorf("a leniency gives %+v", r)
	}
	r = judged(evidenceOf(silent, stalled))
	if r.Stalls == nil || r.ViolationCount != 1 || len(r.Violations) != 1 {
		t.Errorf("a mute node gives %+v", r)
	}
	if GradedVerdict(checker.Invalid, nil) != checker.Invalid || LeniencyNote(r.Causes) != "" {
		t.Error("a result without leniencies has one")
	}
}

func TestHeavyTrafficBlamesNoOtherProgram(t *testing.T) {
	for clients, want := range map[int]string{100: "sent 50000 messages", 1000: DefaultBusyAdvice} {
		e := evidenceOf("", starvedLoad)
		e.AllMessages.Servers.Sent, e.AllMessages.Clients.Sent = 50_000, clients
		if got := e.busyReason(); !strings.Contains(got, want) {
			t.Errorf("%d messages of clients: %s", clients, got)
		}
	}
}
