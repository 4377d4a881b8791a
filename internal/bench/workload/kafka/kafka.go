// Package kafka is the kafka workload: nodes replicate append-only logs, one for each key.
package kafka

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

const (
	// assignEvery is the mean number of operations per Assign.
	assignEvery = 64
	// crashEvery is the mean number of operations per Crash.
	crashEvery = 512
	// keysAtOnce limits the keys in one final request. Maelstrom requests all keys at once, which
	// is too slow for a node that calls a service for each message.
	keysAtOnce = 50
)

// Workload sends the numbers 1, 2, 3 and so on to each key, and polls.
type Workload struct {
	keys         *workload.Keys
	active       int
	writesPerKey int
	progress     *progress
}

// New returns a workload that uses active keys at a time and sends writesPerKey messages to each.
func New(active, writesPerKey int) *Workload {
	return &Workload{
		keys: workload.NewKeys(active, writesPerKey), active: active, writesPerKey: writesPerKey,
		progress: &progress{highest: offsets{}, deadlines: map[string]time.Time{}},
	}
}

// Setup returns no operations.
func (w *Workload) Setup() []workload.Operation { return nil }

// Next returns a send or a poll, with equal probability, and occasionally an Assign or a Crash.
func (w *Workload) Next(draws *rand.Rand) workload.Operation {
	switch {
	case draws.IntN(crashEvery) == 0:
		return &Crash{}
	case draws.IntN(assignEvery) == 0:
		return &Assign{w.assignment(strconv.Itoa(w.keys.Draw(draws)), draws)}
	case draws.IntN(2) == 0:
		return &Poll{progress: w.progress}
	}
	return w.send(draws)
}

// NextWrite implements workload.Writer.
func (w *Workload) NextWrite(draws *rand.Rand) workload.Operation { return w.send(draws) }

// send returns a Send of a new message.
func (w *Workload) send(draws *rand.Rand) *Send {
	key, value := w.keys.DrawWrite(draws)
	message := json.RawMessage(strconv.Itoa(value))
	return &Send{Key: strconv.Itoa(key), Message: message, progress: w.progress}
}

// assignment returns the key first. One time in three, it adds the keys that may have unread
// messages.
func (w *Workload) assignment(first string, draws *rand.Rand) []string {
	keys := []string{first}
	if draws.IntN(3) > 0 {
		return keys
	}
	for _, key := range w.written(max(0, w.keys.Used()-2*w.active), w.keys.Used()) {
		if key != first {
			keys = append(keys, key)
		}
	}
	return keys
}

// written returns the keys in [from, to) that have messages. Maelstrom's analysis gives up on a log
// that is always empty, so clients do not poll those.
func (w *Workload) written(from, to int) []string {
	return slices.DeleteFunc(names(from, to), func(name string) bool {
		key, _ := strconv.Atoi(name)
		return !w.keys.Written(key)
	})
}

// names returns the keys in [from, to).
func names(from, to int) (keys []string) {
	for key := from; key < to; key++ {
		keys = append(keys, strconv.Itoa(key))
	}
	return keys
}

// Final lists the committed offsets of all keys and polls each log to its end.
func (w *Workload) Final() (all []workload.Operation) {
	for from := 0; from < w.keys.Used(); from += keysAtOnce {
		all = append(all, &ListCommitted{Keys: names(from, min(from+keysAtOnce, w.keys.Used()))})
		if keys := w.written(from, min(from+keysAtOnce, w.keys.Used())); len(keys) > 0 {
			most := len(keys) * w.writesPerKey
			all = append(all, &ReadToEnd{Keys: keys, most: most, progress: w.progress})
		}
	}
	return all
}

// Empty implements workload.Workload.
func (w *Workload) Empty(f string) history.Operation {
	for _, o := range []history.Operation{
		&Send{}, &Poll{}, &Assign{}, &Crash{}, &ReadToEnd{}, &ListCommitted{},
	} {
		if o.Entry().F == f {
			return o
		}
	}
	return nil
}

