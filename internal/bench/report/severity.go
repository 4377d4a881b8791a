package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/subject"
)

// severity orders causes and findings, the worst first.
type severity int

const (
	crashed  severity = iota - 2
	blocking          // see Cause.Blocking
	ordinary          // both sets of rules reject it, or it only leaves a verdict unknown
	strictOnly
)

// Outranks reports whether f is worse than other, and must precede it: a crash comes first, then
// what both sets of rules reject, and then what only the strict rules reject.
func (f Finding) Outranks(other Finding) bool { return f.severity < other.severity }

func (all Causes) severityOf(c Cause) severity {
	switch {
	case c.Crash:
		return crashed
	case c.Blocking:
		return blocking
	case c.Strict != checker.Invalid, c.Official == checker.Invalid, all.isRenamed(c):
		return ordinary
	}
	return strictOnly
}

// beyondMaelstrom are the anomalies of any workload for which Maelstrom has no check.
var beyondMaelstrom = []string{checker.MalformedReply, checker.SilentNode, checker.Flood}

// isRenamed reports whether an anomaly of the strict check stands for those of Maelstrom's: both
// checks reject the history, and share no name. A lost add, for example, is a wrong sum there.
func (all Causes) isRenamed(c Cause) bool {
	if c.Anomaly == "" || slices.Contains(beyondMaelstrom, c.Anomaly) {
		return false
	}
	official := map[string]bool{}
	for _, other := range all {
		if other.Anomaly != "" && other.Official == checker.Invalid {
			official[other.Anomaly] = true
		}
	}
	if official[c.Anomaly] {
		return true // only their counts differ
	}
	isShared := func(other Cause) bool {
		return official[other.Anomaly] && other.Strict == checker.Invalid
	}
	return len(official) > 0 && !slices.ContainsFunc(all, isShared)
}

// worstFirst sorts a copy of the causes: a crash, and then by the verdict that counts and severity.
func (all Causes) worstFirst(quirks bool) Causes {
	verdicts := []checker.Verdict{checker.Invalid, checker.Unknown, checker.Valid}
	key := func(c Cause) []int {
		if c.Crash {
			return nil
		}
		return []int{slices.Index(verdicts, c.Verdict(quirks)), int(all.severityOf(c))}
	}
	sorted := slices.Clone(all)
	slices.SortStableFunc(sorted, func(a, b Cause) int { return slices.Compare(key(a), key(b)) })
	return sorted
}

// Besides returns the notes on what a test has found besides its first finding: one row for what
// was proven before a crash, one for the anomalies that a violation precedes, and one for what
// only the strict rules reject.
func (all Causes) Besides(first Finding, quirks bool) (notes []string) {
	var proven, anomalies, violations, others []string
	for _, c := range all.listed(quirks) {
		about := c.about()
		switch {
		case c.isDescribedBy(first):
		case first.about().Kind == subject.Failure && about.Count > 0:
			proven = append(proven, about.Name)
		case about.Kind == subject.Protocol && c.Official == checker.Valid:
			violations = append(violations, strings.TrimPrefix(about.Gist, "its "))
		case all.severityOf(c) == strictOnly:
			others = append(others, cmp.Or(c.Anomaly, subject.FirstClause(c.Text)))
		case c.Anomaly != "" && first.about().Kind == subject.Protocol:
			anomalies = append(anomalies, c.Anomaly)
		}
	}
	label := "Only the strict rules reject: "
	gaveUp := func(c Cause) bool { return c.Checker && c.Official == checker.Unknown }
	if slices.ContainsFunc(all, func(c Cause) bool { return c.Blocking }) {
		label = "The strict rules also reject: " // Maelstrom might not have got this far
	} else if quirks && slices.ContainsFunc(all, gaveUp) {
		label = "The strict rules reject: " // Maelstrom's checker might, if it could judge
	}
	// Violations come first in their row, because the others may follow from the first finding.
	return slices.Concat(listRow("Found before that: ", proven),
		listRow("Possibly caused by that: ", anomalies), listRow(label, append(violations, others...)))
}

// isDescribedBy reports whether a finding says all that a note on the cause would say.
func (c Cause) isDescribedBy(f Finding) bool {
	about, other := c.about(), f.about()
	switch {
	case about.Kind == "" || other.Kind == "":
		return c.Text == f.Text || c.Text == f.Summary()
	case about.Kind == subject.Protocol: // a stored subject does not identify its violation
		return other.Kind == subject.Protocol && about.Gist == other.Gist
	}
	return about.Is(other)
}

// noteColumns is the room for a note in one row of a standard terminal.
const noteColumns = 78

// listRow returns one row with the items that fit and the number of the rest, or nil without items.
// The first item stays whole, even if it needs another row.
func listRow(label string, items []string) []string {
	for n := len(items); n > 0; n-- {
		row, more := label+strings.Join(items[:n], "; "), ""
		if n < len(items) {
			more = fmt.Sprintf(" (+%d more)", len(items)-n)
		}
		if n == 1 || printable.Width(row+more) <= noteColumns {
			return []string{row + more}
		}
	}
	return nil
}
