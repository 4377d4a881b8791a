// Package service describes a replicated service: a deterministic state machine, and the requests
// that it answers. maelstrom.Main runs a Service as a Maelstrom node or as a durable cluster.
// docs/library/services.md has a complete program, and package servicetest tests a Service. The
// built-in workloads in maelstrom/internal/node/builtin are services too, and pncounter.go is the
// simplest.
package service

import (
	"encoding/json"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// Machine is a state machine that turns commands C into results R, with the methods
//
//	Apply(command C) R   executes a Write
//	Query(command C) R   answers a Read without changing the state
//
// It must be deterministic: every node applies the same commands in the same order, and must arrive
// at the same state. The node calls one method at a time.
//
// The node stores the machine as JSON, and does not start if that would lose a field; see
// driver.StateMachine. To store the state yourself, add the methods of driver.Snapshotter:
//
//	Snapshot() []byte             returns the whole state, or panics with an error
//	Restore(state []byte) error   replaces the whole state
//
// The node calls the methods as package driver describes. It also takes several snapshots for some
// comparisons of the replicas. The commands restore and backup --offline make the calls of a start,
// and the latter then applies the log.
//
// A panic in Query, Decode, Reply or Local fails only that request. So release any mutex with
// defer, or the node blocks for good.
//
// A machine with a large state should also implement driver.Streamer. Its snapshots are then written
// in the background, and are never whole in memory. The node uses CaptureStream if it has a data
// directory, and otherwise only at its start and for a comparison.
type Machine[C, R any] = session.Inner[C, R]

// Sized is a Machine that limits the size of its state. The node shows both figures in its status
// and its metrics. It calls the methods after each command, so they must be fast.
type Sized interface {
	// Charged returns the size that counts toward the limit, in bytes.
	Charged() int64
	// Limit returns the size beyond which the machine refuses to grow, in bytes.
	Limit() int64
}

// Kind says how a node serves a type of request.
type Kind int

// The kinds of requests.
const (
	// Write goes through the Raft log to Apply. A retry with the same client name and msg_id is not
	// executed again, within the limits in docs/cluster/reference/protocol.md.
	Write Kind = iota + 1
	// Read goes to Query, on a state that includes every write acknowledged before it began.
	Read
	// Local goes to Service.Local on the node that was asked. It needs no quorum.
	Local
)

// Service is a state machine and its protocol. Name and Ops are required, and so is New unless all
// requests are Local.
//
// Commands are stored in the log as JSON, and so are the results of writes, for retries. C and R
// must therefore survive a round trip through encoding/json: their fields must be exported. A
// command that would not survive it, such as one with a string that is not UTF-8, gets error 12.
// If Reply is set, a write whose result would not survive it gets error 13. That includes a result
// in which a field with the tag json:"-" is set.
type Service[C, R any] struct {
	// Name identifies the service: letters, digits, '.', '_' and '-'. A node rejects the data
	// directory and the peers of another service.
	Name string
	// New returns an empty state machine. A node calls it once, at its start.
	New func() Machine[C, R]
	// Ops lists the request types. Any other type gets error 10.
	Ops map[string]Kind

	// Decode turns a Write or Read request into a command, before it enters the log. The default
	// unmarshals the body into C. It refuses a write that has a field which C lacks, and a read
	// that misspells one. A Decode of your own refuses such fields with Request.Unmarshal. An error
	// is sent as code 12, unless it is an *Error. Take the type from Request.Type, because package
	// json also accepts a field TYPE.
	//
	// Decode runs at the node that was asked, and may be called concurrently. If that node is a
	// witness or not a member, it forwards the request, and a member calls Decode again.
	//
	// Decode also runs for each retry of a write. It must accept a request that it has once
	// accepted, or the retry gets its error although the write was executed. If it reads the clock
	// or draws a random number, Digest must leave that value out, and Reply must take it from the
	// result.
	Decode func(Request) (C, error)
	// Reply returns the fields of the reply "<type>_ok": a value whose JSON is an object, a
	// RawField, or nil for none. The default returns the result. An *Error is sent with its code,
	// and any other error as code 13. The value must not have a field named type. An int in an any
	// of a write's result arrives as a float64. Reply is called once for each answer, and never
	// concurrently with Apply.
	Reply func(command C, result R) (any, error)
	// Local answers Local requests, with the same results as Reply. It must not block, and may be
	// called concurrently.
	Local func(Request) (any, error)

	// Codec overrides the format of commands in the log, which must be a compact JSON object: on
	// stdout, the official client removes white space from the commands that it sends to peers.
	Codec driver.Codec[session.Command[C]]
	// Digest detects a client that reuses a msg_id for another command. It must be the same on all
	// nodes. The default is a hash of the command's JSON without the fields that are zero. It
	// ignores white space, escapes and the order of fields, but distinguishes 1.5 from 1.50 in a
	// json.RawMessage. With the default and a Decode of your own, such a command gets error 13
	// instead of 12, because it may be a retry. Digest must not panic: every node would stop at the
	// same command.
	Digest func(C) uint64
}

// Request is a client's request.
type Request struct {
	Node   string // the node that was asked
	Client string
	Type   string
	ID     int64 // the msg_id
	Body   json.RawMessage
	// Field returns a member of Body by its exact name, or nil, without parsing Body again.
	Field func(name string) json.RawMessage
	// MayBeUnused reports whether another request of the service has a field, so that Unmarshal
	// allows a zero in it. The node sets it to the fields of the command C. Replace it before
	// Unmarshal if your requests have other fields. It may be nil.
	MayBeUnused func(name string) bool
}

// RawField is a reply with one field whose value is JSON text already, on one line. The node does
// not copy the text until it has room to send it, which suits large stored values.
type RawField struct {
	Name string
	JSON string
}

// Error is an error with one of Maelstrom's codes. It is the RPCError of the official Go client.
type Error = official.RPCError

// Error codes for a request that the state machine has rejected. Clients take each of them as proof
// that the request changed nothing.
const (
	MalformedRequest   = official.MalformedRequest   // 12
	Abort              = official.Abort              // 14
	KeyDoesNotExist    = official.KeyDoesNotExist    // 20
	KeyAlreadyExists   = official.KeyAlreadyExists   // 21
	PreconditionFailed = official.PreconditionFailed // 22
	TxnConflict        = official.TxnConflict        // 30
)

// NewError returns an *Error.
func NewError(code int, text string) error { return official.NewRPCError(code, text) }
