// Package logs is a set of append-only logs with committed offsets, the state machine of the
// workload kafka. Each key has one log, whose offsets count from 0 without gaps. This package is
// for maelraft's own use.
package logs

import "maelraft/kv"

// Limits. A message or a key counts for its canonical form or its text, plus 64 bytes.
const (
	// MaxBytes limits the size of all messages and keys together.
	MaxBytes = 128 << 20
	// MaxPollMessages is the most messages that a poll returns for one key.
	MaxPollMessages = 256
	// MaxPollBytes ends a poll: it takes no further message once it has this many bytes.
	MaxPollBytes = 2 << 20
)

// The operations.
const (
	// Send appends Message to the log of Key.
	Send kv.Op = "send"
	// Poll returns messages of the keys in Offsets, from those offsets on.
	Poll kv.Op = "poll"
	// Commit raises the committed offsets to Offsets. It never lowers one.
	Commit kv.Op = "commit_offsets"
	// ListCommitted returns the committed offsets of Keys.
	ListCommitted kv.Op = "list_committed_offsets"
)

// Command is an operation on the logs. Keys must be UTF-8, and offsets must not be negative.
type Command struct {
	Op      kv.Op            `json:"op"`
	Key     string           `json:"key,omitzero"`
	Message kv.Value         `json:"msg,omitzero"`
	Offsets map[string]int64 `json:"offsets,omitzero"`
	Keys    []string         `json:"keys,omitzero"`
}

// Result is the outcome of a Command. Unless its Status is kv.OK, nothing has changed.
type Result struct {
	Status kv.Status `json:"status"` // kv.OK, kv.Invalid or kv.Full
	// Offset is where a Send has put its message.
	Offset int64 `json:"offset,omitzero"`
	// Messages is the result of a Poll. It is not nil, and omits keys without new messages.
	Messages map[string][]Message `json:"msgs,omitzero"`
	// Offsets is the result of ListCommitted. It is not nil, and omits keys without a commit.
	Offsets map[string]int64 `json:"offsets,omitzero"`
}

// Message is a value at its offset in a log.
type Message struct {
	Offset int64    `json:"offset"`
	Value  kv.Value `json:"value"`
}
