package search

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// Events counts what has happened in clusters. Only what the messages show counts, so the nodes may
// have done more.
type Events struct {
	// Elections counts the terms that had a leader.
	Elections int `json:"elections"`
	// Commits counts the entries that a leader has announced as committed.
	Commits int `json:"commits"`
	// Truncations counts the accepted requests that conflicted with an entry of the follower.
	Truncations int `json:"truncations"`
	Restarts    int `json:"restarts"`
	// Snapshots counts the snapshots whose last entry a follower has acknowledged without having
	// received it in any other way.
	Snapshots int `json:"installed_snapshots"`
	// Restores counts the restarts after which a node still had the last entry of a snapshot that it
	// had installed, without having received that again.
	Restores int `json:"restored_snapshots"`

	// SentSnapshots reports that a leader has sent a snapshot, whatever became of it.
	SentSnapshots bool `json:"-"`
}

// List returns the counts as a list in a sentence.
func (e Events) List() string {
	return fmt.Sprintf("%s, %s, %s, %s and %s",
		printable.Count(e.Elections, "election", "elections"),
		printable.Count(e.Commits, "commit", "commits"),
		printable.Count(e.Truncations, "truncation", "truncations"),
		printable.Count(e.Restarts, "restart", "restarts"),
		printable.Count(e.Snapshots, "installed snapshot", "installed snapshots"))
}

func (e *Events) add(more Events) {
	e.Elections += more.Elections
	e.Commits += more.Commits
	e.Truncations += more.Truncations
	e.Restarts += more.Restarts
	e.Snapshots += more.Snapshots
	e.Restores += more.Restores
	e.SentSnapshots = e.SentSnapshots || more.SentSnapshots
}

// countEvents counts the events of one cluster.
func countEvents(actions []virtual.Action, messages []*virtual.Message) Events {
	e := Events{Commits: countCommits(messages)}
	sent := make([][]*raftmsg.Message, len(actions)+1) // by position
	delivered := make([]*raftmsg.Message, len(actions)+1)
	led := map[int64]bool{} // by term
	for _, m := range messages {
		sent[m.SentAt] = append(sent[m.SentAt], &m.Raft)
		if !m.Raft.Kind.IsFromLeader() {
			continue
		}
		led[m.Raft.Term] = true
		e.SentSnapshots = e.SentSnapshots || m.Raft.Kind == raftmsg.InstallSnapshot
		for _, at := range m.DeliveredAt {
			delivered[at] = &m.Raft
		}
	}
	e.Elections = len(led)
	logs := map[string]*shownLog{}
	for i, a := range actions {
		if logs[a.Node] == nil {
			logs[a.Node] = &shownLog{terms: map[int64]int64{}, received: map[logEntry]bool{}}
		}
		l := logs[a.Node]
		if a.Do == virtual.Restart {
			e.Restarts++
			l.isRestoring = l.installed > 0
		}
		if l.confirmsRestore(delivered[i+1], sent[i+1]) {
			e.Restores++
		}
		l.turn(delivered[i+1], sent[i+1], &e)
	}
	return e
}

// countCommits returns how far the commit index has moved. Logs begin at -1, 0 or 1.
func countCommits(messages []*virtual.Message) int {
	var lowestPrev, lowest, highest int64 = math.MaxInt64, math.MaxInt64, math.MinInt64
	for _, m := range messages {
		if r := &m.Raft; r.Kind == raftmsg.AppendEntries && r.LeaderCommit.Known {
			lowestPrev = min(lowestPrev, r.PrevLogIndex.N)
			lowest, highest = min(lowest, r.LeaderCommit.N), max(highest, r.LeaderCommit.N)
		}
	}
	if start := max(lowest, lowestPrev); highest > start {
		return int(highest - start)
	}
	return 0
}

type logEntry struct{ index, term int64 }

