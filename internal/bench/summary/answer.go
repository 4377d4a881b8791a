// Package summary has the sentences on a result that both the terminal and the page show: the
// headline, and the remarks on the faults, the requests and what was not checked.
package summary

import (
	"cmp"
	"path/filepath"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
)

// Answer is the block that ends the output of a test or of a series of tests. On a terminal it is
// the last screen.
type Answer struct {
	// Verdict is "" if an error has left the run without one.
	Verdict checker.Verdict
	// Scope qualifies the verdict, or is "".
	Scope string
	// Finding is the one to start with. It is zero for a valid run.
	Finding result.Finding
	// Notes follow the finding. Like its advice, they are never cut.
	Notes []string
	// Unchecked is what a valid verdict does not cover. A quiet printer shows it in place of Notes.
	Unchecked []result.Unchecked
	// Report is the path of the report, and Repeat the command that repeats the run.
	// Each may be "".
	Report, Repeat string
	// DetailsAbove is set if the output before the answer has all the evidence.
	DetailsAbove bool
}

// AnswerOf returns the answer for a test, without the command that repeats it.
func AnswerOf(r result.Result) Answer {
	h := HeadlineOf(r)
	a := Answer{Verdict: h.Verdict, Scope: h.Scope, Finding: FirstFinding(r), Report: PagePath(r)}
	if h.Hint != "" {
		a.Notes = []string{h.Hint}
	}
	a.Notes = append(a.Notes, h.Remarks...)
	if a.Verdict == checker.Valid {
		a.Unchecked = NotChecked(r)
	}
	return a
}

// FirstFinding returns the finding to start with: a crash, or the worst that decides the verdict.
// It returns the zero Finding for a valid test.
func FirstFinding(r result.Result) result.Finding { return HeadlineOf(r).Finding }

// PagePath returns the path of the report, or why there is none.
func PagePath(r result.Result) string {
	return cmp.Or(r.PageError, filepath.Join(r.Store, result.PageFile))
}
