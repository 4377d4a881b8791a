package result

import (
	"slices"

	"maelraft/internal/bench/checker"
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

// IsStrictOnly reports whether only the strict rules reject what a cause is about.
func (all Causes) IsStrictOnly(c Cause) bool { return all.severityOf(c) == strictOnly }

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
