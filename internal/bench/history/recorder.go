package history

import (
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/base/jsonl"
)

// Invocation is the Type of an event that starts an operation. The Type of a completion is its
// Outcome.
const Invocation = "invoke"

// Event is one line of a history file: an invocation, a completion or a note.
type Event struct {
	Index   int             `json:"index"`
	Time    time.Duration   `json:"time"`
	Process Process         `json:"process"`
	Node    string          `json:"node,omitempty"`
	Phase   Phase           `json:"phase,omitempty"`
	Type    string          `json:"type"`
	F       string          `json:"f"`
	Value   json.RawMessage `json:"value"`
	Code    Code            `json:"error,omitempty"`
	Text    string          `json:"text,omitempty"`
	Rule    string          `json:"broken_rule,omitempty"`
	// Client and MsgID identify the first request of the operation.
	Client string `json:"client,omitempty"`
	MsgID  int    `json:"msg_id,omitempty"`
	// NullReply is that of the operation.
	NullReply *NullReply `json:"null_reply,omitempty"`
}

// Process identifies the logical client to which an event belongs.
type Process int

// Nemesis is the process that injects faults. As in Jepsen, files write it as "nemesis".
const Nemesis Process = -1

// MarshalJSON writes a number or a name.
func (p Process) MarshalJSON() ([]byte, error) { return p.appendJSON(nil), nil }

func (p Process) appendJSON(b []byte) []byte {
	if p == Nemesis {
		return append(b, `"nemesis"`...)
	}
	return strconv.AppendInt(b, int64(p), 10)
}

// UnmarshalJSON decodes any string as Nemesis.
func (p *Process) UnmarshalJSON(text []byte) error {
	if text[0] == '"' {
		*p = Nemesis
		return nil
	}
	return json.Unmarshal(text, (*int)(p))
}

// Recorder records the events of a running test. It is safe for concurrent use.
type Recorder struct {
	sinks []func(Event)
	// start is nil before Begin. It is not under mu, because the network reads the clock under its
	// own lock, which the changes that Note runs take under mu.
	start atomic.Pointer[time.Time]

	mu     sync.Mutex
	events int
	ended  int
	served int
	write  *Op   // the latest that was acknowledged
	bytes  int64 // of all values
	ops    []*Op
	notes  []Note
}

// NewRecorder returns a Recorder that passes every event, in order, to each sink, such as a file or
// a live view. A sink must not block, because that blocks the whole test.
func NewRecorder(sinks ...func(Event)) *Recorder { return &Recorder{sinks: sinks} }

// Begin starts the clock of the history. Earlier events have the time 0.
func (r *Recorder) Begin() {
	now := time.Now()
	r.start.Store(&now)
}

// Begun returns the time at which Begin was called, or the zero time.
func (r *Recorder) Begun() time.Time {
	if start := r.start.Load(); start != nil {
		return *start
	}
	return time.Time{}
}

// Now returns the time since Begin.
func (r *Recorder) Now() time.Duration {
	start := r.start.Load()
	if start == nil {
		return 0
	}
	return time.Since(*start)
}

// Since converts t to the time since Begin.
func (r *Recorder) Since(t time.Time) time.Duration { return t.Sub(r.Begun()) }

// Invoke records the invocation of an operation. Call it just before sending the request.
func (r *Recorder) Invoke(op *Op) {
	e := newEvent(op, Invocation)
	e.Client, e.MsgID = op.Client, op.MsgID
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ops = append(r.ops, op)
	op.Invoked = r.add(e)
}

// Return records the completion of an operation. The caller must not modify op afterward.
func (r *Recorder) Return(op *Op) {
	e := newEvent(op, string(op.Outcome))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended++
	if op.Served() {
		r.served++
	}
	if op.IsAcknowledgedWrite() {
		r.write = op
	}
	op.Returned = r.add(e)
}

// Note records an event such as a fault. If change is not nil, Note calls it under the Recorder's
// lock, so that the change is ordered with all other events exactly as the note is.
func (r *Recorder) Note(f string, value any, change func()) Moment {
	text := marshal(value)
	r.mu.Lock()
	defer r.mu.Unlock()
	if change != nil {
		change()
	}
	at := r.add(Event{Process: Nemesis, Type: string(Info), F: f, Value: text})
	r.notes = append(r.notes, Note{at, f, text})
	return at
}

// History returns what has been recorded so far, operations in order of invocation.
func (r *Recorder) History(h Header) *History {
	r.mu.Lock()
	defer r.mu.Unlock()
	recorded := &History{Header: h, Ops: slices.Clone(r.ops), Notes: slices.Clone(r.notes)}
	recorded.splitFinalWrites()
	return recorded
}

// Counts returns how many operations have been invoked and how many have completed.
func (r *Recorder) Counts() (invoked, ended int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.ops), r.ended
}

// Served returns the number of operations that the nodes have served.
func (r *Recorder) Served() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.served
}

// HasWrittenSince reports whether the latest acknowledged write was invoked at or after a time.
func (r *Recorder) HasWrittenSince(at time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.write != nil && r.write.Invoked.Time >= at
}

// Bytes returns the total size of all recorded values, encoded as JSON.
func (r *Recorder) Bytes() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.bytes
}

// add assigns an index and a time to an event and passes it to the sinks. The caller holds mu, so
// indexes and times have the same order.
func (r *Recorder) add(e Event) Moment {
	at := Moment{r.events, r.Now()}
	r.events++
	r.bytes += int64(len(e.Value))
	e.Index, e.Time = at.Index, at.Time
	for _, sink := range r.sinks {
		sink(e)
	}
	return at
}

func newEvent(op *Op, kind string) Event {
	entry := op.Operation.Entry()
	return Event{
		Process: Process(op.Process), Node: op.Node, Phase: op.Phase,
		Type: kind, F: entry.F, Value: marshal(entry.Value), Code: op.Code, Text: op.Text,
		Rule: op.Rule, NullReply: op.NullReply,
	}
}

// marshal returns JSON that people can read too.
func marshal(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic("a workload's value cannot be written as JSON: " + err.Error())
	}
	return jsonl.Unescape(text)
}
