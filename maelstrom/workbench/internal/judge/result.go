package workbench

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/protocol"
	"maelraft/maelstrom/workbench/report"
)

// answer returns the block that ends the output of a test with a verdict.
func (r Result) answer() report.Answer {
	a := r.Answer()
	if r.Verdict != checker.Valid {
		besides := r.Causes.Besides(r.FirstFinding(), r.Quirks)
		a.Notes = slices.Concat(r.Unserved.TimeoutNotes(), besides, a.Notes)
	}
	if r.Options.behavior.fixedQuirks {
		a.Notes = withoutQuirksFlag(a.Notes, r.Violations)
	}
	a.Repeat = r.Options.caller.pasteable(r.command)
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

// answerWithoutVerdict returns the block that ends the output of a test that an error has aborted.
func (r Result) answerWithoutVerdict() report.Answer {
	a := r.answer()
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
	a.Notes = append(a.Notes, "Node logs (stderr): "+filepath.Join(r.Store, logsDir))
	return a
}

// worst returns the first element whose finding no other outranks. all must not be empty.
func worst[T any](all []T, finding func(T) report.Finding) T {
	found := all[0]
	for _, one := range all[1:] {
		if finding(one).Outranks(finding(found)) {
			found = one
		}
	}
	return found
}

// countUnserved counts the requests that the nodes did not serve. It leaves out the operations that
// the bench itself has ended.
func countUnserved(h *history.History) figures.Unserved {
	if h.Foreign { // in other tests, a failure without an error may be a result
		return figures.Unserved{}
	}
	return figures.CountUnserved(slices.DeleteFunc(slices.Clone(h.Ops), func(o *history.Op) bool {
		return o.Entry().F == crash || o.Code == history.Stopped
	}))
}

// addRemarks adds to sum what the remarks on a valid test count, for a series of tests.
func addRemarks(sum *report.Result, r Result) {
	sum.Faults.Add(r.Faults)
	sum.Unserved.Add(r.Unserved)
	sum.NullLists += r.NullLists
	sum.LastCut = cmp.Or(r.LastCut, sum.LastCut)
}

// remarksOf returns a result that has only the sums of addRemarks.
func remarksOf(results []Result) (sum report.Result) {
	for _, r := range results {
		addRemarks(&sum, r)
	}
	return sum
}
