// Package story describes the actions of a cluster in plain words, one sentence for each: what
// happened to a node, and what the node sent in response. It reports only what the messages show.
package story

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// leadership is what a node's AppendEntries have shown so far.
type leadership struct {
	term   int64
	commit raftmsg.Number
}

// narrator holds what the earlier actions have shown.
type narrator struct {
	nodes    []string
	turns    []Turn
	clock    clock
	lastSent map[[2]string]int // the last position at which each link got a message
	leaders  map[string]leadership
	requests map[string]Turn // by client
	// logEnds has the last index that each node has sent or acknowledged, and snapshotEnds
	// that of the newest snapshot that the node has sent or installed.
	logEnds, snapshotEnds map[string]int64
}

func newNarrator(r Run) *narrator {
	return &narrator{
		nodes: r.Nodes, turns: r.Turns(), clock: newClock(r.Times, r.Drift),
		lastSent: map[[2]string]int{}, leaders: map[string]leadership{},
		requests: map[string]Turn{}, logEnds: map[string]int64{}, snapshotEnds: map[string]int64{},
	}
}

// Tell returns a sentence for each action of a run.
func Tell(r Run) []string {
	n, lines := newNarrator(r), make([]string, len(r.Actions))
	for i, t := range n.turns {
		lines[i] = n.tell(t)
	}
	return lines
}

func (n *narrator) tell(t Turn) string {
	text := sentence(n.event(t), n.responses(t))
	n.remember(t)
	return text + n.clock.show(t)
}

func (n *narrator) remember(t Turn) {
	for _, m := range t.Out {
		n.lastSent[[2]string{m.Src, m.Dest}] = t.Step
	}
	n.rememberLog(t)
}

func sentence(event string, responses []string) string {
	if len(responses) == 0 {
		return event + "."
	}
	last := len(responses) - 1
	return strings.Join(append([]string{event}, responses[:last]...), ", ") +
		", and " + responses[last] + "."
}

// event says what happened to the node, which is the subject of the clause.
func (n *narrator) event(t Turn) string {
	a, in := t.Action, t.In
	switch {
	case a.Do == virtual.Restart:
		return a.Node + " crashes and restarts"
	case a.Do == virtual.Wake && t.Campaigns():
		return a.Node + " times out"
	case a.Do == virtual.Wake:
		return a.Node + " wakes up for a timer"
	case a.Do != virtual.Deliver:
		n.requests[in.Src] = t
		return a.Node + " gets a client's " + request(a)
	}
	text := a.Node + " gets " + incoming(in)
	isRepeat := t.Step > in.DeliveredAt[0]
	if isRepeat {
		text += either(in.Raft.Kind == raftmsg.AppendEntries, ", again", " again")
	}
	switch {
	case !isRepeat && !n.isLate(t):
		return text
	case in.SentAt == 0:
		return text + " (sent at the start)"
	}
	return text + fmt.Sprintf(" (sent in step %d)", in.SentAt)
}

// isLate reports whether the sender, the receiver or the clock has moved on while the message of a
// turn was in flight.
func (n *narrator) isLate(t Turn) bool {
	m := t.In
	overtakes := func(other Turn) bool { return other.Overtakes(m) != "" }
	return m.SentAt < n.lastSent[[2]string{m.Src, m.Dest}] || m.Time < t.Now ||
		slices.ContainsFunc(n.turns[m.SentAt:t.Step-1], overtakes)
}

// needsTimeout reports whether an action gives a node no reason to campaign, so that a campaign in
// the same turn shows a timer that was due. A granted pre-vote or an unknown message may be
// a reason.
func needsTimeout(a virtual.Action, in *virtual.Message) bool {
	if a.Do != virtual.Deliver {
		return a.Do != virtual.Wake && a.Do != virtual.Restart
	}
	switch in.Raft.Kind {
	case raftmsg.RequestVote, raftmsg.AppendEntries, raftmsg.AppendReply,
		raftmsg.PreVote, raftmsg.InstallSnapshot, raftmsg.SnapshotReply:
		return true
	}
	return in.Raft.Kind == raftmsg.VoteReply && !in.Raft.Granted
}

// responses says what a node did, as predicates. Equal messages to several nodes share one.
func (n *narrator) responses(t Turn) []string {
	all := append(n.progress(t.Node, t.Out), n.compaction(t)...)
	tellTimeout, confirmations := needsTimeout(t.Action, t.In), n.confirmations(t.Out)
	var phrases []phrase
	receivers := map[phrase][]string{}
	for _, m := range t.Out {
		if tellTimeout && m.IsCampaign() {
			phrases, tellTimeout = append(phrases, phrase{text: "times out"}), false
		}
		p := n.outgoing(t, m)
		if confirmations != "" && n.confirmsWrite(m) {
			p = phrase{text: confirmations}
		}
		if receivers[p] == nil {
			phrases = append(phrases, p)
		}
		if !slices.Contains(receivers[p], m.Dest) {
			receivers[p] = append(receivers[p], m.Dest)
		}
	}
	for _, p := range phrases {
		to := receivers[p]
		isBroadcast := len(to) == len(n.nodes)-1 && len(to) > 1
		switch {
		case p.implied && len(all) > 0:
		case p.preposition == "" || isBroadcast:
			all = append(all, p.text)
		default:
			all = append(all, p.text+" "+p.preposition+" "+strings.Join(to, " "))
		}
	}
	return all
}

// progress says what a node's AppendEntries reveal: that it has become the leader, or has committed
// more entries.
func (n *narrator) progress(node string, out []*virtual.Message) (all []string) {
	for _, m := range out {
		if m.Raft.Kind != raftmsg.AppendEntries {
			continue
		}
		before, hasLed := n.leaders[node]
		now := leadership{m.Raft.Term, m.Raft.LeaderCommit}
		if !hasLed || before.term != now.term {
			all = append(all, fmt.Sprintf("becomes the leader of term %d", now.term))
		} else if before.commit.Known && now.commit.N > before.commit.N {
			all = append(all, fmt.Sprintf("announces commit index %d", now.commit.N))
		} else if before.commit.Known {
			continue // a leader may tell a follower that lags a lower index
		}
		n.leaders[node] = now
	}
	return all
}
