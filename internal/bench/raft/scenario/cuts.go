package scenario

import (
	"math"
	"slices"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/result"
)

// ongoing is the end of a cut that has not ended.
const ongoing = time.Duration(math.MaxInt64)

// cuts records when the rules let no message pass on a link.
type cuts struct {
	nodes []string
	all   []result.ScenarioCut
}

// update starts and ends cuts after a change of the rules.
func (c *cuts) update(rules []*Rule, now time.Duration) {
	for _, src := range c.nodes {
		for _, dest := range c.nodes {
			if src != dest {
				c.set(src, dest, isCut(rules, src, dest), now)
			}
		}
	}
}

// set records the state of a link. A cut that ended at this very moment continues.
func (c *cuts) set(src, dest string, cut bool, now time.Duration) {
	i := slices.IndexFunc(c.all, func(c result.ScenarioCut) bool {
		return c.Src == src && c.Dest == dest && c.To >= now
	})
	switch {
	case cut && i < 0:
		c.all = append(c.all, result.ScenarioCut{Src: src, Dest: dest, From: now, To: ongoing})
	case cut:
		c.all[i].To = ongoing
	case i >= 0:
		c.all[i].To = now
	}
}

// takeCuts returns the cuts so far that lasted any time, and forgets them.
func (t *traffic) takeCuts() []result.ScenarioCut {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := t.cuts.all
	t.cuts.all = nil
	return slices.DeleteFunc(all, func(c result.ScenarioCut) bool { return c.From == c.To })
}

// probeKinds are the kinds of messages that rules tell apart. 0 is any that is not Raft's.
var probeKinds = []raftmsg.Kind{
	0, raftmsg.RequestVote, raftmsg.VoteReply, raftmsg.PreVote, raftmsg.PreVoteReply,
	raftmsg.AppendEntries, raftmsg.AppendReply, raftmsg.InstallSnapshot, raftmsg.StaleTerm,
}

// isCut reports whether the rules stop every message on a link. Rules compare terms and indexes
// with bounds, so it tries each kind of message with the lowest and with the highest values.
func isCut(rules []*Rule, src, dest string) bool {
	for _, kind := range probeKinds {
		low := Message{Kind: kind, From: src, To: dest, isProbe: true}
		high := low
		high.Seq, high.Term, high.Granted, high.Success = math.MaxInt, math.MaxInt64, true, true
		high.PrevLogIndex.N, high.PrevLogIndex.Known = math.MaxInt64, true
		high.MatchIndex = high.PrevLogIndex
		if mayPass(rules, low) || mayPass(rules, high) {
			return false
		}
	}
	return true
}

// mayPass reports whether the rules may let a probe pass.
func mayPass(rules []*Rule, probe Message) bool {
	for _, r := range slices.Backward(rules) {
		probe.mayMatch = r.action == network.Pass
		if !r.lifted && r.match(&probe) {
			return r.action == network.Pass
		}
	}
	return true
}
