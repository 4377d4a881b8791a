package virtual

import (
	"fmt"
	"slices"

	"maelraft/maelstrom/workbench/internal/raftmsg"
)

// A snapshot has only committed entries, so a node that mistakes the term of one seldom breaks a
// rule of safety, or stalls. But in virtual time a node handles each input in its turn, so the
// bench can check what it does next. This file does that for InstallSnapshot and its reply.

// RuleSnapshotTerms is the rule that this file checks.
const RuleSnapshotTerms = "snapshot-terms"

// SnapshotTermsStatement states that rule.
const SnapshotTermsStatement = "A node treats the term of InstallSnapshot and of its reply " +
	"like that of AppendEntries."

// Instant is a time in which no timer of a correct node both starts and expires, in microseconds.
const Instant = 1000

// A reaction is what must follow the delivery of a message. check returns how the node has failed
// to do it and the message that shows that, or nil.
type reaction struct {
	check  func(a arrival) (text string, proof *Message)
	advice string
}

var reactions = []reaction{
	{arrival.installsOutdated, "Compare the term of install_snapshot with your own before " +
		"anything else. If it is earlier, reply with your term, and change nothing."},
	{arrival.keepsEarlierTerm, "Adopt the term of install_snapshot if it is later than your " +
		"own, and store it before you reply."},
	{arrival.keepsTimer, "A snapshot from the current leader restarts the election timer, as " +
		"append_entries does."},
	{arrival.keepsLeading, "Check the term of the reply to install_snapshot. A leader that " +
		"sees a later term adopts it, and becomes a follower."},
}

// arrival is the delivery of a message, at a position in the cluster's actions.
type arrival struct {
	*Message
	cluster *Cluster
	at      int
}

// checkReactions adds the first wrong reaction to the findings. Maelraft's own messages have other
// conventions, such as a reply of its own to an earlier term.
func (c *Cluster) checkReactions(r *Result) {
	for i, a := range c.actions {
		m := c.byName[a.Message]
		if a.Do != Deliver || m.Raft.Native || m.Raft.From != m.Src || m.Raft.To != m.Dest {
			continue
		}
		for _, reaction := range reactions {
			if text, proof := reaction.check(arrival{m, c, i + 1}); proof != nil {
				r.Findings = append(r.Findings, Finding{
					Rule: RuleSnapshotTerms, Section: "Figure 13", Text: text, After: proof.SentAt,
					Messages: []int{m.ID, proof.ID}, Advice: reaction.advice,
				})
				return
			}
		}
	}
}

// installsOutdated finds a candidate whose last entry can only come from a deposed leader's
// snapshot.
func (a arrival) installsOutdated() (string, *Message) {
	snapshot := &a.Raft
	if snapshot.Kind != raftmsg.InstallSnapshot || !a.isOutdated() {
		return "", nil
	}
	m := a.next((*Message).IsCampaign)
	if m == nil || !snapshot.LastLogIndex.Known || !snapshot.LastLogTerm.Known ||
		m.Raft.LastLogIndex != snapshot.LastLogIndex || m.Raft.LastLogTerm != snapshot.LastLogTerm ||
		a.cluster.mayHaveReached(a.Dest, snapshot.LastLogIndex.N, m.SentAt) {
		return "", nil
	}
	return fmt.Sprintf("%s was in term %d when a snapshot of term %d arrived from %s, and it "+
		"installed the snapshot: as a candidate, its log ended with entry %d, which it had not got "+
		"in another way.", a.Dest, a.receiversTerm(), snapshot.Term, a.Src, m.Raft.LastLogIndex.N), m
}

// keepsEarlierTerm finds a node that has answered a snapshot without adopting its term. The reply
// alone does not show that, because a node may fill it in first. Its next campaign does.
func (a arrival) keepsEarlierTerm() (string, *Message) {
	reply := a.snapshotReply()
	if reply == nil || reply.Raft.Term >= a.Raft.Term {
		return "", nil
	}
	m := a.next((*Message).IsCampaign)
	if m == nil || m.ID < reply.ID {
		return "", nil
	}
	before := m.Raft.Term // a pre-vote may name the node's own term
	if m.Raft.Kind == raftmsg.RequestVote {
		before--
	}
	if before >= a.Raft.Term {
		return "", nil
	}
	return fmt.Sprintf("%s answered a snapshot of term %d from %s, and afterward asked for votes "+
		"in term %d.", a.Dest, a.Raft.Term, a.Src, m.Raft.Term), m
}

// keepsTimer finds a follower that acknowledges a snapshot, and times out an Instant later. The
// reply to a duplicate may come from a cache, and a node whose timer was overdue may count the
// ticks that it has missed after the snapshot.
func (a arrival) keepsTimer() (string, *Message) {
	reply := a.snapshotReply()
	if reply == nil || reply.Raft.Term != a.Raft.Term || a.DeliveredAt[0] != a.at ||
		a.isOutdated() || a.cluster.wasDue[a.at-1] {
		return "", nil
	}
	m := a.next((*Message).IsCampaign)
	if m == nil || m.Time > a.time()+Instant {
		return "", nil
	}
	if turns := a.turnsUntil(m.SentAt); len(turns) != 1 || turns[0].Do != Wake {
		return "", nil // another message may have made it campaign
	}
	return fmt.Sprintf("%s got a snapshot from %s, the leader of its term, and timed out at most "+
		"1 ms later.", a.Dest, a.Src), m
}

