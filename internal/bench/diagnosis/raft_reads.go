package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/raft/raftmsg"
)

// staleRaftRead explains an impossible read in a Raft that has broken no rule, by the role of the
// node that served it.
func staleRaftRead(r *run, a checker.Anomaly) explanation {
	culprit, raft := last(a.Ops), r.result.Raft
	if raft == nil || len(raft.Findings) > 0 || culprit == nil || !culprit.Entry().ReadOnly {
		return explanation{}
	}
	t := r.traffic()
	read := t.lastRequest(culprit)
	if !t.complete || read == nil || read.reply == nil {
		return explanation{}
	}
	for _, call := range t.callsFor(culprit) {
		isForwarded := call.Type == read.Type && call.payload() == read.payload()
		if isForwarded && call.reply != nil && call.reply.payload() == read.reply.payload() {
			read = call
			break
		}
	}
	return t.explainLocalRead(read)
}

// explainLocalRead explains a stale reply of the node that has not forwarded a read.
func (t *traffic) explainLocalRead(read *message) explanation {
	node, answeredAt := read.Dest, read.reply.Sent
	before := t.ofRaft().sent(beginning, answeredAt)
	latest := last(before.from(node))
	if latest == nil {
		return explanation{}
	}
	term := latest.raft.Term
	led := before.from(node).of(raftmsg.AppendEntries).inTerm(term)
	replies := before.of(raftmsg.AppendReply).inTerm(term)
	confirmations := replies.received(node, read.Sent, answeredAt)
	successor := find(before.of(raftmsg.AppendEntries), func(m *raftMessage) bool {
		return m.raft.Term > term
	})
	switch {
	case len(led) == 0 && len(t.calls(node, t.busySince(read), answeredAt)) == 0:
		return explanation{
			evidence: []string{fmt.Sprintf("%s was not the leader, and answered the read without "+
				"asking another node", node)},
			advice: "Only the leader may answer a read. Forward it, or refuse it with error 11.",
		}
	case len(led) == 0:
	case successor != nil && !t.isMajority(confirmations.senders()):
		return explanation{
			evidence: []string{fmt.Sprintf("%s answered the read as the leader of term %d, but %s "+
				"had led term %d since %s", node, term, successor.Src, successor.raft.Term,
				seconds(successor.Sent))},
			advice: "The leader did not hear from a majority between the read and its reply. " +
				"Commit a read through the log, or confirm your term with a majority first. " +
				"'maelraft learn stale-read' shows why.",
		}
	case !t.mayHaveCommitted(led, replies.received(node, beginning, answeredAt)):
		return explanation{
			evidence: []string{fmt.Sprintf("%s answered the read as the new leader of term %d, "+
				"before a majority had an entry of that term", node, term)},
			advice: "A new leader does not know which entries are committed. Answer reads only " +
				"after an entry of your own term is committed; a no-op will do.",
		}
	}
	return explanation{}
}

// busySince returns the arrival of the oldest read that waited at a node beside an answered one. A
// follower may ask the leader once for all of them.
func (t *traffic) busySince(read *message) time.Duration {
	return find(t.to[read.Dest], func(m *message) bool {
		return m.Type == read.Type && m.reply != nil && m.reply.Sent >= read.Sent
	}).Sent
}

// mayHaveCommitted reports whether a leader can have committed an entry of its term, given its
// requests and the replies that it has received in that term.
func (t *traffic) mayHaveCommitted(requests, replies raftMessages) bool {
	term := requests[0].raft.Term
	isOwn := func(e raftmsg.Entry) bool { return !e.Term.Known || e.Term.N == term }
	carriers := map[*message]bool{}
	for _, m := range requests {
		hasOwn := m.raft.Opaque || slices.ContainsFunc(m.raft.Entries, isOwn)
		if hasOwn || m.raft.PrevLogTerm.N == term {
			carriers[m.message] = true
		}
	}
	acknowledgements := raftMessages(where(replies.agreeing(), func(m *raftMessage) bool {
		mayAnswerCarrier := m.request == nil && len(carriers) > 0
		return carriers[m.request] || mayAnswerCarrier
	}))
	return t.isMajority(acknowledgements.senders())
}
