// Package drops counts the messages that a node discards and the requests that it rejects, for its
// status, its metrics and its log.
package drops

import (
	"log/slog"
	"maps"
	"sync"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/repeats"
)

// Reason is why a message was dropped. The values are the keys of "dropped" in status_ok.
type Reason string

// The reasons.
const (
	BlankLine        Reason = "blank_line"
	Unreadable       Reason = "unreadable_line"
	BeforeInit       Reason = "before_init"
	BadInit          Reason = "bad_init"
	WrongNode        Reason = "for_another_node"
	WrongIncarnation Reason = "for_another_incarnation"
	NoSource         Reason = "no_source"
	UnexpectedReply  Reason = "reply_to_nothing"
	DuplicateProxy   Reason = "passed_on_twice"
	NotFromPeer      Reason = "raft_message_from_stranger"
	BadPeerMessage   Reason = "bad_raft_message"
	NoMsgID          Reason = "no_usable_msg_id"
	StartupSilence   Reason = "silence_after_start"
	OutputFull       Reason = "output_full"
	BadOutput        Reason = "bad_output"
)

// level returns the log level for a reason. What is normal on a network is logged for debugging.
func (r Reason) level() slog.Level {
	switch r {
	case BeforeInit, WrongNode, WrongIncarnation, UnexpectedReply, DuplicateProxy, NotFromPeer,
		StartupSilence:
		return slog.LevelDebug
	case BadInit, BadOutput:
		return slog.LevelError
	}
	return slog.LevelWarn
}

// Counter holds the counts of one node. It is safe for concurrent use.
type Counter struct {
	log *repeats.Log

	mu       sync.Mutex
	dropped  map[Reason]uint64
	rejected map[int]uint64
}

// New returns a Counter that logs the drops, a few times for each reason.
func New(log *slog.Logger) *Counter {
	// The usual codes start at zero, so that a monitor sees the first increase.
	rejected := map[int]uint64{official.TemporarilyUnavailable: 0, official.MalformedRequest: 0}
	return &Counter{log: repeats.New(log), dropped: map[Reason]uint64{}, rejected: rejected}
}

// Add counts a dropped message, and logs it with slog's args.
func (c *Counter) Add(reason Reason, args ...any) {
	c.mu.Lock()
	c.dropped[reason]++
	c.mu.Unlock()
	c.log.Report(reason.level(), string(reason), "dropped: "+string(reason), args...)
}

// Reject counts a malformed, oversized or excess request that was answered with an error code.
// It logs an excess one, which is not the fault of the client that gets the error.
func (c *Counter) Reject(code int) {
	c.mu.Lock()
	c.rejected[code]++
	c.mu.Unlock()
	if code == official.TemporarilyUnavailable {
		c.log.Warn("overload", "request refused: too many are waiting")
	}
}

// Dropped returns the number of dropped messages by reason.
func (c *Counter) Dropped() map[Reason]uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.dropped)
}

// Rejected returns the number of rejected requests by error code.
func (c *Counter) Rejected() map[int]uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.rejected)
}
