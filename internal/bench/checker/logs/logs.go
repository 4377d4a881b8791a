// Package logs checks Kafka-style logs. Each key has a log, a send appends a message and returns
// its offset, and polls must return the messages in order and without omissions.
package logs

import (
	"encoding/json"
	"fmt"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// Step is one action of a client. An operation may consist of several steps.
type Step struct {
	*history.Op
	// Did is a Send, Poll, Assign, Commit or List.
	Did any
}

// Message is a JSON value at an offset of a log. Replies and histories encode it as [offset,
// value].
type Message struct {
	Offset int64
	Value  string
}

// MarshalJSON writes the pair.
func (m Message) MarshalJSON() ([]byte, error) {
	return fmt.Appendf(nil, "[%d,%s]", m.Offset, m.Value), nil
}

// UnmarshalJSON reads an [offset, value] pair and rejects anything else.
func (m *Message) UnmarshalJSON(text []byte) error {
	var pair []json.RawMessage
	if err := json.Unmarshal(text, &pair); err != nil {
		return err
	}
	if len(pair) != 2 || string(pair[0]) == "null" {
		return fmt.Errorf("%.50s is not an [offset, message] pair", text)
	}
	m.Value = string(pair[1])
	return json.Unmarshal(pair[0], &m.Offset)
}

// Send appends a value to the log of a key. The offset is known only if the operation is OK.
type Send struct {
	Key string
	Message
}

// Poll returns messages of the client's assigned keys, from the client's position on.
type Poll struct{ Parts []Part } // Parts is nil if the result is unknown

// Part holds the messages that a poll returned for one key.
type Part struct {
	Key      string
	Messages []Message
}

// Assign replaces the keys that the client polls. The client keeps its position in a key that it
// already had, unless Rewind is set, and starts at the beginning of a new key.
type Assign struct {
	Keys   []string
	Rewind bool
}

// Commit records, by key, the offset up to which the client has processed messages. The offsets
// come from the poll in the previous step.
type Commit struct{ Offsets map[string]int64 }

// List holds the committed offsets that a node returned.
type List struct {
	Keys    []string // the requested keys
	Offsets map[string]int64
}

// Names of anomalies. Most are Jepsen's.
const (
	InconsistentOffsets = "inconsistent-offsets"  // two values at one offset
	Duplicate           = "duplicate"             // a value at two offsets
	LostWrite           = "lost-write"            // never polled, although a later one was
	Unseen              = "unseen"                // acknowledged or polled, but missing at the end
	AbortedRead         = "G1a"                   // polled, although the send failed
	EarlyRead           = "G1c-realtime"          // polled before it was sent
	PollSkip            = "poll-skip"             // a message is skipped between two polls
	IntPollSkip         = "int-poll-skip"         // a message is skipped within a poll
	NonmonotonicPoll    = "nonmonotonic-poll"     // a poll starts before the client's position
	IntNonmonotonicPoll = "int-nonmonotonic-poll" // offsets within a poll do not increase
	NonmonotonicSend    = "nonmonotonic-send"     // the later send of a client got a lower offset

	// Only the strict check reports these.
	Phantom       = "phantom"          // polled, but never sent
	UnaskedKey    = "unasked-key"      // in a reply, but not in the request
	LostCommit    = "lost-commit"      // acknowledged, but not listed at the end
	PhantomCommit = "phantom-commit"   // listed, but never committed
	Silent        = checker.SilentNode // a final operation never succeeded
)

// Check returns the official and the strict result. The steps must be in order of invocation. A
// final operation with the code history.Stopped says that the end of the history is missing.
func Check(steps []Step) checker.Result {
	found, figures := official(steps)
	r := strict(steps)
	return checker.Result{Official: found, Strict: r.Reading, Figures: figures, Chart: r.chart()}
}

// strict checks every guarantee that clients may rely on.
func strict(steps []Step) *reading {
	r := newReading(steps)
	end, isDecided := r.findEnding(steps), true
	for _, l := range r.sorted() {
		r.checkOffsets(l)
		r.checkSources(l, false)
		if !r.checkLoss(l, end) {
			isDecided = false
		}
		r.checkEnd(l)
	}
	r.checkClients(steps)
	r.checkCommits(steps)
	if !end.isCut { // otherwise a later attempt may have succeeded
		r.checkSilence(steps)
	}
	r.leadWithLoss()
	if !isDecided && r.Verdict == checker.Valid {
		r.GiveUp("the final polls are missing or incomplete, so the history does not show " +
			"whether every message was kept")
	}
	return r
}
