package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/raft/raftmsg"
)

// This file explains scenarios that stop because entries do not get through.

// sameRequestRejected finds a leader that never goes back in its log for a follower.
func sameRequestRejected(i impasse) explanation {
	for _, follower := range i.t.nodes {
		requests := i.during.of(raftmsg.AppendEntries).received(follower, i.from, i.to)
		if len(requests) == 0 {
			continue
		}
		latest := last(requests)
		term, index := latest.raft.Term, latest.raft.PrevLogIndex.N
		replies := i.during.from(follower).of(raftmsg.AppendReply).inTerm(term).
			received(latest.Src, i.from, latest.Sent)
		requests = requests.inTerm(term)
		goesBack := func(m *raftMessage) bool {
			return m.raft.PrevLogIndex.N < requests[0].raft.PrevLogIndex.N
		}
		if len(replies) < repeated || len(replies.agreeing()) > 0 || index <= 1 ||
			slices.ContainsFunc(requests, goesBack) {
			continue
		}
		// A leader cannot go back past its snapshot, which may have been lost or not installed.
		if len(i.all.of(raftmsg.InstallSnapshot)) > 0 {
			continue
		}
		return explanation{
			evidence: []string{fmt.Sprintf("%s rejected %d requests of %s, which never lowered "+
				"prev_log_index", follower, len(replies), latest.Src)},
			advice: "After a rejection, the leader must lower the follower's next index and send " +
				"the entries from there, until the logs match.",
			atAnySpeed: true,
		}
	}
	return explanation{}
}

// writeNotServed finds the step at which all writes have stopped.
func writeNotServed(i impasse) explanation {
	isSuccess := func(m *message) bool { return m.Type == "write_ok" }
	led := i.all.of(raftmsg.AppendEntries)
	if len(led) == 0 || slices.ContainsFunc(i.t.all, isSuccess) {
		return explanation{}
	}
	leader := last(led).Src
	led = led.from(leader).inTerm(last(led).raft.Term)
	write := find(between(i.t.to[leader], led[0].Sent, i.to-time.Second), func(m *message) bool {
		return m.Type == "write" && m.delivered()
	})
	if write == nil {
		return explanation{}
	}
	later := led.sent(write.Sent, i.to)
	carriers := later.withEntries()
	acknowledged := raftMessages(where(carriers, func(m *raftMessage) bool {
		return m.reply != nil && m.reply.delivered() && m.reply.field("success").Bool()
	}))
	e := explanation{evidence: lines(write, write.reply), atAnySpeed: true}
	isAcknowledged := write.reply == nil && i.t.isMajority(acknowledged.receivers())
	switch {
	case isAcknowledged && !i.readsOn(acknowledged, later):
		e.evidence = append(e.evidence,
			"a majority acknowledged an entry of "+leader+", but it never acted on those replies")
		e.advice = "The leader may have stopped reading its input. A handler must not wait for " +
			"the commit, or hold a lock meanwhile: remember the client, return, and reply when " +
			"the entry is applied."
	case len(later) < repeated:
	case len(carriers) == 0:
		e.evidence = append(e.evidence, leader+" was the leader, and sent no entry afterward")
		e.advice = "The leader must append each request to its log and send the entry to the " +
			"followers, as 'maelraft help raft-replication' shows."
	case !isAcknowledged, len(i.stalls) > 0: // a node with unread input may lack the replies
	case last(later).raft.LeaderCommit.N <= acknowledged[0].raft.PrevLogIndex.N:
		e.evidence = append(e.evidence,
			"a majority acknowledged an entry of "+leader+
				", but its leader_commit never reached it")
		e.advice = "The leader must advance its commit index when a majority, with itself, has " +
			"an entry of its term."
	default:
		e.evidence = append(e.evidence, leader+" committed an entry, but never answered the write")
		e.advice = "Apply each committed entry, and then reply to the client that waits for it."
	}
	return e
}

// readsOn reports whether a leader has shown that it reads its input after the acknowledgments of
// an entry: it has sent a follower something new, or has answered a message. A timer alone only
// repeats the last request.
func (i impasse) readsOn(acknowledged, sent raftMessages) bool {
	return slices.ContainsFunc(acknowledged, func(old *raftMessage) bool {
		isNew := func(m *raftMessage) bool {
			isSame := m.raft.PrevLogIndex == old.raft.PrevLogIndex &&
				len(m.raft.Entries) == len(old.raft.Entries)
			return m.Dest == old.Dest && !isSame
		}
		return slices.ContainsFunc(sent.sent(old.reply.End, i.to), isNew) ||
			slices.ContainsFunc(between(i.t.from[old.Src], old.reply.End, i.to), (*message).isReply)
	})
}
