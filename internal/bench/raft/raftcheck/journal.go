package raftcheck

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/raft/raftmsg"
)

// message is a line of the journal that matters to the check. Its Kind is 0 if it is between a
// node and a client.
type message struct {
	raftmsg.Message
	id          int
	time        time.Duration // of sending
	isForwarded bool          // the second hop of a relay
	operation   string        // of a client's request; see operationOf
	value       int64         // that a client's write has, if it is a positive integer
	offset      int64         // by how much the node's number exceeded the one in counted
	answers     *message      // the AppendEntries that a reply probably answers

	extras map[string]string // of a RequestVote; see raftmsg.Names.Extras

	// These are set when the replay sends the message.
	sentAt  int
	request *request // the one that a reply answers, if that is certain
	since   int      // the message reflects its sender's state at this moment or a later one
}

func (m *message) hasPrev() bool {
	return m.Kind == raftmsg.AppendEntries && m.PrevLogIndex.Known && m.PrevLogTerm.Known
}

func (m *message) hasLast() bool { return m.LastLogIndex.Known && m.LastLogTerm.Known }

func (m *message) prev() position { return position{m.PrevLogIndex.N, m.PrevLogTerm.N} }

func (m *message) last() position { return position{m.LastLogIndex.N, m.LastLogTerm.N} }

// entry returns the position of an entry of an AppendEntries. Entry -1 is the previous one.
func (m *message) entry(i int) position {
	if i < 0 {
		return m.prev()
	}
	return position{m.PrevLogIndex.N + 1 + int64(i), m.Entries[i].Term.N}
}

// end returns the last entry that an AppendEntries covers.
func (m *message) end() position { return m.entry(len(m.Entries) - 1) }

// event is the sending or a delivery of a message.
type event struct {
	message    *message
	time       time.Duration
	isDelivery bool
}

// journal is the content of messages.jsonl.
type journal struct {
	nodes  []string
	events []event
	byID   map[int]*message // a message that the network duplicated has several lines
	end    time.Duration    // the latest time in any line

	reader     raftmsg.Reader
	foreign    []*message            // the Raft messages of other nodes than Maelraft's, in order
	unreadable []*raftmsg.Unreadable // one for each way in which a message was
	draft      raftmsg.Draft

	suspicion Suspicion
	oddest    raftmsg.Purpose // of the entry or message in suspicion

	note    string // what is missing
	hasGaps bool
	// These report words in messages between nodes that have no meaning to raftmsg.
	mentionsCommits, mentionsSnapshots bool
}

const (
	noteGaps = "messages are missing from messages.jsonl, because the disk did not keep up " +
		"or the file is damaged"
	// unsafeTail is how much of a journal that ends early is ignored. A delivery is recorded after
	// the write to the node, so the last lines may have the effects of deliveries that are missing.
	unsafeTail = time.Second
)

func readJournal(r io.Reader, cluster Cluster) (*journal, error) {
	j := &journal{nodes: cluster.Nodes, byID: map[int]*message{}}
	j.reader.Names = cluster.Names
	summary, err := readInOrder(r, j.add)
	for _, u := range j.unreadable {
		u.Draft = j.draft.Text(cluster.Names)
	}
	if j.hasGaps = summary.HasGaps(); j.hasGaps {
		j.note = noteGaps
	}
	if summary.EndsEarly() {
		j.endAt(j.end-unsafeTail, "messages.jsonl ends early (see --messages-limit)")
	}
	if wipe := cluster.Wipe; wipe != nil && *wipe < j.end {
		j.endAt(*wipe, "a wipe followed, and Raft's rules presume stable storage")
	}
	// A message has a higher id than any that caused it, which orders events with equal times.
	slices.SortStableFunc(j.events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.time, b.time), a.message.id-b.message.id)
	})
	for _, e := range j.events {
		if m := e.message; !e.isDelivery && m.Kind != 0 && !m.Native {
			j.foreign = append(j.foreign, m)
		}
	}
	return j, err
}

// endAt drops the events after a time.
func (j *journal) endAt(end time.Duration, why string) {
	j.end = end
	j.events = slices.DeleteFunc(j.events, func(e event) bool { return e.time > end })
	j.note = fmt.Sprintf("only the first %.1f s were checked, because %s",
		max(end, 0).Seconds(), why)
}

