package network

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/size"
	"maelraft/internal/bench/cluster/protocol"
)

const (
	// journalBacklog limits the bytes of messages that wait to be written. Messages that arrive
	// while the backlog is full are counted and omitted.
	journalBacklog = 16 << 20
	// journalEntryCost approximates the memory of an entry apart from its body, in bytes.
	journalEntryCost = 128
	// JournalBuffer is how many bytes are written or read at a time.
	JournalBuffer = 256 << 10
)

// fate is the outcome of a message.
type fate int

const (
	FateReceived fate = iota // delivered
	FateDropped              // dropped by a partition or a Filter
	FateLost                 // not delivered for another reason
)

// The reasons for FateLost, as lost_to has them in the journal.
const (
	LostToLoss  = "loss"  // the fault of that name
	LostToKill  = "kill"  // the receiver was down
	LostToPause = "pause" // the receiver was paused, and its queue was full
	LostToStdin = "stdin" // the receiver had closed its stdin, or had exited
	LostToEnd   = "end"   // the message was still in flight at the end of the test
)

// journalEntry is a message whose fate is known.
type journalEntry struct {
	id       int
	message  protocol.Message
	sent, at time.Duration // on the bench's clock
	fate     fate
	lostTo   string
}

// MessagesFile is the name of the journal's file.
const MessagesFile = "messages.jsonl"

// Journal writes every message to messages.jsonl, one per line, in the order in which their
// outcomes became known. Adding a message never blocks on the disk, because a separate goroutine
// writes the queued entries. A nil Journal discards everything. Journal is safe for concurrent use.
type Journal struct {
	file  io.WriteCloser
	limit int64 // bytes of the file
	done  chan struct{}
	wake  chan struct{} // holds one token if there is work

	mu      sync.Mutex
	waiting []journalEntry
	size    int  // of waiting, in bytes
	omitted int  // messages that came while the backlog was full
	begun   bool // start is known
	closed  bool
	start   time.Duration // origin of the written times

	// These belong to the writing goroutine until done is closed.
	written int64
	lines   int
	skipped int           // messages after the limit
	full    time.Duration // when the limit was reached
	failure error
}

// OpenJournal creates a journal of at most limit MiB in dir. If limit is 0, it returns nil.
func OpenJournal(dir string, limit int) (*Journal, error) {
	if limit == 0 {
		return nil, nil
	}
	f, err := os.Create(filepath.Join(dir, MessagesFile))
	if err != nil {
		return nil, err
	}
	return newJournal(f, int64(limit)<<20), nil
}

func newJournal(file io.WriteCloser, limit int64) *Journal {
	j := &Journal{file: file, limit: limit, done: make(chan struct{}), wake: make(chan struct{}, 1)}
	go j.write()
	return j
}

// add queues a message. The caller may hold the network's lock.
func (j *Journal) add(e journalEntry) {
	if j == nil {
		return
	}
	cost := len(e.message.Body) + journalEntryCost
	j.mu.Lock()
	if j.closed || j.size+cost > journalBacklog {
		j.omitted++
	} else {
		j.size += cost
		j.waiting = append(j.waiting, e)
	}
	j.mu.Unlock()
	j.notify()
}

func (j *Journal) notify() {
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// Begin sets the origin of all times. The journal holds entries back until then, and earlier
// messages, such as init, get negative times.
func (j *Journal) Begin(start time.Duration) {
	if j == nil {
		return
	}
	j.mu.Lock()
	j.start, j.begun = start, true
	j.mu.Unlock()
	j.notify()
}

// Close writes the queued entries and a summary line that says whether messages are missing.
func (j *Journal) Close() error {
	if j == nil {
		return nil
	}
	j.mu.Lock()
	j.closed = true
	j.mu.Unlock()
	j.notify()
	<-j.done
	return j.failure
}

// write is the goroutine that formats and writes.
func (j *Journal) write() {
	defer close(j.done)
	w := bufio.NewWriterSize(j.file, JournalBuffer)
	var line []byte
	for closed := false; !closed; {
		<-j.wake
		var batch []journalEntry
		batch, closed = j.take()
		for _, e := range batch {
			line = e.appendLine(line[:0], j.start)
			j.put(w, line, e.at-j.start)
		}
	}
	last, _ := json.Marshal(j.summary()) // a string and integers always marshal
	_, err := w.Write(append(last, '\n'))
	j.failure = cmp.Or(j.failure, err, w.Flush(), j.file.Close())
}

// take removes and returns the backlog, unless the origin of times is still unknown.
func (j *Journal) take() (batch []journalEntry, closed bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.begun || j.closed {
		batch, j.waiting, j.size = j.waiting, nil, 0
	}
	return batch, j.closed
}

// put writes a line unless that would exceed the limit; from the first such
// line on nothing more is written, so that the file has no holes.
func (j *Journal) put(w io.Writer, line []byte, at time.Duration) {
	if j.skipped > 0 || j.failure != nil {
		j.skipped++
		return
	}
	if j.written+int64(len(line)) > j.limit {
		j.skipped, j.full = 1, at
		return
	}
	j.written += int64(len(line))
	j.lines++
	_, j.failure = w.Write(line)
}

// summary returns the last line: the number of messages, and why any are missing.
func (j *Journal) summary() JournalSummary {
	text := fmt.Sprintf("%d messages", j.lines)
	if j.skipped > 0 && j.failure == nil {
		text += fmt.Sprintf("; the limit of %s (--messages-limit) was reached at %.3f s: the %d messages from there on are missing",
			size.Format(j.limit), j.full.Seconds(), j.skipped)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.omitted > 0 {
		text += fmt.Sprintf("; %d messages are missing in between because the disk did not keep up", j.omitted)
	}
	return JournalSummary{Note: text, Skipped: j.skipped, Omitted: j.omitted}
}

// appendLine writes the line of a message whose times count from start.
func (e journalEntry) appendLine(line []byte, start time.Duration) []byte {
	line = append(line, `{"id":`...)
	line = strconv.AppendInt(line, int64(e.id), 10)
	line = append(line, `,"src":"`...) // as in encode, ids are plain ASCII
	line = append(line, e.message.Src...)
	line = append(line, `","dest":"`...)
	line = append(line, e.message.Dest...)
	line = append(line, `","type":`...)
	kind := e.message.Kind
	if kind == "" {
		kind = protocol.BodyType(e.message.Body)
	}
	line = jsonl.AppendString(line, kind)
	line = append(line, `,"sent_ns":`...)
	line = strconv.AppendInt(line, int64(e.sent-start), 10)
	switch e.fate {
	case FateReceived:
		line = append(line, `,"received_ns":`...)
	case FateDropped:
		line = append(line, `,"dropped_ns":`...)
	default:
		line = append(line, `,"lost_ns":`...)
	}
	line = strconv.AppendInt(line, int64(e.at-start), 10)
	if e.lostTo != "" {
		line = jsonl.AppendString(append(line, `,"lost_to":`...), e.lostTo)
	}
	if e.message.Age > 0 {
		line = fmt.Appendf(line, `,"age":%d`, e.message.Age)
	}
	line = append(line, `,"body":`...)
	line = append(line, e.message.Body...)
	return append(line, '}', '\n')
}
