package scenario

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
)

// unreadableLimit is how long the scripts wait for a readable message of a kind after an unreadable
// one, which may be an extension of the node's own. It exceeds the tutorial's election timeout.
const unreadableLimit = 5 * time.Second

// neededKinds are the messages without which no script works. 0 stands for messages that resemble
// none of Raft's, of which any may be one of the others.
var neededKinds = []raftmsg.Kind{
	raftmsg.RequestVote, raftmsg.VoteReply, raftmsg.AppendEntries, raftmsg.AppendReply, 0,
}

// reader reads the messages between nodes, and finds out whether it understands those that the
// scripts need. It is not safe for concurrent use.
type reader struct {
	raftmsg.Reader
	needsEntries bool // the scripts follow the log
	understood   map[raftmsg.Kind]bool
	unread       map[raftmsg.Kind]unreadMessage // of the kinds that are not understood
	draft        raftmsg.Draft
}

// unreadMessage is the first message of a kind that could not be read.
type unreadMessage struct {
	*raftmsg.Unreadable
	at time.Duration
}

func newReader(names raftmsg.Names, needsEntries bool) *reader {
	return &reader{
		Names: names, needsEntries: needsEntries,
		understood: map[raftmsg.Kind]bool{}, unread: map[raftmsg.Kind]unreadMessage{},
	}
}

// read returns a packet's message. If it is not one of Raft's, only From and To are set.
func (r *reader) read(p *network.Packet, now time.Duration) raftmsg.Message {
	m, isRaft := r.Read(p.Src, p.Dest, p.Body)
	if isRaft {
		delete(r.unread, 0) // as long as the nodes hold elections, other messages may be extras
	} else {
		m = raftmsg.Message{From: p.Src, To: p.Dest}
	}
	if isRaft && r.understood[m.Kind] {
		return m
	}
	u := r.Explain(p.Src, p.Dest, p.Body)
	if u == nil || r.suffices(u) {
		r.understand(m)
		return m
	}
	r.draft.Add(u, r.Names)
	if r.unread[u.Closest].Unreadable == nil && !r.understood[u.Closest] {
		r.unread[u.Closest] = unreadMessage{u, now}
	}
	return m
}

// suffices reports whether the scripts can do without the fields that a message lacks.
func (r *reader) suffices(u *raftmsg.Unreadable) bool {
	switch {
	case !u.Partial:
		return false
	case u.Closest == raftmsg.AppendEntries && r.needsEntries:
		return !slices.Contains(u.Missing, "prev_log_index") &&
			!slices.Contains(u.Missing, "entries")
	}
	return u.Closest != raftmsg.VoteReply && u.Closest != raftmsg.AppendReply
}

// understand records a message that has what the scripts need.
func (r *reader) understand(m raftmsg.Message) {
	if m.Kind == raftmsg.AppendEntries {
		r.understood[0] = true // other messages are now expected, such as proxied requests
		if r.needsEntries && len(m.Entries) == 0 {
			return // a heartbeat does not show that entries can be read
		}
	}
	r.understood[m.Kind] = true
	delete(r.unread, m.Kind)
}

// unreadable describes a needed kind of message that has been unreadable for at least the given
// time, or returns "".
func (t *traffic) unreadable(atLeast time.Duration) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, kind := range neededKinds {
		if d, ok := t.reader.unread[kind]; ok && t.now()-d.at >= atLeast {
			d.Draft = t.reader.draft.Text(t.reader.Names)
			return "the bench cannot read the nodes' messages: " + d.String()
		}
	}
	return ""
}