// window is how many lines readInOrder can move a line forward at least.
const window = 256

// readInOrder reads a journal with neighboring lines in the order of sending. A line is written
// after the delivery, so a quick reply can precede its request.
func readInOrder(r io.Reader, add func(network.JournalRecord)) (network.JournalSummary, error) {
	var lines []*network.JournalRecord
	flush := func(n int) {
		slices.SortStableFunc(lines, func(a, b *network.JournalRecord) int { return a.ID - b.ID })
		for _, l := range lines[:n] {
			add(*l)
		}
		lines = slices.Delete(lines, 0, n)
	}
	summary, err := network.ReadJournal(r, func(l network.JournalRecord) {
		if lines = append(lines, &l); len(lines) == 2*window {
			flush(window)
		}
	})
	flush(len(lines))
	return summary, err
}

func (j *journal) add(l network.JournalRecord) {
	received := l.Fate == network.FateReceived
	j.end = max(j.end, l.Sent)
	if received {
		j.end = max(j.end, l.End)
	}
	m := j.byID[l.ID]
	if m == nil {
		if m = j.decode(l); m == nil {
			return
		}
		m.id, m.time, j.byID[l.ID] = l.ID, l.Sent, m
		j.events = append(j.events, event{m, l.Sent, false})
	}
	if received && m.Kind != 0 && m.To == l.Dest {
		j.events = append(j.events, event{m, max(l.End, m.time), true})
	}
}

// decode returns the message of a line, or nil if it does not matter to the check.
func (j *journal) decode(l network.JournalRecord) *message {
	src, dest := strings.Clone(l.Src), strings.Clone(l.Dest)
	if !j.isNode(src) || !j.isNode(dest) {
		return decodeClientMessage(src, dest, gjson.Parse(l.Body))
	}
	decoded, ok := j.reader.Read(src, dest, []byte(l.Body))
	m := &message{Message: decoded, isForwarded: decoded.From != src}
	if !m.Native && !m.isComplete() {
		j.explain(src, dest, l.Body)
	}
	if !decoded.Native && decoded.Kind != raftmsg.AppendEntries {
		j.mentionsCommits = j.mentionsCommits || j.reader.MentionsCommit(l.Body)
	}
	if !j.mentionsSnapshots && j.reader.MayHideSnapshot(decoded.Kind, l.Body) {
		j.mentionsSnapshots = !j.reader.IsUnrelated([]byte(l.Body))
	}
	j.suspectEntries(&decoded)
	j.readExtras(m, l.Body)
	if !ok || !j.isNode(decoded.From) || !j.isNode(decoded.To) || decoded.From == decoded.To {
		return nil
	}
	return m
}

// readExtras sets the extras of a RequestVote.
func (j *journal) readExtras(m *message, body string) {
	if m.Kind == raftmsg.RequestVote {
		m.extras = j.reader.Names.Extras(body, j.nodes)
	}
}

// isComplete reports whether m is a Raft message with all the fields of its kind.
func (m *message) isComplete() bool {
	hasEntries := m.EntriesJSON != "" && !m.LacksEntryTerms()
	isCompleteAppend := m.hasPrev() && m.LeaderCommit.Known && hasEntries
	return m.HasResult || m.hasLast() || isCompleteAppend
}

// explain records what a message lacks, unless an earlier message lacked the same.
func (j *journal) explain(src, dest, body string) {
	u := j.reader.Explain(src, dest, []byte(body))
	if u == nil {
		return
	}
	j.draft.Add(u, j.reader.Names)
	if u.Purpose == raftmsg.ForMembers {
		j.suspect(u.Purpose, "message", body)
	}
	if !slices.ContainsFunc(j.unreadable, func(old *raftmsg.Unreadable) bool {
		return old.Closest == u.Closest && old.Partial == u.Partial &&
			slices.Equal(old.Missing, u.Missing)
	}) {
		j.unreadable = append(j.unreadable, u)
	}
}

func (j *journal) isNode(name string) bool { return slices.Contains(j.nodes, name) }
