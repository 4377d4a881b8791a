package terminal

import (
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
	"maelraft/internal/bench/summary"
)

// strictWarning starts each finding that does not count toward Maelstrom's verdict.
const strictWarning = "WARN by maelraft's strict rules: "

// DetailsMaelstrom prints the strict findings as warnings, the reasons for Maelstrom's verdict, and
// then, as Maelstrom does, the results map.
func (p *Printer) DetailsMaelstrom(r result.Result, resultsMap string) {
	b := &strings.Builder{}
	reportStrict(b, r)
	for _, f := range summary.KindsOf(r.Checked.Official) {
		if !f.Undecided {
			b.WriteString("Anomaly: " + strings.TrimLeft(kindText(f), " "))
		}
	}
	for _, c := range r.AllCauses().Listed(true) {
		shown := c.Anomaly != "" && c.Official == checker.Invalid
		if c.Official != checker.Valid && !shown {
			printable.Fprintf(b, "%s: %s\n", summary.Label(c, true, summary.Maelstrom), c.Text)
		}
	}
	reportEvidence(b, summary.FirstFinding(r))
	if text := summary.PassedBy(r.AllCauses(), true, summary.Maelstrom); text != "" {
		printable.Fprintf(b, "%s\n", text)
	}
	if r.Verdict == checker.Valid {
		for _, note := range summary.Remarks(r) {
			printable.Fprintf(b, "Note: %s\n", note)
		}
	}
	reportStalls(b, r.Stalls)
	reportStderr(b, r.Stderr)
	printable.Fprintf(b, "Report: %s\n", summary.PagePath(r))
	p.line(b.String() + "\n" + resultsMap + "\n")
}

// reportEvidence writes the evidence of a finding that the story of its anomaly lacks.
func reportEvidence(b *strings.Builder, f result.Finding) {
	for _, line := range summary.ClipAll(f.Evidence, summary.MaxHeadlineProof).Strings() {
		if f.Anomaly == nil || !slices.Contains(f.Anomaly.Story.Strings(), line) {
			printable.Fprintf(b, "%s%s\n", evidenceIndent, line)
		}
	}
}

// reportStrict writes a warning for each finding that only the strict rules report.
func reportStrict(b *strings.Builder, r result.Result) {
	for _, f := range summary.KindsOf(r.Checked.Strict) {
		if r.Checked.Official.Counts[f.Name] == 0 {
			b.WriteString(strictWarning + strings.TrimLeft(kindText(f), " "))
		}
	}
	for _, c := range r.AllCauses() {
		isListed := c.Anomaly != "" || c.About().Kind == subject.Raft
		if c.Official == checker.Valid && !isListed {
			printable.Fprintf(b, strictWarning+"%s\n", c.Text)
		}
	}
	if r.Raft == nil {
		return
	}
	for _, rule := range r.Raft.Rules {
		isBroken := func(f result.RaftFinding) bool { return f.Rule == rule.Name }
		if i := slices.IndexFunc(r.Raft.Findings, isBroken); i >= 0 {
			printable.Fprintf(b, strictWarning+"Raft's rule %s (%s) is broken: %s\n",
				rule.Name, rule.Section, r.Raft.Findings[i].FullText())
		}
	}
}
