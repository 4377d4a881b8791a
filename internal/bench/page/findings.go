package page

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/summary"
)

// maxFindings is how many findings the page has.
const maxFindings = 50

// shownFinding is a finding as the page shows it. Its texts are of bounded size.
type shownFinding struct {
	result.Finding
	// Remarks say how often or when it happened, and what it means for the verdict.
	Remarks []string
	// Leads is set if the text, the evidence and the advice also stand beside the verdict.
	Leads bool
	Table *checker.Table
	// Case is the index of its diagram in chartData.Cases, and Mark that of its mark in the player.
	// Each is -1 if there is none.
	Case, Mark int
	// HasPicture is set if Porcupine's picture is about this finding.
	HasPicture bool
	// blamed are the offending operations, in the order of their completion.
	blamed []*history.Op
}

// maxBesideEvidence is how many characters fit into six lines beside wide evidence, on a laptop.
const maxBesideEvidence = 340

// IsLong reports whether the text and the advice need some of the evidence's width.
func (f shownFinding) IsLong() bool { return len(f.Name+f.Text+f.Advice) > maxBesideEvidence }

// shownFindings returns the findings in the order in which to read them. If one cause explains
// several, only the first has its text, evidence and advice.
func shownFindings(r result.Result) (all []shownFinding) {
	complete := completeFindings(r)
	for i, f := range complete[:min(len(complete), maxFindings)] {
		for _, earlier := range complete[:i] {
			f = without(f, earlier)
		}
		text, quoted := f.SplitText()
		f.Name, f.Text = summary.Clip(f.Name, maxMarkText), summary.Clip(text,
			summary.MaxShownText)
		if len(quoted) > 0 { // the quotation's summary may be out of sight
			last := strings.TrimSpace(quoted[len(quoted)-1].String())
			f.Text += "\n" + summary.Clip(last, summary.MaxShownText)
		}
		f.Evidence = append(summary.ClipAll(quoted, summary.MaxQuoted),
			summary.ClipAll(f.Evidence, summary.MaxPageProof)...)
		f.Advice = summary.Clip(f.Advice, summary.MaxShownText)
		all = append(all, shownFinding{
			Finding: f, Remarks: remarks(r, f), Case: -1, Mark: -1,
			blamed: history.ByReturn(offenders(f)),
		})
	}
	if len(all) > 0 {
		all[0].Leads = r.Verdict != checker.Valid
	}
	return all
}

// without returns the finding without what an earlier one has said.
func without(f result.Finding, earlier result.Finding) result.Finding {
	if f.Advice == earlier.Advice {
		f.Advice = ""
	}
	if f.Text == earlier.Text && f.Anomaly != nil {
		f.Text, f.Evidence = f.Anomaly.Meaning, f.Anomaly.Evidence()
	}
	return f
}

// completeFindings returns the result's findings, followed by the violations and the kinds of
// anomalies that none of them is about, such as those that the checker could not decide.
func completeFindings(r result.Result) []result.Finding {
	all := slices.Clone(r.AllFindings())
	for _, v := range r.Violations {
		if !slices.ContainsFunc(all, func(f result.Finding) bool { return f.Violation == v }) {
			all = append(all, result.ViolationFinding(v))
		}
	}
	for _, kind := range summary.KindsOf(result.Counted(r.Checked, r.Quirks)) {
		a := &kind.Anomaly
		isAbout := func(f result.Finding) bool {
			return f.Anomaly != nil && f.Anomaly.Name == a.Name
		}
		if !slices.ContainsFunc(all, isAbout) {
			all = append(all, result.AnomalyFinding(a))
		}
	}
	return all
}

func remarks(r result.Result, f result.Finding) (all []string) {
	if f.Anomaly != nil {
		if n := result.Counted(r.Checked, r.Quirks).Counts[f.Anomaly.Name]; n > 1 {
			all = append(all, fmt.Sprintf("%d times", n))
		}
	}
	if f.Violation != nil {
		all = append(all, fmt.Sprintf("at %.3f s", f.Violation.At.Seconds()))
	}
	if f.Verdict == checker.Valid {
		all = append(all, "does not affect the verdict")
	}
	return all
}

// offenders returns those of a finding's operations that the player marks.
func offenders(f result.Finding) []*history.Op {
	if len(f.Blamed) == 0 {
		return f.Wrong
	}
	return f.Blamed
}
