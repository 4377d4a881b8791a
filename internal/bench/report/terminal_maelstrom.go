package report

import (
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/subject"
)

// strictWarning starts each finding that does not count toward Maelstrom's verdict.
const strictWarning = "WARN by maelraft's strict rules: "

// DetailsMaelstrom prints the strict findings as warnings, the reasons for Maelstrom's verdict, and
// then, as Maelstrom does, the results map.
func (p *Printer) DetailsMaelstrom(r Result, resultsMap string) {
	b := &strings.Builder{}
	reportStrict(b, r)
	for _, f := range findings(r.Checked.Official) {
		if !f.Undecided {
			b.WriteString("Anomaly: " + strings.TrimLeft(f.text(), " "))
		}
	}
	for _, c := range r.causes().listed(true) {
		shown := c.Anomaly != "" && c.Official == checker.Invalid
		if c.Official != checker.Valid && !shown {
			printable.Fprintf(b, "%s: %s\n", c.label(true, maelstrom), c.Text)
		}
	}
	reportEvidence(b, r.FirstFinding())
	if text := r.causes().passedBy(true, maelstrom); text != "" {
		printable.Fprintf(b, "%s\n", text)
	}
	if r.Verdict == checker.Valid {
		for _, note := range r.Remarks() {
			printable.Fprintf(b, "Note: %s\n", note)
		}
	}
	reportStalls(b, r.Stalls)
	reportStderr(b, r.Stderr)
	printable.Fprintf(b, "Report: %s\n", r.page())
	p.line(b.String() + "\n" + resultsMap + "\n")
}

// reportEvidence writes the evidence of a finding that the story of its anomaly lacks.
func reportEvidence(b *strings.Builder, f Finding) {
	for _, line := range f.Evidence {
		if f.Anomaly == nil || !slices.Contains(f.Anomaly.Story, line) {
			printable.Fprintf(b, "%s%s\n", evidenceIndent, line)
		}
	}
}

// reportStrict writes a warning for each finding that only the strict rules report.
func reportStrict(b *strings.Builder, r Result) {
	for _, f := range findings(r.Checked.Strict) {
		if r.Checked.Official.Counts[f.Name] == 0 {
			b.WriteString(strictWarning + strings.TrimLeft(f.text(), " "))
		}
	}
	for _, c := range r.causes() {
		isListed := c.Anomaly != "" || c.about().Kind == subject.Raft
		if c.Official == checker.Valid && !isListed {
			printable.Fprintf(b, strictWarning+"%s\n", c.Text)
		}
	}
	if r.Raft == nil {
		return
	}
	for _, rule := range r.Raft.Rules {
		isBroken := func(f RaftFinding) bool { return f.Rule == rule.Name }
		if i := slices.IndexFunc(r.Raft.Findings, isBroken); i >= 0 {
			printable.Fprintf(b, strictWarning+"Raft's rule %s (%s) is broken: %s\n",
				rule.Name, rule.Section, r.Raft.Findings[i].fullText())
		}
	}
}