// keepsLeading finds a leader that goes on after the reply to a snapshot has shown a later term.
func (a arrival) keepsLeading() (string, *Message) {
	if !a.Raft.Kind.IsFromFollower() {
		return "", nil
	}
	request := a.cluster.inputOf(a.Message)
	if request == nil || request.Raft.Kind != raftmsg.InstallSnapshot || request.Src != a.Dest ||
		request.Raft.Term >= a.Raft.Term || !a.isAwaitedFor(request) {
		return "", nil
	}
	// A node may keep its inputs for its next timer, so what it sends until then does not count.
	m := a.next(func(m *Message) bool {
		return m.Raft.Kind.IsFromLeader() && m.Raft.Term == request.Raft.Term &&
			m.Time > a.time() && countWakes(a.turnsUntil(m.SentAt)) > 1
	})
	if m == nil {
		return "", nil
	}
	return fmt.Sprintf("%s answered a snapshot with term %d, and %s went on as the leader of "+
		"term %d.", a.Src, a.Raft.Term, a.Dest, m.Raft.Term), m
}

// isAwaitedFor reports whether the receiver of a reply must still be waiting for it. A correct node
// may ignore a reply that is late, repeated, or for an earlier request than its latest.
func (a arrival) isAwaitedFor(request *Message) bool {
	isNewer := func(m *Message) bool {
		return m.SentAt < a.at && m.Src == request.Src && m.Dest == request.Dest &&
			m.Raft.Kind.IsFromLeader()
	}
	return (!a.Raft.InReplyTo.Known || a.Raft.InReplyTo == request.Raft.MsgID) &&
		a.time() <= request.Time+Instant && a.DeliveredAt[0] == a.at &&
		request.DeliveredAt[0] == a.SentAt &&
		!slices.ContainsFunc(a.cluster.messages[request.ID+1:], isNewer)
}

func (a arrival) time() int64 { return a.cluster.times[a.at-1] }

func (a arrival) isOutdated() bool { return a.Raft.Term < a.receiversTerm() }

// receiversTerm returns the highest term that the receiver has shown before the delivery.
func (a arrival) receiversTerm() (term int64) {
	for _, m := range a.cluster.messages {
		if m.SentAt < a.at && m.Raft.From == a.Dest && m.MayRepeat() && !m.Raft.Kind.IsPreVote() {
			term = max(term, m.Raft.Term)
		}
	}
	return term
}

// snapshotReply returns the reply that the receiver of a snapshot has sent in the same turn, or nil.
func (a arrival) snapshotReply() *Message {
	if a.Raft.Kind != raftmsg.InstallSnapshot {
		return nil
	}
	m := a.next(func(m *Message) bool { return m.Raft.Kind == raftmsg.SnapshotReply })
	if m == nil || m.SentAt != a.at || m.Dest != a.Src ||
		m.Raft.InReplyTo.Known && m.Raft.InReplyTo != a.Raft.MsgID {
		return nil
	}
	return m
}

// next returns the first such message that the receiver has sent since the delivery, or nil.
func (a arrival) next(is func(*Message) bool) *Message {
	for _, m := range a.cluster.messages[a.ID:] {
		if m.SentAt >= a.at && m.Src == a.Dest && m.Raft.From == a.Dest && is(m) {
			return m
		}
	}
	return nil
}

// turnsUntil returns the actions of the receiver after the delivery, up to a position.
func (a arrival) turnsUntil(position int) []Action {
	isOthers := func(turn Action) bool { return turn.Node != a.Dest }
	return slices.DeleteFunc(slices.Clone(a.cluster.actions[a.at:position]), isOthers)
}

func countWakes(actions []Action) (n int) {
	for _, a := range actions {
		if a.Do == Wake {
			n++
		}
	}
	return n
}

// mayHaveReached reports whether, before a position, a node's log may have grown to an index
// without a deposed leader's snapshot. The index may be a length, so the one before it counts too.
func (c *Cluster) mayHaveReached(node string, index int64, position int) bool {
	for _, m := range c.messages {
		r := &m.Raft
		if m.Src == node && m.SentAt <= position && r.Kind.IsFromLeader() {
			return true // a leader need not show all entries that it creates
		}
		for _, at := range m.DeliveredAt {
			switch {
			case m.Dest != node || at > position || c.clients[m.Src]:
			case !m.MayRepeat(), r.Opaque, len(r.Entries) > 0 && !r.PrevLogIndex.Known:
				return true // the bench cannot read what it brings
			case r.Kind == raftmsg.InstallSnapshot && !(arrival{m, c, at}).isOutdated():
				return true
			case len(r.Entries) > 0 && endOf(r) >= index-1:
				return true
			}
		}
	}
	return false
}
