package terminal

import (
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/result"
)

// ReportRaft prints the findings of a test that has no verdict, if there are any.
func (p *Printer) ReportRaft(r *result.Raft) {
	if p.quiet || len(r.Findings) == 0 {
		return
	}
	b := &strings.Builder{}
	WriteRaft(b, r)
	p.line(strings.TrimSuffix(b.String(), "\n"))
}

// WriteRaft writes the first finding of each rule of Raft, and the rules that were not checked.
func WriteRaft(b *strings.Builder, r *result.Raft) {
	if r == nil {
		return
	}
	checked, broken := tally(r)
	printable.Fprintf(b, "Raft: %d of %d rules checked in %s; %d broken\n",
		checked, len(r.Rules), printable.Count(r.Messages, "message", "messages"), broken)
	if broken > 1 {
		printable.Fprintf(b, "  Start with the first: the others may be consequences of it.\n")
	}
	listed := map[string]bool{}
	for _, f := range r.CausesFirst() {
		at := slices.IndexFunc(r.Rules,
			func(rule result.RaftRule) bool { return rule.Name == f.Rule })
		if listed[f.Rule] || at < 0 {
			continue
		}
		listed[f.Rule] = true
		printable.Fprintf(b, "    %s (%s): %s\n", f.Rule, f.Section, r.Rules[at].Statement)
		printable.Fprintf(b, "      %s\n", f.FullText())
		for i, line := range f.Proof {
			printable.Fprintf(b, "        message %d  %s\n", f.Messages[i], line)
		}
	}
	reportUnchecked(b, r)
}

// tally counts the rules that were checked, and those that are broken.
func tally(r *result.Raft) (checked, broken int) {
	for _, rule := range r.Rules {
		if rule.Checked {
			checked++
		}
		broken += min(rule.Violations, 1)
	}
	return checked, broken
}

// reportUnchecked writes one line for each reason why rules were not checked.
func reportUnchecked(b *strings.Builder, r *result.Raft) {
	var reasons []string
	names := map[string][]string{}
	for _, rule := range r.Rules {
		if !rule.Checked {
			if names[rule.Why] == nil {
				reasons = append(reasons, rule.Why)
			}
			names[rule.Why] = append(names[rule.Why], rule.Name)
		}
	}
	for _, why := range reasons {
		printable.Fprintf(b, "  not checked, because %s: %s\n", why, strings.Join(names[why], ", "))
	}
	if r.Note != "" && names[r.Note] == nil {
		printable.Fprintf(b, "  %s\n", r.Note)
	}
}

func reportScenarios(b *strings.Builder, all []result.Scenario) {
	if len(all) == 0 {
		return
	}
	printable.Fprintf(b, "\nScenarios:\n")
	table(b, func(row func(string, ...any)) {
		for _, s := range all {
			row("%s\t%s (%s)\t%s", s.Name, s.Rule, s.Section, s.Outcome())
		}
	})
}
