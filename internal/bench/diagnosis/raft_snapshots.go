package diagnosis

import (
	"slices"

	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/raftmsg"
)

// A snapshot changes the log and the stored state, and no message shows how. So a mistake there can
// look like one in the code of Figure 2, and the advice must name both.

const (
	causeStateDropped = "storing a snapshot keeps the stored term and vote."
	causeTailDropped  = "a snapshot keeps the entries that follow it, in memory and on the disk."
)

// snapshotCauses has the other thing to check in each circumstance that a snapshot can bring about.
var snapshotCauses = map[raftcheck.Circumstance]string{
	raftcheck.TermLost:          causeStateDropped,
	raftcheck.VoteLost:          causeStateDropped,
	raftcheck.LogLost:           causeTailDropped,
	raftcheck.RepairedLogLost:   causeTailDropped,
	raftcheck.CutByShortRequest: causeTailDropped,
	raftcheck.TailKept: "a snapshot that conflicts with the log discards all of it, and that a " +
		"compacted log is cut at the right position.",
	raftcheck.OlderLogElected: "a log that compaction has emptied ends with the snapshot's term.",
}

// snapshotAdvice returns a further sentence, with a space before it, if a snapshot may be the cause
// of a finding in virtual time.
func (r *run) snapshotAdvice(how raftcheck.Circumstance) string {
	cause := snapshotCauses[how]
	if cause == "" || r.virtual == nil ||
		!slices.ContainsFunc(r.traffic().ofRaft(), suggestsCompaction) {
		return ""
	}
	return " If your code does that and takes snapshots, check that " + cause
}

// suggestsCompaction reports whether a message is a snapshot, or shows a longer log than shrinking
// usually leaves. A node need not send the snapshot that it takes.
func suggestsCompaction(m *raftMessage) bool {
	const shortLog = 4
	return m.raft.Kind == raftmsg.InstallSnapshot ||
		m.raft.PrevLogIndex.N+int64(len(m.raft.Entries)) > shortLog
}
