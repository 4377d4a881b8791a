package main

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/scripts/internal/stats"
)

// slowestShown is the number of bugs that get a row of their own.
const slowestShown = 5

// searches are the runs of one subject, or of all in a group.
type searches struct {
	name, group string
	runs        []search
}

// byGroup joins neighbors of the same group.
func byGroup(all []searches) (groups []searches) {
	for _, s := range all {
		if len(groups) == 0 || groups[len(groups)-1].name != s.group {
			groups = append(groups, searches{name: s.group})
		}
		last := &groups[len(groups)-1]
		last.runs = append(last.runs, s.runs...)
	}
	return groups
}

// findingsTables returns a row for each group, for each bug that a search has missed, and for the
// bugs that took longest to find.
func findingsTables(bugs []searches) string {
	const columns = " | Found | Replayed | Median s | Longest s | With shrinking |" +
		" Latest cluster | Most actions |\n|---|---|--:|--:|--:|--:|--:|--:|\n"
	text := "| Group" + columns
	for _, group := range byGroup(bugs) {
		text += group.line()
	}
	text += "\nThese bugs were the hardest to find:\n\n| Bug" + columns
	slowestFirst := func(a, b searches) int { return cmp.Compare(b.slowest(), a.slowest()) }
	for i, bug := range slices.SortedStableFunc(slices.Values(bugs), slowestFirst) {
		if i < slowestShown || len(bug.secondsToFind()) < len(bug.runs) {
			text += bug.line()
		}
	}
	return text
}

// secondsToFind has a figure for each search with a finding.
func (s searches) secondsToFind() (all []float64) {
	for _, run := range s.runs {
		if run.Finding != nil {
			all = append(all, run.SecondsToFind)
		}
	}
	return all
}

func (s searches) slowest() float64 { return slices.Max(append(s.secondsToFind(), 0)) }

// line returns a row. The figures are those of the searches that had a finding.
func (s searches) line() string {
	toFind := s.secondsToFind()
	if len(toFind) == 0 {
		return fmt.Sprintf("| %s | 0 of %d | | | | | | |\n", s.name, len(s.runs))
	}
	var longest float64
	var replayed, cluster, actions int
	for _, run := range s.runs {
		if f := run.Finding; f != nil {
			longest = max(longest, run.Seconds)
			cluster, actions = max(cluster, f.Cluster), max(actions, f.Actions)
		}
		if run.replayed {
			replayed++
		}
	}
	return fmt.Sprintf("| %s | %d of %d | %d | %.1f | %.1f | %.1f | %d | %d |\n",
		s.name, len(toFind), len(s.runs), replayed, stats.Median(toFind), s.slowest(),
		longest, cluster, actions)
}

// noFindingsTable returns a row for each group of correct Rafts, and names each search that is not
// valid.
func noFindingsTable(rafts []searches) string {
	text := "| Group | Valid | Clusters in all |\n|---|---|--:|\n"
	for _, group := range byGroup(rafts) {
		var valid, clusters int
		for _, run := range group.runs {
			clusters += run.Clusters
			if run.Verdict == "valid" {
				valid++
			}
		}
		text += fmt.Sprintf("| %s | %d of %d | %d |\n", group.name, valid, len(group.runs), clusters)
	}
	for _, raft := range rafts {
		if run := raft.runs[0]; run.Verdict != "valid" {
			text += fmt.Sprintf("\n%s is %v.\n", raft.name, run)
		}
	}
	return text
}
