package virtual

import (
	"fmt"

	"maelraft/internal/bench/raft/raftmsg"
)

// A node that overlooks a term, or lets its election timer run on, seldom breaks a rule of safety,
// or stalls. But in virtual time a node handles each input in its turn, so the bench can check what
// it does next. This file does that for Raft's requests and their replies.

// RuleReactions is the rule that this file checks.
const RuleReactions = "rules-for-servers"

// ReactionsStatement states that rule.
const ReactionsStatement = "A node adopts a later term and refuses an earlier one. Its leader " +
	"and each vote that it grants restart its election timer."

// Instant is a time in which no timer of a correct node both starts and expires, in microseconds.
const Instant = 1000

// A reaction is what must follow the delivery of a message. It returns how the node has failed to
// do that, or nil.
type reaction func(arrival) *lapse

var reactions = []reaction{
	arrival.installsOutdated, arrival.keepsTermAtRequest, arrival.keepsTermAtReply,
	arrival.keepsTimer,
}

// A lapse is a wrong reaction, and the message that shows it.
type lapse struct {
	proof        *Message
	text, advice string
}

// WatchReactions makes Check enforce RuleReactions. Only the course demands that rule, because a
// Raft that breaks it can still be safe and live.
func (c *Cluster) WatchReactions() { c.watchesReactions = true }

// checkReactions adds the first wrong reaction to the findings. Maelraft's own messages have other
// conventions, such as a reply of its own to an earlier term.
func (c *Cluster) checkReactions(r *Result) {
	if !c.watchesReactions {
		return
	}
	for i, a := range c.actions {
		m := c.byName[a.Message]
		if a.Do != Deliver || m.Raft.Native || m.Raft.From != m.Src || m.Raft.To != m.Dest {
			continue
		}
		for _, check := range reactions {
			if l := check(arrival{m, c, i + 1}); l != nil {
				r.Findings = append(r.Findings, Finding{
					Rule: RuleReactions, Section: "Figure 2", Text: l.text, After: l.proof.SentAt,
					Messages: []int{m.ID, l.proof.ID}, Advice: l.advice,
				})
				return
			}
		}
	}
}

// installsOutdated finds a candidate whose last entry can only come from a deposed leader's
// snapshot.
func (a arrival) installsOutdated() *lapse {
	snapshot := &a.Raft
	if snapshot.Kind != raftmsg.InstallSnapshot || !a.isOutdated() {
		return nil
	}
	m := a.next((*Message).IsCampaign)
	if m == nil || !snapshot.LastLogIndex.Known || !snapshot.LastLogTerm.Known ||
		m.Raft.LastLogIndex != snapshot.LastLogIndex || m.Raft.LastLogTerm != snapshot.LastLogTerm ||
		a.cluster.mayHaveReached(a.Dest, snapshot.LastLogIndex.N, m.SentAt) {
		return nil
	}
	return &lapse{
		proof: m,
		text: fmt.Sprintf("%s was in term %d when a snapshot of term %d arrived from %s, and it "+
			"installed the snapshot: as a candidate, its log ended with entry %d, which it had not "+
			"got in another way.",
			a.Dest, a.receiversTerm(), snapshot.Term, a.Src, m.Raft.LastLogIndex.N),
		advice: "Compare the term of " + snapshot.Type + " with your own before anything else. If " +
			"it is earlier, reply with your term, and change nothing.",
	}
}

// keepsTermAtRequest finds a node that has answered a request without adopting its term. The reply
// alone does not show that, because a node may fill it in first. Its next request does.
func (a arrival) keepsTermAtRequest() *lapse {
	reply := a.bindingReply()
	if reply == nil || reply.Raft.Term >= a.Raft.Term {
		return nil
	}
	m := a.next(func(m *Message) bool { return m.ID > reply.ID && a.isNewRequest(m) })
	if m == nil || termBefore(m) >= a.Raft.Term {
		return nil
	}
	return &lapse{
		proof: m,
		text: fmt.Sprintf("%s answered %v of term %d from %s, and afterward %s.",
			a.Dest, a.Raft.Kind, a.Raft.Term, a.Src, describeRole(m)),
		advice: "Check the term of " + a.Raft.Type + " first. If it is later than your own, adopt " +
			"it, store it, and become a follower.",
	}
}

