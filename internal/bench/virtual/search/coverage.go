package search

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/raft/raftcheck"
)

// This file says what a search without a finding has covered, and what it has not.

// GapProgress stands in a Gap for the rules of the calm phase.
const GapProgress = "progress"

// A Gap is a reason why rules were not checked in some clusters.
type Gap struct {
	Rules    []string `json:"rules"`
	Clusters int      `json:"clusters"`
	Why      string   `json:"why"`
	// Reason is Why without the example, which differs between clusters.
	Reason string `json:"-"`
}

// withGap returns a new list, in which a gap has been added to the one with the same reason.
func withGap(gaps []Gap, more Gap) []Gap {
	gaps = slices.Clone(gaps)
	i := slices.IndexFunc(gaps, func(g Gap) bool { return g.Reason == more.Reason })
	if i < 0 {
		return append(gaps, more)
	}
	gaps[i].Clusters += more.Clusters
	for _, rule := range more.Rules {
		if !slices.Contains(gaps[i].Rules, rule) {
			gaps[i].Rules = append(slices.Clip(gaps[i].Rules), rule)
		}
	}
	return gaps
}

// withRule adds a rule to the gap of a reason, or else adds that gap for a number of clusters.
func withRule(gaps []Gap, rule string, lack raftcheck.Lack, clusters int) []Gap {
	why := lack.String()
	if slices.ContainsFunc(gaps, func(g Gap) bool { return g.Why == why }) {
		clusters = 0
	}
	return withGap(gaps, Gap{[]string{rule}, clusters, why, lack.Reason})
}

func hasGap(gaps []Gap, rule string) bool {
	return slices.ContainsFunc(gaps, func(g Gap) bool { return slices.Contains(g.Rules, rule) })
}

// Coverage is what a search has shown.
type Coverage struct {
	Events
	// Rules lists Raft's rules that were checked, and were off in no cluster.
	Rules []string `json:"rules"`
	// CalmPassed and CalmSkipped count calm phases. Gaps says why they were skipped.
	CalmPassed  int `json:"calm_passed"`
	CalmSkipped int `json:"calm_skipped"`
	// RetryClusters counts the clusters after the budget, for nodes that repeat forwarded requests.
	RetryClusters int `json:"retry_clusters,omitempty"`
	// Gaps has the other rules, the gap of most clusters first.
	Gaps []Gap `json:"gaps"`
	// Never says which events did not happen, and how to make them happen.
	Never []string `json:"never"`
}

// Coverage returns what the search of a config has shown. It leaves out the ignored rules.
func (o Outcome) Coverage(config Config) Coverage {
	c := Coverage{
		Events: o.Events, Rules: []string{}, Gaps: []Gap{}, Never: o.never(config),
		CalmPassed: o.calmPassed, CalmSkipped: o.calmSkipped, RetryClusters: o.RetryClusters,
	}
	var unchecked []Gap // the rules for which no cluster had an occasion
	for _, rule := range o.fullest.Rules {
		switch {
		case slices.Contains(config.Ignored, rule.Name), hasGap(o.off, rule.Name):
		case slices.Contains(o.Checked, rule.Name):
			c.Rules = append(c.Rules, rule.Name)
		default:
			unchecked = withRule(unchecked, rule.Name, o.fullest.Unchecked[rule.Name], o.Clusters)
		}
	}
	for _, g := range slices.Concat(unchecked, o.off) {
		g.Rules = slices.DeleteFunc(slices.Clone(g.Rules), func(rule string) bool {
			return slices.Contains(config.Ignored, rule)
		})
		if len(g.Rules) > 0 {
			c.Gaps = append(c.Gaps, g)
		}
	}
	slices.SortStableFunc(c.Gaps, func(a, b Gap) int { return b.Clusters - a.Clusters })
	return c
}

func (o Outcome) never(config Config) []string {
	const playMore = ": play more clusters"
	never := []string{}
	add := func(applies bool, text string) {
		if applies {
			never = append(never, text)
		}
	}
	if o.hasUnreadable {
		return never
	}
	if o.Elections == 0 { // without a leader, no remedy would help
		return append(never, "no leader was elected")
	}
	hasDisks := config.Program.DataFlag != ""
	add(o.Restarts == 0 && hasDisks, "no node was restarted"+playMore)
	add(!hasDisks, "no node was restarted: pass --data-flag, as in --data-flag=--data-dir")
	if config.NoRequests {
		return never
	}
	if o.Commits == 0 {
		return append(never, "no entry was announced as committed")
	}
	for _, f := range slices.Sorted(maps.Keys(o.isServed)) {
		add(!o.isServed[f], "no "+f+" was served")
	}
	add(o.Truncations == 0, "no log was truncated"+playMore)
	add(o.Snapshots == 0 && o.SentSnapshots,
		"no snapshot was seen to be installed, although some were sent"+playMore)
	add(!o.SentSnapshots && !o.hidesSnapshots,
		"no snapshot was installed: lower your threshold to 3 entries, if the node takes snapshots")
	return never
}

// Line returns the coverage in one line, without the reasons and the remedies.
func (c Coverage) Line() string {
	line := c.List()
	var rules []string
	for _, g := range c.Gaps {
		rules = append(rules, g.Rules...)
	}
	switch rules = members.SortedSet(rules); {
	case len(rules) == 0:
		return line
	case len(rules) <= 2:
		return line + "; not checked in every cluster: " + strings.Join(rules, ", ")
	}
	return fmt.Sprintf("%s; %s were not checked in every cluster",
		line, printable.Count(len(rules), "rule", "rules"))
}
