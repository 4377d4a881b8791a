// Package history records, writes and reads the operations that clients performed on a cluster. It
// uses Jepsen's terms: a process invokes an operation, which completes as ok, fail or info. The
// package imports no other package of the bench, so checkers that build on it work on histories
// from any source.
package history

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"maelraft/internal/base/printable"
)

// Outcome is the way in which an operation completed.
type Outcome string

const (
	OK   Outcome = "ok"   // it took effect
	Fail Outcome = "fail" // it did not take effect and never will
	Info Outcome = "info" // it may or may not take effect
)

// Phase is the part of a test in which an operation was invoked.
type Phase string

const (
	Setup Phase = "setup" // before the load
	Load  Phase = "load"  // while faults are injected
	Final Phase = "final" // after all faults have healed
	// FinalWrite follows all final reads; see History.FinalWrites.
	FinalWrite Phase = "final-write"
)

// Operation holds the arguments of an operation and, after completion, its result. Each workload
// defines its own operation types.
type Operation interface {
	Entry() Entry
}

// Entry describes how an operation is recorded in a history.
type Entry struct {
	// F names the function, as in "read".
	F string
	// Value points to the argument. The result, if there is one, replaces it.
	Value any
	// ReadOnly marks an operation without effects. If it gets no reply, it counts as failed.
	ReadOnly bool
}

// Moment is a position in a history. Index defines the order of events. Time serves for reports and
// latencies.
type Moment struct {
	Index int
	Time  time.Duration
}

// Op is an operation from its invocation to its outcome.
type Op struct {
	Operation
	Process           int // runs one operation at a time, and none after an Info outcome
	Node              string
	Phase             Phase
	Outcome           Outcome
	Code              Code   // the error, unless the outcome is OK
	Text              string // the error text, from the node or the client
	Rule              string // of the protocol, if a reply has broken one
	Client            string // the client's name in the message log, if there is one
	MsgID             int    // of its first request
	Invoked, Returned Moment
	// Untimed is set if the file lacks times, so that only the indexes of the moments are facts.
	Untimed bool
	// NullReply is set if a reply had null for an empty list or object, whatever the outcome.
	NullReply *NullReply
}

// NullReply is a null that a client reads as empty, so that the checker still sees the operation.
// It violates the protocol unless it is Mild.
type NullReply struct {
	Text string `json:"text"`           // says what is wrong, and quotes the reply
	Mild bool   `json:"mild,omitempty"` // it stands for a list, which Maelstrom accepts
	Rule string `json:"-"`              // see Op.Rule
}

// Violation reports whether a reply to the operation violated the protocol, and says how.
func (o *Op) Violation() (text string, found bool) {
	switch {
	case o.Code == Malformed:
		return o.Text, true
	case o.NullReply != nil && !o.NullReply.Mild:
		return o.NullReply.Text, true
	}
	return "", false
}

// Refuser is an Operation for which its workload defines which errors are results. For any other
// Operation, NotFound and Precondition are.
type Refuser interface {
	// Refuses reports whether an error is a result of the operation.
	Refuses(Code) bool
}

// Served reports whether the node handled the operation: it succeeded, or was refused with an error
// that its workload defines as a result, as when a cas finds a different value.
func (o *Op) Served() bool {
	if o.Outcome == OK {
		return true
	}
	if refuser, ok := o.Operation.(Refuser); ok {
		return o.Outcome == Fail && refuser.Refuses(o.Code)
	}
	return o.Code == NotFound || o.Code == Precondition
}

// Updater is an Operation that need not write although its Entry is not ReadOnly, such as a
// transaction.
type Updater interface {
	// Writes reports whether the operation asks for a change of the data.
	Writes() bool
}

// IsWrite reports whether the operation asks for a change of the data.
func (o *Op) IsWrite() bool {
	if updater, ok := o.Operation.(Updater); ok {
		return updater.Writes()
	}
	return !o.Entry().ReadOnly
}

// IsAcknowledgedWrite reports whether the operation belongs to the load, and has changed the data.
func (o *Op) IsAcknowledgedWrite() bool { return o.Phase == Load && o.Outcome == OK && o.IsWrite() }

// Before reports whether o is known to have completed before other was invoked.
func (o *Op) Before(other *Op) bool {
	return o.Outcome != Info && o.Returned.Index < other.Invoked.Index
}

// withOp is *Op or a type that embeds it, such as the operation types of the checkers.
type withOp interface{ self() *Op }

func (o *Op) self() *Op { return o }

// Ops returns the embedded Op of each element.
func Ops[T withOp](all []T) []*Op {
	ops := make([]*Op, len(all))
	for i, one := range all {
		ops[i] = one.self()
	}
	return ops
}

// ByReturn returns a copy of the operations, sorted by completion.
func ByReturn[T withOp](all []T) []T {
	return slices.SortedFunc(slices.Values(all), func(a, b T) int {
		return cmp.Compare(a.self().Returned.Index, b.self().Returned.Index)
	})
}

// String describes the operation's function, value and outcome.
func (o *Op) String() string {
	e := o.Operation.Entry()
	value := printable.Shorten(string(marshal(e.Value)), 60, "...")
	text := fmt.Sprintf("%s %s: %s", e.F, value, o.Outcome)
	if o.Code != 0 {
		text += fmt.Sprintf(" (%v)", o.Code)
	}
	return text
}

// MarshalJSON writes the completion event, with the index and time of the invocation.
func (o *Op) MarshalJSON() ([]byte, error) {
	e := newEvent(o, string(o.Outcome))
	e.Index, e.Time, e.Client, e.MsgID = o.Returned.Index, o.Returned.Time, o.Client, o.MsgID
	return json.Marshal(struct {
		Event
		Invoked int           `json:"invoked_index"`
		Since   time.Duration `json:"invoked_time"`
	}{e, o.Invoked.Index, o.Invoked.Time})
}

// Header describes a history. It is the first line of the file.
type Header struct {
	Workload string   `json:"workload"`
	Nodes    []string `json:"nodes"`
	Seed     uint64   `json:"seed"`
	// Models are the consistency models that transactions are checked against.
	Models []string `json:"consistency_models,omitempty"`
	// Sealed is set if the file ends with a checksum (see Writer.Seal).
	Sealed bool `json:"sealed,omitempty"`
}

// Note is an event that belongs to no client, such as the start of a fault.
type Note struct {
	Moment
	F     string
	Value json.RawMessage
}

// History holds all operations of one test, in order of invocation.
type History struct {
	Header
	Ops   []*Op
	Notes []Note
	// FinalWrites are the attempts at the write that ends a test with faults. They are not among
	// Ops: no read follows them, so a checker would take them for lost.
	FinalWrites []*Op
	// Remarks tell the user which assumptions were made while reading the file.
	Remarks []string
	// KeyRemarks are those of them that doubt the choice of the registers' keys.
	KeyRemarks []string
	// Incomplete says why the end of the history is missing, or is "". An incomplete history may
	// prove an anomaly, but it must not be called valid.
	Incomplete string
	// Foreign is set for registers or transactions that neither Maelstrom nor the bench recorded.
	// They are judged by the conventions of Knossos and Elle.
	Foreign bool

	timeline atomic.Value // of the Notes, which must not change in place once it is set
}

// splitFinalWrites moves the final writes from the end of Ops to FinalWrites.
func (h *History) splitFinalWrites() {
	end := len(h.Ops)
	for end > 0 && h.Ops[end-1].Phase == FinalWrite {
		end--
	}
	h.FinalWrites = append(h.FinalWrites, h.Ops[end:]...)
	h.Ops = h.Ops[:end]
}