// Check converts the operations to steps and checks the logs.
func (w *Workload) Check(h *history.History) checker.Result {
	var steps []logs.Step
	for _, op := range h.Ops {
		for _, did := range actions(op) {
			steps = append(steps, logs.Step{Op: op, Did: did})
		}
	}
	if h.Incomplete != "" && len(steps) > 0 {
		cut := &history.Op{Phase: history.Final, Outcome: history.Fail, Code: history.Stopped}
		steps = append(steps, logs.Step{Op: cut})
	}
	r := logs.Check(steps)
	checker.Result{Official: r.Official}.Explain(officialMeanings)
	return r.Explain(meanings)
}

// actions returns the steps of an operation, as values for logs.Step.Did.
func actions(op *history.Op) (all []any) {
	switch o := op.Operation.(type) {
	case *Send:
		s := logs.Send{Key: o.Key, Value: string(o.Message)}
		if o.Offset != nil {
			s.Offset = *o.Offset
		}
		all = append(all, s)
	case *Poll:
		all = append(all, o.Messages.poll())
		if commits := o.commits(); len(commits) > 0 {
			all = append(all, logs.Commit{Offsets: commits})
		}
	case *Assign:
		if op.Outcome == history.OK {
			all = append(all, logs.Assign{Keys: o.Keys})
		}
	case *rewind: // its client is new, so it is checked as the Assign that a history file shows
		all = append(all, logs.Assign{Keys: o.Keys})
	case *ReadToEnd:
		all = append(all, logs.Assign{Keys: o.Keys, Rewind: true})
		for _, got := range o.Polls {
			all = append(all, got.poll())
		}
	case *ListCommitted:
		all = append(all, logs.List{Keys: o.Keys, Offsets: o.Offsets})
	}
	return all
}

// poll returns the messages in order of their keys.
func (m messages) poll() (p logs.Poll) {
	if m == nil {
		return p
	}
	p.Parts = []logs.Part{}
	for _, key := range slices.Sorted(maps.Keys(m)) {
		p.Parts = append(p.Parts, logs.Part{Key: key, Messages: m[key]})
	}
	return p
}

// meanings defines each anomaly.
var meanings = map[string]string{
	logs.InconsistentOffsets: "Two messages got the same offset.",
	logs.Duplicate:           "A message is in the log twice.",
	logs.LostWrite:           "An acknowledged message was never polled, although later ones were.",
	logs.Unseen:              "An acknowledged message is missing at the end.",
	logs.AbortedRead: "A send failed with a definite error, which promises that it had no " +
		"effect, but its message is in the log.",
	logs.EarlyRead:           "A message was polled before any client had sent it.",
	logs.PollSkip:            "A message was skipped between two polls of one client.",
	logs.IntPollSkip:         "A poll skipped a message between two that it returned.",
	logs.NonmonotonicPoll:    "A poll returned messages from before the requested offset.",
	logs.IntNonmonotonicPoll: "A poll returned a key's messages out of offset order.",
	logs.NonmonotonicSend: "A client sent two messages in sequence, and the second did not get a " +
		"higher offset.",
	logs.Phantom:    "A poll returned a message that no client sent.",
	logs.UnaskedKey: "A reply has a key that the request did not name.",
	logs.LostCommit: "A node does not list a committed offset that was acknowledged. All " +
		"clients share the committed offsets.",
	logs.PhantomCommit: "A node lists an offset that no client committed.",
	logs.Silent:        "A node served no final operation, although no fault was active.",
}

// officialMeanings defines the anomalies for which Maelstrom has a rule of its own.
var officialMeanings = map[string]string{
	logs.Unseen: meanings[logs.Unseen] + " Maelstrom counts a poll only if the commit_offsets " +
		"that follows it succeeds too.",
}
