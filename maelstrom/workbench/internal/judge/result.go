package judge

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/spec"
	"maelraft/maelstrom/workbench/internal/store"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// Result is the outcome of one test, in the form of results.json.
type Result struct {
	report.Result
	// Options are the user's flags; see spec.Output.
	Options   any    `json:"options"`
	Challenge string `json:"challenge,omitempty"`
	Lesson    string `json:"lesson,omitempty"`

	// Test is the description of the test, unless that has run in virtual time.
	Test spec.Test `json:"-"`
	// Command repeats the test. Unlike Options, it has no values that the test has measured.
	Command string `json:"-"`
	// Failure is the error that ended the test early, whether or not it still has a verdict.
	Failure error `json:"-"`
}

// Answer returns the block that ends the output of a test with a verdict.
func (r Result) Answer() report.Answer {
	a := r.Result.Answer()
	if r.Verdict != checker.Valid {
		besides := r.Causes.Besides(r.FirstFinding(), r.Quirks)
		a.Notes = slices.Concat(r.Unserved.TimeoutNotes(), besides, a.Notes)
	}
	if r.Test.AsMaelstrom {
		a.Notes = withoutQuirksFlag(a.Notes, r.Violations)
	}
	a.Repeat = r.Test.Caller.Program.Pasteable(r.Command)
	return a
}

// withoutQuirksFlag describes the mild violations in the notes like the others. Their own text
// offers --maelstrom-quirks, which maelstrom test refuses.
func withoutQuirksFlag(notes []string, violations []*protocol.Violation) []string {
	for _, v := range violations {
		plain := *v
		plain.Mild = false
		for i := range notes {
			notes[i] = strings.ReplaceAll(notes[i], v.Error(), plain.Error())
		}
	}
	return notes
}

// AnswerWithoutVerdict returns the block that ends the output of a test that an error has aborted.
func (r Result) AnswerWithoutVerdict() report.Answer {
	a := r.Answer()
	a.Verdict, a.Scope, a.Notes = "", "", r.Faults.GuessNotes()
	if len(r.Reasons) > 1 { // the first is the error
		a.Notes = append(a.Notes, r.Reasons[1:]...)
	}
	// By Maelstrom's rules a violation decides nothing, but it may have caused the error.
	if len(r.Violations) > 0 && !strings.Contains(a.Finding.Text, r.Violations[0].Why) {
		v := r.Violations[0]
		a.Notes = append(a.Notes,
			fmt.Sprintf("Before that, node %s broke the protocol: %s.", v.Node, v.Why))
	}
	a.Notes = append(a.Notes, "Node logs (stderr): "+filepath.Join(r.Store, store.LogsDir))
	return a
}

// Worst returns the first element whose finding no other outranks. all must not be empty.
func Worst[T any](all []T, finding func(T) report.Finding) T {
	found := all[0]
	for _, one := range all[1:] {
		if finding(one).Outranks(finding(found)) {
			found = one
		}
	}
	return found
}

// CountUnserved counts the requests that the nodes did not serve. It leaves out the operations that
// the bench itself has ended.
func CountUnserved(h *history.History) figures.Unserved {
	if h.Foreign { // in other tests, a failure without an error may be a result
		return figures.Unserved{}
	}
	return figures.CountUnserved(slices.DeleteFunc(slices.Clone(h.Ops), func(o *history.Op) bool {
		return o.Entry().F == crash || o.Code == history.Stopped
	}))
}
