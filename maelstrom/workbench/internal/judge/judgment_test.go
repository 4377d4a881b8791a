package judge

import (
	"strings"
	"testing"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/subject"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
	"maelraft/maelstrom/workbench/workload/kafka"
	"maelraft/maelstrom/workbench/workload/linkv"
)

// The part of a check that was not decided is no reason for an invalid verdict.
func TestUndecidedChecksAreNotAnomalies(t *testing.T) {
	j := judgment{}
	j.checked.Official.GiveUp("it is too long")
	j.checked.Strict.Doubt("undecided", "key 1 is too long")
	j.checked.Strict.Report("lost", nil, "7 is lost")
	j.addChecked(&history.History{})
	b := &strings.Builder{}
	j.causes.Write(b, false, "Elle")
	const want = "Not valid: lost (1)\nInconclusive: undecided (1): key 1 is too long.\n" +
		"Inconclusive as Elle judges: it is too long\n"
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", b, want)
	}
}

// Maelstrom compares a fraction of single precision with a limit of double precision.
func TestAvailabilityIsRoundedLikeMaelstroms(t *testing.T) {
	read := &linkv.Read{}
	ops := []*history.Op{{Operation: read, Outcome: history.Fail}}
	for range 9 {
		ops = append(ops, &history.Op{Operation: read, Outcome: history.OK})
	}
	j := judgment{}
	j.checkAvailability(ops, 0.9)
	if j.official() != checker.Invalid || j.strict() != checker.Valid {
		t.Errorf("%+v", j.causes)
	}
}

func TestViolationPrecedesTheCheckersReasons(t *testing.T) {
	j, violation := judgment{}, &protocol.Violation{Node: "n0", Why: "its reply has no value"}
	j.add(subject.Of(subject.History, "lost"), checker.Invalid, "lost (1)")
	violated := &report.Result{Violations: []*protocol.Violation{violation}}
	(&Evidence{History: &history.History{}}).judgeViolations(&j, violated)
	if reasons := j.causes.Reasons(false); reasons[0] != violation.Error() {
		t.Errorf("%q", reasons)
	}
}

func TestStatsVerdict(t *testing.T) {
	t.Parallel()
	op := func(o history.Operation, outcome history.Outcome, code history.Code) *history.Op {
		return &history.Op{Operation: o, Outcome: outcome, Code: code}
	}
	const fail = history.Fail
	write, read, cas := op(&linkv.Write{}, history.OK, 0), &linkv.Read{}, &linkv.CAS{}
	for i, c := range []struct {
		ops  []*history.Op
		want checker.Verdict
	}{
		{[]*history.Op{write, op(read, history.OK, 0)}, checker.Valid},
		{[]*history.Op{write, op(read, fail, 20), op(read, fail, 11)}, checker.Invalid},
		{[]*history.Op{write, op(cas, history.Info, 13)}, checker.Invalid},
		{[]*history.Op{write, op(cas, history.OK, 0), op(read, history.Info, 0)}, checker.Invalid},
		{nil, checker.Unknown},
	} {
		got := checkStats(c.ops)
		if got.Strict != c.want || (got.Text == "") != (c.want == checker.Valid) {
			t.Errorf("history %d: %s %s", i, got.Strict, got.Text)
		}
	}
}

// kafka's planned client crashes lower the availability only by Maelstrom's rules.
func TestCrashesDoNotCountAgainstAvailability(t *testing.T) {
	t.Parallel()
	ops := []*history.Op{
		{Operation: &kafka.Poll{}, Outcome: history.OK},
		{Operation: &kafka.Crash{}, Outcome: history.Info},
	}
	for _, quirks := range []bool{false, true} {
		j := judgment{}
		j.checkAvailability(ops, 1)
		if j.official() != checker.Invalid || j.strict() != checker.Valid ||
			len(j.causes.Reasons(quirks)) != 1 {
			t.Errorf("quirks %v: %+v", quirks, j)
		}
	}
	j := judgment{}
	failed := &history.Op{Operation: &kafka.Poll{}, Outcome: history.Fail}
	j.checkAvailability(append(ops, failed), 1)
	if j.strict() != checker.Invalid || len(j.causes.Reasons(false)) != 1 {
		t.Errorf("a poll failed: %+v", j)
	}
}

func TestRefusalsAndPlannedCrashesAreNotUnserved(t *testing.T) {
	t.Parallel()
	h := &history.History{Ops: []*history.Op{
		{Operation: &kafka.Crash{}, Outcome: history.Info, Code: history.UnknownError},
		{Operation: &linkv.CAS{}, Outcome: history.Fail, Code: history.Precondition},
		{Operation: &linkv.CAS{}, Outcome: history.Info, Code: history.Stopped},
	}}
	if notes := CountUnserved(h).Notes(); notes != nil {
		t.Error(notes)
	}
}
