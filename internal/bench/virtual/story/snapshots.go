package story

import (
	"fmt"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// No message announces a compaction or an installation. A story tells them where a snapshot and
// its reply show them.

// snapshot names what an InstallSnapshot carries.
func snapshot(m raftmsg.Message) string {
	switch {
	case !m.LastLogIndex.Known:
		return "snapshot"
	case !m.LastLogTerm.Known:
		return fmt.Sprintf("snapshot up to entry %d", m.LastLogIndex.N)
	}
	return fmt.Sprintf("snapshot up to entry %d of term %d", m.LastLogIndex.N, m.LastLogTerm.N)
}

// compaction says that a node has compacted its log, when it first sends a snapshot of its own.
func (n *narrator) compaction(t Turn) (all []string) {
	for _, m := range t.Out {
		end := m.Raft.LastLogIndex.N
		if m.Raft.Kind == raftmsg.InstallSnapshot && end > n.snapshotEnds[t.Node] {
			all, n.snapshotEnds[t.Node] = []string{"has compacted its log"}, end
		}
	}
	return all
}

// answersSnapshot reports whether a message is the reply to a snapshot that arrived in this turn.
func (t Turn) answersSnapshot(m *virtual.Message) bool {
	isReply := m.Raft.Kind.IsFromFollower()
	return isReply && t.In != nil && t.In.Raft.Kind == raftmsg.InstallSnapshot && m.Dest == t.In.Src
}

// snapshotAnswer says what a reply shows of the snapshot that a node has received.
func (n *narrator) snapshotAnswer(request, reply *virtual.Message) string {
	r, end := reply.Raft, request.Raft.LastLogIndex.N
	hasFailed := r.HasResult && !r.Success
	isRejection := hasFailed || gjson.GetBytes(reply.Body, "success").Type == gjson.False
	switch {
	case isRejection || r.Term > request.Raft.Term:
		return "rejects it"
	case request.IsChunk() && r.MatchIndex.N < end:
		return "acknowledges the chunk"
	case end <= max(n.logEnds[reply.Src], n.snapshotEnds[reply.Src]):
		return "acknowledges it" // the node need not install what it may have already
	}
	n.snapshotEnds[reply.Src] = end
	return either(request.IsChunk(), "reports the snapshot", "reports it") + " as installed"
}

// rememberLog records the entries that a node has sent or acknowledged in a turn.
func (n *narrator) rememberLog(t Turn) {
	for _, m := range t.Out {
		if m.Raft.Kind == raftmsg.AppendReply && m.Raft.Success && t.In != nil {
			m = t.In
		}
		if r := m.Raft; r.Kind == raftmsg.AppendEntries {
			n.logEnds[t.Node] = max(n.logEnds[t.Node], r.PrevLogIndex.N+int64(len(r.Entries)))
		}
	}
}
