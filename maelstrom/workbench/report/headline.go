package report

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/protocol"
)

// maxHeadlineProof is how many lines of a proof a headline has.
const maxHeadlineProof = 6

// headline is what the terminal and the page show first: the verdict that counts, and the problem
// to start with.
type headline struct {
	Verdict checker.Verdict
	Scope   string // qualifies the verdict, or ""
	problem        // zero if the test is valid
	Hint    string // what the other rules say, or how to get their verdict, or ""
}

// problem is an anomaly, a violation, or another reason why a test is not valid.
type problem struct {
	Title, Text string
	Proof       []string
	Anchor      string // the section of the page with the details, or ""
}

func (r Result) headline() headline {
	h := headline{Verdict: r.Verdict}
	if r.Verdict == checker.Valid {
		if h.Hint = r.causes().passedBy(r.Quirks, maelstrom); h.Hint != "" {
			h.Hint += " The reason: " + clip(r.causes().Reasons(r.Quirks)[0], maxShownText)
		}
		return h
	}
	h.problem = r.firstProblem()
	h.Text, h.Proof = clip(h.Text, maxShownText), clipAll(h.Proof, maxHeadlineProof)
	switch {
	case r.Quirks:
	case r.Official == checker.Valid:
		h.Scope = "by the strict rules alone"
		h.Hint = "Maelstrom's rules accept this run. With --maelstrom-quirks, " +
			"they determine the verdict and the exit code."
	case r.Official == checker.Unknown && r.Verdict == checker.Invalid:
		h.Scope = "by the strict rules"
		h.Hint = "This run does not show how Maelstrom's rules judge the nodes. " +
			"To find out, add --maelstrom-quirks."
	}
	return h
}

// firstProblem returns the likeliest cause of the verdict. A rejected line can explain a broken
// rule of Raft, and both can explain an anomaly in the history.
func (r Result) firstProblem() problem {
	if r.Verdict != checker.Invalid {
		return r.firstReason()
	}
	for _, v := range r.Violations {
		if !v.Mild {
			return violationProblem(v)
		}
	}
	for _, f := range r.Raft.CausesFirst() {
		if r.Raft.Counts && slices.ContainsFunc(r.Reasons, isReasonFor(f.Rule)) {
			return problem{f.title(), f.Text, f.Proof, "raft"}
		}
	}
	counts, _ := readings(r.Checked, r.Quirks)
	for _, f := range findings(counts) {
		decides := func(c Cause) bool {
			return isReasonFor(f.Name)(c.Text) && c.Verdict(r.Quirks) == checker.Invalid
		}
		if slices.ContainsFunc(r.causes(), decides) {
			return problem{f.Name, f.Meaning, f.Story, "wrong"}
		}
	}
	first := r.firstReason()
	if len(r.Violations) > 0 && first.Text == r.Violations[0].Error() {
		return violationProblem(r.Violations[0])
	}
	return first
}

// firstReason returns the first of the reasons that decide the verdict.
func (r Result) firstReason() problem {
	reasons := r.causes().Reasons(r.Quirks)
	if len(reasons) == 0 {
		return problem{}
	}
	return problem{Text: reasons[0]}
}

// isReasonFor matches the reason that counts the anomalies of a name, as in "lost (3)".
func isReasonFor(name string) func(string) bool {
	return func(reason string) bool { return strings.HasPrefix(reason, name+" (") }
}

func violationProblem(v *protocol.Violation) problem {
	p := problem{Title: fmt.Sprintf("node %s broke the protocol", v.Node), Text: v.Why, Anchor: "wrong"}
	if v.Asks != "" {
		p.Text += ". The protocol requires: " + v.Asks + "."
	}
	if v.Line != "" {
		p.Proof = []string{v.Line}
	}
	return p
}

// write formats the headline for the terminal.
func (h headline) write(b *strings.Builder) {
	verdict := strings.ToUpper(string(h.Verdict))
	printable.Fprintf(b, "\nResult: %s\n", strings.TrimSpace(verdict+" "+h.Scope))
	if h.Title != "" {
		printable.Fprintf(b, "  %s: %s\n", h.Title, h.Text)
	} else if h.Text != "" {
		printable.Fprintf(b, "  %s\n", h.Text)
	}
	for _, line := range h.Proof {
		printable.Fprintf(b, "    %s\n", line)
	}
	if h.Hint != "" {
		printable.Fprintf(b, "  %s\n", h.Hint)
	}
}