// keepsTermAtReply finds a candidate or a leader that goes on after a reply has shown a later term.
func (a arrival) keepsTermAtReply() *lapse {
	request := a.cluster.inputOf(a.Message)
	if !a.IsReply() || a.Raft.Kind.IsPreVote() || request == nil ||
		request.Raft.Term >= a.Raft.Term || !a.isAwaitedFor(request) {
		return nil
	}
	// A node may keep its inputs for its next timer, so what it sends until then does not count.
	m := a.next(func(m *Message) bool {
		if m.Raft.Kind != raftmsg.RequestVote && !a.cluster.isBroadcast(m) {
			return false // a node that asks its peers in turn may finish the rounds that it began
		}
		return m.Time > a.time() && count(a.turnsUntil(m.SentAt), Wake) > 1 && a.isNewRequest(m)
	})
	// It need not store the term before it sends a message, so a restart may erase it.
	if m == nil || termBefore(m) >= a.Raft.Term || count(a.turnsUntil(m.SentAt), Restart) > 0 {
		return nil
	}
	return &lapse{
		proof: m,
		text: fmt.Sprintf("%s answered %v with term %d, and afterward %s %s.",
			a.Src, request.Raft.Kind, a.Raft.Term, a.Dest, describeRole(m)),
		advice: "Check the term of the reply to " + request.Raft.Type + ". A node that sees a later " +
			"term adopts it, and becomes a follower.",
	}
}

// keepsTimer finds a follower that accepts its leader's request or grants its vote, and times out
// an Instant later. The reply to a repeated request may come from a cache, and a node whose timer
// was overdue may count the ticks that it has missed after the request.
func (a arrival) keepsTimer() *lapse {
	reply := a.bindingReply()
	if reply == nil || reply.Raft.Term != a.Raft.Term || a.cluster.wasDue[a.at-1] {
		return nil
	}
	m := a.next(a.showsTimeout)
	if m == nil || m.Time > a.time()+Instant || a.isOutdated() || a.isRepeated() {
		return nil
	}
	if turns := a.turnsUntil(m.SentAt); len(turns) != 1 || turns[0].Do != Wake {
		return nil // another message may have made it campaign
	}
	if a.Raft.Kind == raftmsg.RequestVote {
		return &lapse{
			proof:  m,
			text:   fmt.Sprintf("%s voted for %s, and timed out at most 1 ms later.", a.Dest, a.Src),
			advice: "Restart the election timer when you grant a vote, so that the candidate can win.",
		}
	}
	if newView(a.cluster).isRejection(&reply.Raft) {
		return nil // hashicorp/raft, for one, restarts its timer only if it accepts the request
	}
	return &lapse{
		proof: m,
		text: fmt.Sprintf("%s answered %v from %s, the leader of its term, and timed out at most "+
			"1 ms later.", a.Dest, a.Raft.Kind, a.Src),
		advice: "Restart the election timer at each " + a.Raft.Type + " from the current leader.",
	}
}

// termBefore returns the highest term in which the sender of a request can have been before it. A
// pre-vote may name the node's own term.
func termBefore(request *Message) int64 {
	if request.Raft.Kind == raftmsg.RequestVote {
		return request.Raft.Term - 1
	}
	return request.Raft.Term
}

func describeRole(request *Message) string {
	if request.IsCampaign() {
		return fmt.Sprintf("asked for votes in term %d", request.Raft.Term)
	}
	return fmt.Sprintf("went on as the leader of term %d", request.Raft.Term)
}
