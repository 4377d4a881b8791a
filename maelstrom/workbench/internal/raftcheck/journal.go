package raftcheck

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/maelstrom/workbench/internal/raftmsg"
	"maelraft/maelstrom/workbench/network"
)

// message is a line of the journal that matters to the check. Its Kind is 0 if it is between a
// node and a client.
type message struct {
	raftmsg.Message
	id          int
	time        time.Duration // of sending
	isForwarded bool          // the second hop of a relay
	operation   string        // of a client's request; see operationOf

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

func readJournal(r io.Reader, nodes []string) (*journal, error) {
	j := &journal{nodes: nodes, byID: map[int]*message{}}
	summary, err := network.ReadJournal(r, j.add)
	if j.hasGaps = summary.HasGaps(); j.hasGaps {
		j.note = noteGaps
	}
	if summary.EndsEarly() {
		end := j.end - unsafeTail
		j.events = slices.DeleteFunc(j.events, func(e event) bool { return e.time > end })
		j.note = fmt.Sprintf("only the first %.1f s were checked, because messages.jsonl "+
			"ends early (see --messages-limit)", max(end, 0).Seconds())
	}
	// A message has a higher id than any that caused it, which orders events with equal times.
	slices.SortStableFunc(j.events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.time, b.time), a.message.id-b.message.id)
	})
	return j, err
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
	decoded, ok := raftmsg.Decode(src, dest, []byte(l.Body))
	if !decoded.Native && decoded.Kind != raftmsg.AppendEntries {
		text := strings.ToLower(l.Body)
		j.mentionsCommits = j.mentionsCommits || strings.Contains(text, "commit")
		j.mentionsSnapshots = j.mentionsSnapshots || !ok && strings.Contains(text, "snap")
	}
	if !ok || !j.isNode(decoded.From) || !j.isNode(decoded.To) || decoded.From == decoded.To {
		return nil
	}
	return &message{Message: decoded, isForwarded: decoded.From != src}
}

func (j *journal) isNode(name string) bool { return slices.Contains(j.nodes, name) }
