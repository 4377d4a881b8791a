package workbench

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/internal/wording"
	"maelraft/maelstrom/workbench/report"
)

// This file selects the answer with which the output of Check ends.

// firstFinding returns the finding to start with, or the zero Finding if the history is valid.
func (h CheckedHistory) firstFinding() report.Finding {
	r := report.Result{Quirks: h.Quirks, Checked: h.Checked, Raft: h.Raft}
	r.Conclude(h.Causes)
	return r.FirstFinding()
}

// explained returns the first finding of the stored test in place of f, if both lead to one verdict.
// The test had the messages and the nodes' logs, so only its finding can have advice.
func (r *storedRun) explained(f report.Finding) report.Finding {
	if len(r.findings) > 0 && r.findings[0].Verdict == f.Verdict {
		return r.findings[0]
	}
	return f
}

// answer returns the answer for the worst history that has the verdict of the whole check.
func (r CheckResult) answer() report.Answer {
	a := report.Answer{Verdict: r.Verdict, DetailsAbove: true}
	alike := slices.DeleteFunc(slices.Clone(r.Histories), func(h CheckedHistory) bool {
		return h.verdict(h.Quirks) != r.Verdict
	})
	h := worst(alike, CheckedHistory.firstFinding)
	a.Finding, a.Notes = h.finding, r.remarks()
	if r.Verdict != checker.Valid {
		a.Notes = append(h.unserved.TimeoutNotes(), h.Causes.Besides(h.finding, h.Quirks)...)
	}
	if len(r.Histories) > 1 {
		a.Scope = fmt.Sprintf("for %d of %d histories", len(alike), len(r.Histories))
		if r.Verdict != checker.Valid {
			a.Scope += ", first " + h.File
		}
	}
	if !h.Quirks && r.Verdict != checker.Valid && h.Official == checker.Valid {
		a.Notes = append(a.Notes, fmt.Sprintf(
			"%s's rules accept this history. With --maelstrom-quirks, "+
				"they determine the verdict and the exit code.", cmp.Or(h.tool, "Maelstrom")))
	}
	for _, note := range h.Notes { // a wrong choice of the key may be the whole cause
		if r.Verdict != checker.Valid && wording.IsAboutKeys(note) {
			a.Notes = append(a.Notes, "Check the key: "+note+".")
		}
	}
	return a
}

// remarks returns report.Result.Remarks for all histories together.
func (r CheckResult) remarks() []string {
	var sum report.Result
	for _, h := range r.Histories {
		sum.Unserved.Add(h.unserved)
		sum.NullLists += h.nulls
	}
	return sum.Remarks()
}
