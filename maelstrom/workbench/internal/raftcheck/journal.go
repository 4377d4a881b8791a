package raftcheck

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/maelstrom/workbench/internal/raftmsg"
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
	noteGaps = "messages are missing from messages.jsonl, because the disk did not keep up"
	// unsafeTail is how much of a journal that ends early is ignored. A delivery is recorded after
	// the write to the node, so the last lines may have the effects of deliveries that are missing.
	unsafeTail = time.Second
)

func readJournal(r io.Reader, nodes []string) (*journal, error) {
	j := &journal{nodes: nodes, byID: map[int]*message{}}
	lines := bufio.NewScanner(r)
	lines.Buffer(make([]byte, 64<<10), math.MaxInt)
	summary := ""
	for lines.Scan() {
		if bytes.HasPrefix(lines.Bytes(), []byte(`{"note":`)) {
			summary = lines.Text()
		} else {
			j.add(lines.Text())
		}
	}
	if j.hasGaps = strings.Contains(summary, "missing in between"); j.hasGaps {
		j.note = noteGaps
	}
	if summary == "" || strings.Contains(summary, "from there on are missing") {
		end := j.end - unsafeTail
		j.events = slices.DeleteFunc(j.events, func(e event) bool { return e.time > end })
		j.note = fmt.Sprintf("only the first %.1f s were checked, because messages.jsonl "+
			"ends early (see --messages-limit)", max(end, 0).Seconds())
	}
	// A message has a higher id than any that caused it, which orders events with equal times.
	slices.SortStableFunc(j.events, func(a, b event) int {
		return cmp.Or(cmp.Compare(a.time, b.time), a.message.id-b.message.id)
	})
	return j, lines.Err()
}

// line has the members of a line of the journal.
type line struct{ id, src, dest, sent, received, body gjson.Result }

func splitLine(text string) (l line) {
	gjson.Parse(text).ForEach(func(name, value gjson.Result) bool {
		switch name.Str {
		case "id":
			l.id = value
		case "src":
			l.src = value
		case "dest":
			l.dest = value
		case "sent_ns":
			l.sent = value
		case "received_ns":
			l.received = value
		case "body":
			l.body = value
		}
		return true
	})
	return l
}

func (j *journal) add(text string) {
	l := splitLine(text)
	id := int(l.id.Int())
	sent, received := time.Duration(l.sent.Int()), time.Duration(l.received.Int())
	j.end = max(j.end, sent, received)
	m := j.byID[id]
	if m == nil {
		if m = j.decode(l); m == nil {
			return
		}
		m.id, m.time, j.byID[id] = id, sent, m
		j.events = append(j.events, event{m, sent, false})
	}
	if l.received.Exists() && m.Kind != 0 && m.To == l.dest.Str {
		j.events = append(j.events, event{m, max(received, m.time), true})
	}
}

// decode returns the message of a line, or nil if it does not matter to the check.
func (j *journal) decode(l line) *message {
	src, dest := strings.Clone(l.src.Str), strings.Clone(l.dest.Str)
	if !j.isNode(src) || !j.isNode(dest) {
		return decodeClientMessage(src, dest, l.body)
	}
	decoded, ok := raftmsg.Decode(src, dest, []byte(l.body.Raw))
	if !decoded.Native && decoded.Kind != raftmsg.AppendEntries {
		text := strings.ToLower(l.body.Raw)
		j.mentionsCommits = j.mentionsCommits || strings.Contains(text, "commit")
		j.mentionsSnapshots = j.mentionsSnapshots || !ok && strings.Contains(text, "snap")
	}
	if !ok || !j.isNode(decoded.From) || !j.isNode(decoded.To) || decoded.From == decoded.To {
		return nil
	}
	return &message{Message: decoded, isForwarded: decoded.From != src}
}

func (j *journal) isNode(name string) bool { return slices.Contains(j.nodes, name) }
