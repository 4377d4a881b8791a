// Package story describes the actions of a cluster in plain words, one sentence for each: what
// happened to a node, and what the node sent in response. It reports only what the messages show.
package story

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/internal/virtual"
)

// leadership is what a node's AppendEntries have shown so far.
type leadership struct {
	term   int64
	commit raftmsg.Number
}

// narrator holds what the earlier actions have shown.
type narrator struct {
	nodes    []string
	lastSent map[[2]string]int // the last position at which each link got a message
	leaders  map[string]leadership
	requests map[string]string // in words, by client
}

// Tell returns a sentence for each action that a cluster has executed.
func Tell(nodes []string, actions []virtual.Action, messages []*virtual.Message) []string {
	n := &narrator{
		nodes: nodes, lastSent: map[[2]string]int{},
		leaders: map[string]leadership{}, requests: map[string]string{},
	}
	in, out := map[int]*virtual.Message{}, map[int][]*virtual.Message{} // by position
	for _, m := range messages {
		if slices.Contains(nodes, m.Src) && m.Type != "init_ok" {
			out[m.SentAt] = append(out[m.SentAt], m)
		}
		if slices.Contains(nodes, m.Dest) {
			for _, at := range m.DeliveredAt {
				in[at] = m
			}
		}
	}
	lines := make([]string, len(actions))
	for i, a := range actions {
		at := i + 1
		event := n.event(a, at, in[at], out[at])
		lines[i] = sentence(event, n.responses(a.Node, out[at], needsTimeout(a, in[at])))
		for _, m := range out[at] {
			n.lastSent[[2]string{m.Src, m.Dest}] = at
		}
	}
	return lines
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
func (n *narrator) event(
	a virtual.Action, at int, in *virtual.Message, out []*virtual.Message,
) string {
	switch {
	case a.Do == virtual.Restart:
		return a.Node + " crashes and restarts"
	case a.Do == virtual.Wake && slices.ContainsFunc(out, isCampaign):
		return a.Node + " times out"
	case a.Do == virtual.Wake:
		return a.Node + " wakes up for a timer"
	case a.Do != virtual.Deliver:
		n.requests[in.Src] = request(a)
		return a.Node + " gets a client's " + request(a)
	}
	text := a.Node + " gets " + incoming(in)
	if at > in.DeliveredAt[0] {
		return text + " again"
	}
	if in.SentAt > 0 && in.SentAt < n.lastSent[[2]string{in.Src, in.Dest}] {
		return text + fmt.Sprintf(" (sent in step %d)", in.SentAt) // the sender has moved on
	}
	return text
}

func isCampaign(m *virtual.Message) bool {
	return m.Raft.Kind == raftmsg.RequestVote || m.Raft.Kind == raftmsg.PreVote
}

// needsTimeout reports whether an action gives a node no reason to campaign, so that a campaign in
// the same turn shows a timer that was due. A granted pre-vote or an unknown message may be
// a reason.
func needsTimeout(a virtual.Action, in *virtual.Message) bool {
	if a.Do != virtual.Deliver {
		return a.Do != virtual.Wake && a.Do != virtual.Restart
	}
	switch in.Raft.Kind {
	case raftmsg.RequestVote, raftmsg.AppendEntries, raftmsg.AppendReply:
		return true
	}
	return in.Raft.Kind == raftmsg.VoteReply && !in.Raft.Granted
}

// responses says what a node did, as predicates. Equal messages to several nodes share one. With
// tellTimeout, a timeout precedes the first campaign.
func (n *narrator) responses(node string, out []*virtual.Message, tellTimeout bool) []string {
	all := n.progress(node, out)
	var phrases []phrase
	receivers := map[phrase][]string{}
	for _, m := range out {
		if tellTimeout && isCampaign(m) {
			phrases, tellTimeout = append(phrases, phrase{text: "times out"}), false
		}
		p := n.outgoing(m)
		if receivers[p] == nil {
			phrases = append(phrases, p)
		}
		if !slices.Contains(receivers[p], m.Dest) {
			receivers[p] = append(receivers[p], m.Dest)
		}
	}
	for _, p := range phrases {
		switch to := receivers[p]; {
		case p.implied && len(all) > 0:
		case p.preposition == "" || len(to) == len(n.nodes)-1 && len(to) > 1:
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
		}
		n.leaders[node] = now
	}
	return all
}
