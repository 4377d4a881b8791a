package search

import (
	"cmp"
	"slices"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/virtual"
)

// Outcome is the result of a search. Its counts end with the cluster of the finding.
type Outcome struct {
	Clusters, Actions int
	// RetryClusters counts those of the Clusters that Config.Retries has added.
	RetryClusters int
	// Unreached counts the clusters after the budget whose script has not reached its situation.
	Unreached int
	Events
	// Served counts the operations that the nodes have executed.
	Served int
	// Unserved counts the others.
	Unserved figures.Unserved
	// Checked lists Raft's rules that the messages of at least one cluster allowed to check.
	Checked []string
	// Inconclusive says why a node without a finding still cannot be called valid.
	Inconclusive []string
	Finding      *Finding

	// isServed says for each function that was requested whether a node has ever served it.
	isServed map[string]bool
	// fullest is the result of the first cluster that allowed to check the most rules.
	fullest raftcheck.Result
	// off has the rules that were switched off in a cluster, although it may have broken them.
	off                     []Gap
	calmPassed, calmSkipped int
	// These report messages that the bench cannot read, so that an event may have gone unseen.
	hasUnreadable, hidesSnapshots bool
}

// Valid reports whether the search is conclusive and has no finding.
func (o Outcome) Valid() bool { return o.Finding == nil && len(o.Inconclusive) == 0 }

const (
	reasonNothingServed = "the nodes served no operation in any cluster"
	// reasonBlind takes a number of clusters.
	reasonBlind = "the search stopped after %d clusters, because it could judge none of them"
	// reasonUnconfirmed takes the number of a cluster and a rule.
	reasonUnconfirmed = "cluster %d broke the rule %s, but its schedule does not do so when each " +
		"restart is a new process. Each init must reset everything but the disk"
)

// A tally sums up the clusters of a search. One short cluster may lack what a rule needs, such as a
// leader. That makes the search inconclusive only if all clusters lack it.
type tally struct {
	Outcome
	// undecided is the first reason why a cluster may have broken a rule unnoticed.
	undecided string
}

func (t *tally) add(p played) {
	t.Clusters++
	if p.isUnreached {
		t.Unreached++
	}
	t.Actions += len(p.schedule.Actions)
	t.Served += p.result.Served
	t.addOperations(p.result.Ops)
	t.Events.add(p.events)
	t.hasUnreadable = t.hasUnreadable || p.result.Raft.Unreadable != ""
	t.hidesSnapshots = t.hidesSnapshots || p.result.Raft.HidesSnapshots
	t.addCalm(p.result.Calm)
	for _, g := range switchedOff(p.result) {
		t.off = withGap(t.off, g)
	}
	checked := checkedRules(p.result.Raft)
	t.Checked = members.SortedSet(t.Checked, checked)
	if t.Clusters == 1 || len(checked) > len(checkedRules(t.fullest)) {
		t.fullest = p.result.Raft
	}
	t.undecided = cmp.Or(t.undecided, whyUndecided(p.result))
}

func (t *tally) addOperations(ops []*history.Op) {
	t.Unserved.Add(figures.CountUnserved(ops))
	if t.isServed == nil {
		t.isServed = map[string]bool{}
	}
	for _, op := range ops {
		f := op.Entry().F
		t.isServed[f] = t.isServed[f] || op.Served()
	}
}

// addCalm counts a calm phase that was passed, or that was skipped for a reason.
func (t *tally) addCalm(calm virtual.CalmResult) {
	switch {
	case calm.Passed:
		t.calmPassed++
	case calm.Skipped != "":
		t.calmSkipped++
		reason := cmp.Or(calm.Reason, calm.Skipped)
		t.off = withGap(t.off, Gap{[]string{GapProgress}, 1, calm.Skipped, reason})
	}
}

// switchedOff returns the gaps of one cluster. A rule for which it had no occasion is none.
func switchedOff(r virtual.Result) (gaps []Gap) {
	for _, rule := range r.Raft.Rules {
		if lack := r.Raft.Unchecked[rule.Name]; !rule.Checked && !lack.NoOccasion {
			gaps = withRule(gaps, rule.Name, lack, 1)
		}
	}
	return gaps
}

func checkedRules(r raftcheck.Result) (names []string) {
	for _, rule := range r.Rules {
		if rule.Checked {
			names = append(names, rule.Name)
		}
	}
	return names
}

// whyUndecided says why a checker gave up, or withdrew a finding that an unreadable message may
// refute. It returns "" if none did.
func whyUndecided(r virtual.Result) string {
	if len(r.Undecided) > 0 {
		return r.Undecided[0]
	}
	for _, rule := range r.Raft.Rules {
		if r.Raft.Unchecked[rule.Name].Refutable {
			return rule.Why
		}
	}
	return ""
}

// inconclusive returns the reasons why the clusters do not show that the node is correct.
func (t *tally) inconclusive(config Config) (reasons []string) {
	add := func(why string) {
		if why != "" && !slices.Contains(reasons, why) {
			reasons = append(reasons, why)
		}
	}
	if t.fullest.Messages == 0 && len(t.fullest.Inconclusive) > 0 { // all else follows from that
		return t.fullest.Inconclusive[:1]
	}
	if t.Served == 0 && !config.NoRequests {
		add(reasonNothingServed)
	}
	for _, rule := range t.fullest.Rules {
		if slices.Contains(t.Checked, rule.Name) || slices.Contains(config.Ignored, rule.Name) {
			continue
		}
		if !t.fullest.Unchecked[rule.Name].Optional {
			add(rule.Why)
		}
	}
	add(t.undecided)
	return reasons
}
