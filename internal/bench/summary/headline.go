package summary

import (
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/result"
)

// MaxHeadlineProof is how many lines of evidence a pipe gets for the first finding, and
// MaxPageProof how many the page gets for each.
const MaxHeadlineProof, MaxPageProof = 16, 32

// Headline is what the terminal and the page show first: the verdict that counts, and the problem
// to start with.
type Headline struct {
	Verdict        checker.Verdict
	Scope          string // qualifies the verdict, or ""
	result.Finding        // zero if the test is valid
	// Hint says what the other rules say, or what a run in virtual time needs. It may be "".
	Hint string
	// Remarks follow the hint. They say under which faults the verdict was reached, and what a
	// valid one leaves out.
	Remarks []string
}

// HeadlineOf returns the headline of a test in real time.
func HeadlineOf(r result.Result) Headline {
	h := headlineAboutNodes(r)
	if r.Official != checker.Invalid {
		h.Hint = strings.TrimSpace(LeniencyNote(r.AllCauses()) + " " + h.Hint)
	}
	if r.Verdict == checker.Valid {
		h.Remarks = Remarks(r)
		return h
	}
	if r.Faults.Dropped > 0 { // otherwise the cut has nothing to do with the finding
		h.Remarks = lastCutNotes(r.LastCut)
	}
	if r.Figures.Messages.Services["seq-kv"].Stale > 0 {
		h.Remarks = append(h.Remarks, stalenessNotes(r)...)
	}
	if h.TellsCut { // a second list of files would push the evidence off the screen
		r.Faults.Disks = figures.Disks{Deleted: r.Faults.Disks.Deleted}
	}
	h.Remarks = append(h.Remarks, GuessNotes(r.Faults)...)
	if r.HasFigures() {
		h.Remarks = append(h.Remarks, leaderNotes(r)...)
	}
	return h
}

func headlineAboutNodes(r result.Result) Headline {
	h := Headline{Verdict: r.Verdict}
	if r.Verdict == checker.Valid {
		if h.Hint = PassedBy(r.AllCauses().AboutNodes(), r.Quirks, Maelstrom); h.Hint != "" {
			worst := r.AllCauses().AboutNodes().Reasons(!r.Quirks)[0]
			h.Hint += " The reason: " + Clip(worst, MaxShownText)
		}
		return h
	}
	if all := r.AllFindings(); len(all) > 0 {
		h.Finding = all[0]
	}
	first, quoted := h.SplitText()
	h.Quoted = ClipAll(quoted, MaxQuoted-1)
	h.Text = strings.Join(append([]string{Clip(first, MaxShownText)}, h.Quoted.Strings()...), "\n")
	h.Evidence = ClipAll(h.Evidence, len(h.Evidence))
	switch {
	case r.Quirks:
	case r.Official == checker.Valid:
		h.Scope = "by the strict rules alone"
		h.Hint = "Maelstrom's rules accept this run. With --maelstrom-quirks, " +
			"they determine the verdict and the exit code."
	case r.Official == checker.Unknown && r.Verdict == checker.Invalid:
		h.Scope = "by the strict rules"
		if slices.ContainsFunc(r.AllCauses(), func(c result.Cause) bool { return c.Crash }) {
			break // Maelstrom gives no verdict after a crash
		}
		h.Hint = "This run does not show how Maelstrom's rules judge the nodes. " +
			"To find out, add --maelstrom-quirks."
	}
	return h
}
