package summary

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// Besides returns the notes on what a test has found besides its first finding: one row for what
// was proven before a crash, one for the anomalies that a violation precedes, and one for what
// only the strict rules reject.
func Besides(all result.Causes, first result.Finding, quirks bool) (notes []string) {
	var proven, anomalies, violations, others []string
	for _, c := range all.Listed(quirks) {
		about := c.About()
		switch {
		case isDescribedBy(c, first):
		case first.About().Kind == subject.Failure && about.Count > 0:
			proven = append(proven, about.Name)
		case about.Kind == subject.Protocol && c.Official == checker.Valid:
			violations = append(violations, strings.TrimPrefix(about.Gist, "its "))
		case all.IsStrictOnly(c):
			others = append(others, cmp.Or(c.Anomaly, subject.FirstClause(c.Text)))
		case c.Anomaly != "" && first.About().Kind == subject.Protocol:
			anomalies = append(anomalies, c.Anomaly)
		}
	}
	label := "Only the strict rules reject: "
	gaveUp := func(c result.Cause) bool { return c.Checker && c.Official == checker.Unknown }
	if slices.ContainsFunc(all, func(c result.Cause) bool { return c.Blocking }) {
		label = "The strict rules also reject: " // Maelstrom might not have got this far
	} else if quirks && slices.ContainsFunc(all, gaveUp) {
		label = "The strict rules reject: " // Maelstrom's checker might, if it could judge
	}
	// Violations come first in their row, because the others may follow from the first finding.
	return slices.Concat(listRow("Found before that: ", proven),
		listRow("Possibly caused by that: ", anomalies),
		listRow(label, append(violations, others...)))
}

// isDescribedBy reports whether a finding says all that a note on the cause would say.
func isDescribedBy(c result.Cause, f result.Finding) bool {
	about, other := c.About(), f.About()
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

// Label names the effect of a cause, and the rules under which it has that effect if they are not
// those that count.
func Label(c result.Cause, quirks bool, tool string) string {
	verdict, scope := c.Verdict(quirks), ""
	if verdict == checker.Valid {
		verdict, scope = c.Verdict(!quirks), " as "+tool+" judges"
		if quirks {
			scope = " if judged strictly"
		}
	}
	if verdict == checker.Unknown {
		return "Inconclusive" + scope
	}
	return "Not valid" + scope
}

// PassedBy says which rules accept a history that the other rules do not accept. Otherwise it
// returns "".
func PassedBy(all result.Causes, quirks bool, tool string) string {
	if all.Verdict(quirks) != checker.Valid || all.Verdict(!quirks) == checker.Valid {
		return ""
	}
	counting, other := "the strict rules", tool+"'s rules"
	if quirks {
		counting, other = other, counting
	}
	outcome := " would reject it."
	if all.Verdict(!quirks) == checker.Unknown {
		outcome = " cannot decide."
	}
	return "Passed by " + counting + ", which decide the verdict; " + other + outcome
}

// Maelstrom is the tool whose verdict is the official one in a test.
const Maelstrom = "Maelstrom"

// LeniencyNote describes the first leniency, or returns "".
func LeniencyNote(all result.Causes) string {
	if i := slices.IndexFunc(all, result.Cause.IsLeniency); i >= 0 {
		return all[i].About().LeniencyNote()
	}
	return ""
}
