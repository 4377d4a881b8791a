package judge

import (
	"slices"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/result/subject"
)

// fileOf returns a history from a file, with the checker's result after some edits.
func fileOf(s Stored, script string, edits ...edit) *Evidence {
	live := evidenceOf(script, edits...)
	s.History = live.History
	e := s.Evidence()
	e.checked = live.checked
	return e
}

// causesOf returns the causes in the order of their ranks.
func causesOf(e *Evidence) result.Causes {
	e.complete(e.checked)
	causes, _ := e.weigh(e.applyRules())
	return causes
}

// runOf returns the directory of a run that has recorded some causes.
func runOf(recorded ...cause) Stored {
	all := reported(recorded)
	return Stored{Run: &resultfile.Run{
		Causes: all, Official: all.Verdict(true), Strict: all.Verdict(false),
	}}
}

func checkFiles(t *testing.T, cases map[string]storedCase) {
	t.Helper()
	t.Parallel()
	for name, c := range cases {
		if got := describe(causesOf(c.stored)); got != c.want {
			t.Errorf("%s:\n got %q\nwant %q", name, got, c.want)
		}
	}
}

type storedCase struct {
	stored *Evidence
	want   string
}

func TestRulesForAHistoryAlone(t *testing.T) {
	unread := "write," + often("read timeout")
	foreign := func(e *Evidence) { e.History.Foreign = true }
	cut := func(e *Evidence) { e.History.Incomplete = "it has no end" }
	faulted := func(e *Evidence) { e.History.Notes = []history.Note{{}} }
	checkFiles(t, map[string]storedCase{
		"valid":      {fileOf(Stored{}, "read"), ""},
		"no success": {fileOf(Stored{}, unread), "no-success invalid/invalid #1"},
		"a late one": {fileOf(Stored{}, "read timeout, read final"), ""},
		"it may be cut": {
			fileOf(Stored{MayLackItsEnd: true}, unread),
			"no-success invalid/unknown #1",
		},
		"it is cut":      {fileOf(Stored{}, unread, cut), "incomplete unknown/unknown"},
		"another tool's": {fileOf(Stored{}, "read malformed", foreign), ""},
		"and empty":      {fileOf(Stored{}, "", foreign), "no-operations unknown/unknown"},
		"or only faults": {fileOf(Stored{}, "", foreign, faulted), ""},
		"a malformed reply": {
			fileOf(Stored{}, "read malformed"),
			"protocol valid/invalid #0 blocking, no-success invalid/invalid #0",
		},
		"Jepsen's run": {
			fileOf(Stored{LeastOK: 1, Crash: "n0 crashed"}, "read, read timeout final"),
			"failure unknown/unknown, availability invalid/invalid #1",
		},
	})
}

func TestRulesForAStoredRun(t *testing.T) {
	const lost, empty = sets.Lost, isolation.EmptyGraph
	mute := forStrict(testRule("mute-node"), checker.Invalid, "n0 was mute")
	crash := forBoth(subject.Of(subject.Failure, ""), checker.Unknown, "n0 ended")
	denial := forStrict(subject.Of(subject.Denial, ""), checker.Unknown, "no majority")
	unread := forBoth(testRule("no-success"), checker.Invalid, "no read")
	doubt := forStrict(subject.Of(subject.History, ""), checker.Unknown, "as the test said it")
	otherDoubt := forStrict(doubt.Subject, checker.Unknown, "another doubt")
	officialDoubt := forBoth(doubt.Subject, checker.Unknown, "both doubt")
	rejection := forStrict(doubt.Subject, checker.Invalid, "wrong")
	giveUp := func(e *Evidence) { e.checked.Strict.GiveUp("as the check says it") }
	excused, unchecked := runOf(mute), runOf(crash)
	excused.Run.Excused = true
	quirky := runOf(crash)
	quirky.Run.Quirks = true
	unchecked.Run.Checked.Official.Verdict = checker.Unknown
	unchecked.Run.Checked.Strict.Verdict = checker.Unknown
	checkFiles(t, map[string]storedCase{
		"the test has judged the replies": {fileOf(runOf(), "read malformed"), ""},
		"its causes follow": {
			fileOf(runOf(mute), "read", strictly(lost)),
			lost + " valid/invalid, mute-node valid/invalid",
		},
		"excused": {
			fileOf(excused, "read", strictly(lost)),
			"mute-node valid/invalid, " + lost + " valid/unknown",
		},
		"but not a safety anomaly": {
			fileOf(excused, "read", strictly("G0")), "mute-node valid/invalid, G0 valid/invalid",
		},
		"aborted": {
			fileOf(unchecked, "read", strictly("G0"), officially("G0")),
			"failure unknown/unknown, G0 invalid/invalid",
		},
		"not run as requested": {
			fileOf(runOf(forBoth(voidTest, checker.Unknown, "no kill")), "read", strictly("G0")),
			"not-as-requested unknown/unknown",
		},
		"aborted before its final phase": {
			fileOf(runOf(crash), "read", strictly(lost)), "failure unknown/unknown",
		},
		"aborted by Maelstrom's rules": {
			fileOf(quirky, "read", strictly("G0"), officially("G0")),
			"failure unknown/unknown, G0 valid/invalid",
		},
		"an empty graph": {fileOf(runOf(), "read", strictly(empty)), empty + " valid/invalid"},
		"denied": {
			fileOf(runOf(denial, unread), "read", strictly(empty)),
			"denial valid/unknown, no-success invalid/invalid, " + empty + " valid/unknown",
		},
		"found again": {fileOf(runOf(doubt), "read", giveUp), "history valid/unknown"},
		"not found again": {
			fileOf(runOf(doubt, otherDoubt), "read"),
			"history valid/unknown, history valid/unknown",
		},
		"found with other verdicts": {
			fileOf(runOf(officialDoubt, rejection), "read", giveUp),
			"history valid/unknown, history unknown/unknown, history valid/invalid",
		},
	})
}

