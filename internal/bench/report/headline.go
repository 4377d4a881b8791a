package report

import (
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
)

// maxHeadlineProof is how many lines of a proof a headline has.
const maxHeadlineProof = 16

// headline is what the terminal and the page show first: the verdict that counts, and the problem
// to start with.
type headline struct {
	Verdict checker.Verdict
	Scope   string // qualifies the verdict, or ""
	Finding        // zero if the test is valid
	// Hint says what the other rules say, or what a run in virtual time needs. It may be "".
	Hint string
	// Remarks follow the hint. They say under which faults the verdict was reached, and what a
	// valid one leaves out.
	Remarks []string
}

// headline leaves out Maelstrom's rules for a run in virtual time, which they do not judge.
func (s Story) headline() headline {
	h := s.Result.headline()
	if s.Virtual {
		h.Scope, h.Hint, h.Remarks = "", s.Needs, nil
	}
	return h
}

func (r Result) headline() headline {
	h := r.headlineAboutNodes()
	if r.Official != checker.Invalid {
		h.Hint = strings.TrimSpace(r.causes().leniencyNote() + " " + h.Hint)
	}
	if r.Verdict == checker.Valid {
		h.Remarks = r.Remarks()
		return h
	}
	if r.Faults.Dropped > 0 { // otherwise the cut has nothing to do with the finding
		h.Remarks = r.LastCut.Notes()
	}
	if r.Figures.Messages.Services["seq-kv"].Stale > 0 {
		h.Remarks = append(h.Remarks, r.stalenessNotes()...)
	}
	h.Remarks = append(h.Remarks, r.Faults.GuessNotes()...)
	if r.hasFigures() {
		h.Remarks = append(h.Remarks, r.leaderNotes()...)
	}
	return h
}

func (r Result) headlineAboutNodes() headline {
	h := headline{Verdict: r.Verdict}
	if r.Verdict == checker.Valid {
		if h.Hint = r.causes().aboutNodes().passedBy(r.Quirks, maelstrom); h.Hint != "" {
			worst := r.causes().aboutNodes().Reasons(!r.Quirks)[0]
			h.Hint += " The reason: " + clip(worst, maxShownText)
		}
		return h
	}
	if all := r.allFindings(); len(all) > 0 {
		h.Finding = all[0]
	}
	h.Text = strings.Join(clipAll(strings.Split(h.Text, "\n"), maxQuoted), "\n")
	h.Evidence = clipAll(h.Evidence, maxHeadlineProof)
	switch {
	case r.Quirks:
	case r.Official == checker.Valid:
		h.Scope = "by the strict rules alone"
		h.Hint = "Maelstrom's rules accept this run. With --maelstrom-quirks, " +
			"they determine the verdict and the exit code."
	case r.Official == checker.Unknown && r.Verdict == checker.Invalid:
		h.Scope = "by the strict rules"
		if slices.ContainsFunc(r.causes(), func(c Cause) bool { return c.Crash }) {
			break // Maelstrom gives no verdict after a crash
		}
		h.Hint = "This run does not show how Maelstrom's rules judge the nodes. " +
			"To find out, add --maelstrom-quirks."
	}
	return h
}
