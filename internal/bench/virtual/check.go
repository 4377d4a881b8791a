package virtual

import (
	"bytes"
	"slices"
	"sort"
	"strings"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/evidence"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/workload/linkv"
)

// RuleCrash is the rule that a node breaks by exiting.
const RuleCrash = "crash"

// Finding is a broken rule.
type Finding struct {
	// Rule is one of Raft's rules, an anomaly of lin-kv, RuleCrash, RuleReactions or one of
	// StallRules. Section is the paper's.
	Rule, Section string
	Text          string
	// After is the number of actions that it took to break the rule.
	After int
	// Proof has the proving messages or operations, the quotation of a crashed node's stderr, or
	// the figures of a stall.
	Proof []string
	// Quoted is the Proof of a crash, as data.
	Quoted evidence.Lines
	// Messages has the IDs of the proving messages, for one of Raft's rules.
	Messages []int
	// Advice names the cause of a wrong reaction, or of a stall if its figures show that.
	Advice string
}

// IsAnomaly reports whether the finding is about the clients' history.
func (f Finding) IsAnomaly() bool {
	return f.Section == "" && f.Rule != RuleCrash && !IsStall(f.Rule)
}

// Result is the outcome of a check.
type Result struct {
	// Findings are ordered by After, and then causes before their consequences.
	Findings []Finding
	// Ops are the operations of the clients.
	Ops []*history.Op
	// Served counts the operations that a node has executed.
	Served int
	// Raft says which rules the messages allowed to check, and which messages were unreadable.
	Raft raftcheck.Result
	// Checked is the result for the history. Its Strict reading counts.
	Checked checker.Result
	// Calm says what became of the calm phase.
	Calm CalmResult
	// Undecided says why a checker has no verdict. Such a run must not be called valid.
	Undecided []string
}

// FirstOf returns the first finding of a rule, or nil.
func (r Result) FirstOf(rule string) *Finding {
	for _, f := range r.Findings {
		if f.Rule == rule {
			return &f
		}
	}
	return nil
}

// First returns the first finding, or nil.
func (r Result) First() *Finding {
	if len(r.Findings) == 0 {
		return nil
	}
	return &r.Findings[0]
}

// Check checks the run so far against Raft's rules and for linearizability. A history of this size
// takes milliseconds. If one ever reaches a limit of the checker, the result is Undecided.
func (c *Cluster) Check() Result {
	var r Result
	c.checkRaft(&r)
	c.checkReactions(&r)
	c.checkHistory(&r)
	if c.crash != nil {
		r.Findings = append(r.Findings, *c.crash)
	}
	slices.SortStableFunc(r.Findings, func(a, b Finding) int { return a.After - b.After })
	c.checkCalm(&r)
	return r
}

// checkCalm reports a stall only if it is the only finding, because a cluster that has broken
// another rule may be in a state from which no correct code recovers.
func (c *Cluster) checkCalm(r *Result) {
	if c.calm == nil {
		return
	}
	r.Calm = c.calm.result
	switch {
	case c.calm.stall == nil:
	case len(r.Findings) > 0:
		r.Calm.Skipped = "the cluster had broken another rule"
	case r.Raft.Unreadable != "":
		r.Calm = seemsToStall("the bench cannot read a message", r.Raft.Unreadable)
	case r.Raft.Members.IsStrong:
		r.Calm = seemsToStall("the members may have changed", r.Raft.Members.Sign)
	default:
		stall := *c.calm.stall
		if caveat := r.Raft.Members.Caveat(); caveat != "" {
			stall.Proof = append(slices.Clip(stall.Proof), caveat)
		}
		r.Findings = []Finding{stall}
	}
	if r.Calm.Inconclusive {
		r.Undecided = append(r.Undecided, "progress was not checked: "+r.Calm.Skipped)
	}
}

func (c *Cluster) checkRaft(r *Result) {
	var err error
	cluster := raftcheck.Cluster{Nodes: c.nodes, Names: c.reader.Names}
	r.Raft, err = raftcheck.Check(bytes.NewReader(c.Journal()), cluster)
	if err != nil {
		r.Undecided = append(r.Undecided, "Raft's rules were not checked: "+err.Error())
	}
	for _, f := range r.Raft.CausesFirst() {
		r.Findings = append(r.Findings, Finding{
			Rule: f.Rule, Section: f.Section, Text: f.Text, After: int(f.At / Tick),
			Proof: f.Proof, Messages: f.Messages,
		})
	}
}

func (c *Cluster) checkHistory(r *Result) {
	h := c.History()
	var replies []int // the positions at which the history may have become invalid
	for _, op := range h.Ops {
		if op.Served() {
			r.Served++
		}
		if op.Code != history.Timeout {
			replies = append(replies, int(op.Returned.Time/Tick))
		}
	}
	r.Ops, r.Checked = h.Ops, checkOperations(h)
	r.Undecided = append(r.Undecided, r.Checked.Strict.Doubts...)
	if r.Checked.Strict.Verdict != checker.Invalid {
		return
	}
	// A history that is invalid stays so, which allows a binary search for the first such prefix.
	slices.Sort(replies)
	first, after := r.Checked.Strict, replies[len(replies)-1]
	sort.Search(len(replies)-1, func(i int) bool {
		prefix := checkOperations(&c.record(replies[i], nil).History).Strict
		if prefix.Verdict == checker.Invalid {
			first, after = prefix, replies[i]
		}
		return prefix.Verdict == checker.Invalid
	})
	isProven := func(a checker.Anomaly) bool { return !a.Undecided }
	a := first.Anomalies[slices.IndexFunc(first.Anomalies, isProven)]
	r.Findings = append(r.Findings, Finding{
		Rule: a.Name, Text: strings.TrimSpace(a.Meaning), After: after, Proof: a.Story.Strings(),
	})
}

func checkOperations(h *history.History) checker.Result {
	r := new(linkv.Workload).Check(h)
	r.Strict.ReportMalformed(h)
	r.Official.ReportMalformed(h)
	return r
}
