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

// losses are the anomalies in which acknowledged data is gone, or was overwritten.
var losses = []string{
	"lost-write", "unseen", "inconsistent-offsets", "lost-element", "forgotten-element",
	"lost-increment",
}

// mayFollowLoss reports whether other is a loss, and anomaly a lesser one. Those beyondMaelstrom
// are not lesser, because they can explain a loss.
func mayFollowLoss(anomaly, other string) bool {
	isLesser := !slices.Contains(losses, anomaly) && !slices.Contains(beyondMaelstrom, anomaly)
	return anomaly != "" && isLesser && slices.Contains(losses, other)
}

// MayFollowLoss reports whether other is lost data, and f a lesser anomaly of the same verdict.
func (f Finding) MayFollowLoss(other Finding) bool {
	return f.Anomaly != nil && f.Verdict == other.Verdict && mayFollowLoss(f.Name, other.Name)
}

// weightOf is severityOf, but lost data weighs as much as any anomaly that may follow from it.
func (all Causes) weightOf(c Cause) severity {
	weight := all.severityOf(c)
	for _, other := range all {
		if mayFollowLoss(other.Anomaly, c.Anomaly) {
			weight = min(weight, all.severityOf(other))
		}
	}
	return weight
}

// lossFirst moves the first loss before the anomalies of its verdict that may follow from it.
func (all Causes) lossFirst(quirks bool) {
	for i, c := range all {
		at := slices.IndexFunc(all, func(other Cause) bool {
			isSameVerdict := c.Verdict(quirks) == other.Verdict(quirks)
			return isSameVerdict && mayFollowLoss(c.Anomaly, other.Anomaly)
		})
		if at > i {
			loss := all[at]
			copy(all[i+1:], all[i:at])
			all[i] = loss
			return
		}
	}
}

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
		return []int{slices.Index(verdicts, c.Verdict(quirks)), int(all.weightOf(c))}
	}
	sorted := slices.Clone(all)
	slices.SortStableFunc(sorted, func(a, b Cause) int { return slices.Compare(key(a), key(b)) })
	sorted.lossFirst(quirks)
	return sorted
}
