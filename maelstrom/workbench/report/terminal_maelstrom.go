package report

import (
	"path/filepath"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/checker"
)

// strictWarning starts each finding that does not count towards Maelstrom's verdict.
const strictWarning = "WARN by maelraft's strict rules: "

// ReportMaelstrom prints the final block of maelstrom test: the strict findings as warnings, the
// reasons for Maelstrom's verdict, and then, as Maelstrom does, the results map and the verdict.
func (p *Printer) ReportMaelstrom(r Result, resultsMap string) {
	b := &strings.Builder{}
	reportStrict(b, r)
	for _, f := range findings(r.Checked.Official) {
		b.WriteString("Anomaly: " + strings.TrimLeft(f.text(), " "))
	}
	if o := r.Checked.Official; o.Verdict != checker.Valid && len(o.Anomalies) == 0 {
		plain.Fprintf(b, "Maelstrom's checker for %s cannot judge this history, "+
			"for example because too few operations succeeded\n", r.Workload)
	}
	WriteReasons(b, r.OfficialReasons, r.Verdict, true)
	reportStderr(b, r.Stderr)
	plain.Fprintf(b, "Report: %s\n", filepath.Join(r.Store, PageFile))
	p.line(b.String() + "\n" + resultsMap + "\n")
	p.Verdict(r.Verdict)
}

// reportStrict writes a warning for each finding that only the strict rules report.
func reportStrict(b *strings.Builder, r Result) {
	for _, f := range findings(r.Checked.Strict) {
		if r.Checked.Official.Counts[f.Name] == 0 {
			b.WriteString(strictWarning + strings.TrimLeft(f.text(), " "))
		}
	}
	for _, reason := range r.Reasons {
		if !slices.Contains(r.OfficialReasons, reason) && !countsAnomalies(reason, r.Checked) {
			plain.Fprintf(b, strictWarning+"%s\n", reason)
		}
	}
	if r.Raft == nil {
		return
	}
	for _, rule := range r.Raft.Rules {
		isBroken := func(f RaftFinding) bool { return f.Rule == rule.Name }
		if i := slices.IndexFunc(r.Raft.Findings, isBroken); i >= 0 {
			plain.Fprintf(b, strictWarning+"Raft's rule %s (%s) is broken: %s\n",
				rule.Name, rule.Section, r.Raft.Findings[i].Text)
		}
	}
}

// countsAnomalies reports whether a reason only gives the name and the count of an anomaly.
func countsAnomalies(reason string, r checker.Result) bool {
	name, _, _ := strings.Cut(reason, " (")
	return r.Official.Counts[name]+r.Strict.Counts[name] > 0
}