// entriesOf returns the entries of an AppendEntries, or the last one of a snapshot, as far as the
// message shows their indices and terms.
func entriesOf(m *raftmsg.Message) (all []logEntry) {
	if m.Kind == raftmsg.InstallSnapshot && m.LastLogIndex.Known {
		return []logEntry{{m.LastLogIndex.N, m.LastLogTerm.N}}
	}
	for i, e := range m.Entries {
		if m.PrevLogIndex.Known && e.Term.Known {
			all = append(all, logEntry{m.PrevLogIndex.N + 1 + int64(i), e.Term.N})
		}
	}
	return all
}

// shownLog is what the messages show of one node's log.
type shownLog struct {
	terms     map[int64]int64   // by index, of the entries that it has sent or accepted
	received  map[logEntry]bool // the entries that it may have without a leader's snapshot
	offered   logEntry          // the end of the newest snapshot that it has received
	installed int64             // the end of the last snapshot that it has installed
	// isRestoring reports that the node has restarted after that, and has since neither shown that
	// it has the snapshot nor had a chance to get those entries again.
	isRestoring bool
}

// confirmsRestore reports whether a turn shows that a restarted node has its snapshot: it accepts
// or sends an AppendEntries that follows it.
func (l *shownLog) confirmsRestore(request *raftmsg.Message, sent []*raftmsg.Message) bool {
	follows := func(m *raftmsg.Message) bool {
		return m.Kind == raftmsg.AppendEntries && m.PrevLogIndex.N >= l.installed
	}
	isShown := slices.ContainsFunc(sent, follows)
	if request != nil {
		reply := replyTo(request, sent)
		isAccepted := follows(request) && reply != nil && reply.Success
		isShown = isShown || isAccepted
		mayRefill := request.Kind == raftmsg.InstallSnapshot || len(request.Entries) > 0
		l.isRestoring = l.isRestoring && (follows(request) || !mayRefill)
	}
	isConfirmed := l.isRestoring && isShown
	l.isRestoring = l.isRestoring && !isShown
	return isConfirmed
}

// turn counts the events of one turn, in which the node got a leader's request, unless that is nil.
func (l *shownLog) turn(request *raftmsg.Message, sent []*raftmsg.Message, e *Events) {
	for _, m := range sent {
		for _, entry := range entriesOf(m) {
			l.terms[entry.index], l.received[entry] = entry.term, true
		}
	}
	if request == nil {
		return
	}
	reply := replyTo(request, sent)
	if reply != nil && !reply.Success {
		return
	}
	entries := entriesOf(request)
	l.receive(request.Kind, entries)
	if reply == nil {
		return
	}
	acknowledged := reply.MatchIndex.N
	if request.Kind == raftmsg.AppendEntries {
		acknowledged = request.PrevLogIndex.N
	}
	if l.confirmsSnapshot(acknowledged) {
		e.Snapshots++
	}
	if request.Kind == raftmsg.AppendEntries && l.accept(entries) {
		e.Truncations++
	}
}

// replyTo returns the message that accepts or rejects a leader's request, or nil.
func replyTo(request *raftmsg.Message, sent []*raftmsg.Message) *raftmsg.Message {
	for _, m := range sent {
		if m.Kind.IsFromFollower() && m.To == request.From && m.HasResult {
			return m
		}
	}
	return nil
}

// receive records the entries of a request that the node has not rejected.
func (l *shownLog) receive(kind raftmsg.Kind, entries []logEntry) {
	for _, entry := range entries {
		switch {
		case kind == raftmsg.AppendEntries:
			l.received[entry] = true
		case entry.index > l.offered.index:
			l.offered = entry
		}
	}
}

// confirmsSnapshot reports whether only a new snapshot explains that the node has an index.
func (l *shownLog) confirmsSnapshot(index int64) bool {
	if l.offered.index <= l.installed || index < l.offered.index || l.received[l.offered] {
		return false
	}
	l.installed = l.offered.index
	clear(l.terms)
	return true
}

// accept stores entries, and reports whether they have replaced any.
func (l *shownLog) accept(entries []logEntry) (truncated bool) {
	for _, entry := range entries {
		if term, held := l.terms[entry.index]; held && term != entry.term {
			maps.DeleteFunc(l.terms, func(index, _ int64) bool { return index > entry.index })
			truncated = true
		}
		l.terms[entry.index] = entry.term
	}
	return truncated
}