func TestExcuseOfAStoredRunCoversEveryTiming(t *testing.T) {
	t.Parallel()
	e := &Evidence{isFile: true, stored: runOf()}
	e.stored.Run.Excused = true
	for _, timing := range []timing{anySpeed, loadInTime, endInTime} {
		if e.lackedTimeFor(cause{timing: timing}) != (timing != anySpeed) {
			t.Errorf("timing %d", timing)
		}
	}
}

// releasedRun returns the directory of a run that has only reasons, as releases 1 to 3 stored them.
func releasedRun(verdict checker.Verdict, reasons ...string) Stored {
	return Stored{Run: &resultfile.Run{Official: verdict, Strict: verdict, Reasons: reasons}}
}

func TestRunsThatFailedForANullList(t *testing.T) {
	counted := releasedRun(checker.Invalid, checker.MalformedReply+" (1)")
	quoted := releasedRun(checker.Invalid, "n0 sent a null-list", "n0 was mute")
	checkFiles(t, map[string]storedCase{
		"counted": {fileOf(counted, "read null-list"), ""},
		"another reply": {
			fileOf(counted, "read null-object"),
			"malformed-reply (1) invalid/invalid",
		},
		"a null set": {fileOf(counted, "null-set"), ""},
		"no null set": {
			fileOf(counted, "empty-set, null-set timeout"), "malformed-reply (1) invalid/invalid",
		},
		"not quoted": {
			fileOf(quoted, "null-set"),
			"n0 sent a null-list invalid/invalid, n0 was mute invalid/invalid",
		},
		"quoted": {fileOf(quoted, "read null-list"), "n0 was mute invalid/invalid"},
	})
}

func TestCheckShowsTheFirstLineOfACrash(t *testing.T) {
	t.Parallel()
	crashed := releasedRun(checker.Unknown,
		"node n0 ended.\nIts last stderr lines:\n  oops", "more")
	want := []string{"node n0 ended. (results.json has the details)", "more"}
	if got := causesOf(fileOf(crashed, "")).Reasons(false); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOtherModelsReplaceStoredAnomalies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		reasons     []string
		otherModels bool
		want        checker.Verdict
	}{
		{[]string{"G2-item (3)"}, false, checker.Invalid},
		{[]string{"G2-item (3)"}, true, checker.Valid},
		{[]string{"G2-item (3)", "a node was mute"}, true, checker.Invalid},
	} {
		s := fileOf(releasedRun(checker.Invalid, c.reasons...), "")
		s.stored.OtherModels = c.otherModels
		s.stored.Run.Checked.Strict = resultfile.Reading{
			Verdict: checker.Invalid, Counts: map[string]int{"G2-item": 3},
		}
		if got := causesOf(s).Verdict(false); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

// Only a live test has counted all its violations.
func TestResultOfAFileHasOnlyCauses(t *testing.T) {
	t.Parallel()
	if r := judged(fileOf(Stored{}, "read malformed")); r.ViolationCount != 0 || r.Causes == nil {
		t.Errorf("got %+v", r)
	}
}
