package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Send appends a message to the log of a key.
type Send struct {
	Key     string
	Message json.RawMessage
	Offset  *int64 // nil until it is known

	progress *progress
}

// Entry implements history.Operation.
func (s *Send) Entry() history.Entry { return history.Entry{F: "send", Value: s} }

// Refuses implements history.Refuser: no error is a result.
func (*Send) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (s *Send) Invoke(ctx context.Context, client *workload.Client) error {
	var at offset
	request := workload.Fields{"key": s.Key, "msg": s.Message}
	err := client.Call(ctx, "send", request, workload.Fields{"offset": &at})
	if err == nil {
		s.Offset = (*int64)(&at)
		s.progress.observe(offsets{s.Key: *s.Offset})
	}
	return err
}

// Poll fetches the new messages of the client's assigned keys, and then commits their offsets.
type Poll struct {
	// Messages is nil if the result of the poll is unknown. It is kept if the commit fails.
	Messages messages

	progress    *progress
	filter      *commitFilter
	uncommitted []string // the keys whose offsets the client does not commit
}

// Entry implements history.Operation.
func (p *Poll) Entry() history.Entry { return history.Entry{F: "poll", Value: p} }

// Refuses implements history.Refuser: no error is a result.
func (*Poll) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (p *Poll) Invoke(ctx context.Context, client *workload.Client) (err error) {
	if p.Messages, err = poll(ctx, client); err != nil || p.Messages.count() == 0 {
		return err
	}
	last := p.Messages.last()
	p.progress.observe(last)
	p.uncommitted = p.filter.withheld(slices.Sorted(maps.Keys(last)))
	commits := p.commits()
	if len(commits) == 0 {
		return nil
	}
	return client.Call(ctx, "commit_offsets", workload.Fields{"offsets": commits}, nil)
}

// commits returns the offsets that the client commits after the poll.
func (p *Poll) commits() offsets {
	last := p.Messages.last()
	for _, key := range p.uncommitted {
		delete(last, key)
	}
	return last
}

// Assign replaces the keys that a client polls.
type Assign struct{ Keys []string }

// Entry implements history.Operation.
func (a *Assign) Entry() history.Entry {
	return history.Entry{F: "assign", Value: &a.Keys, ReadOnly: true}
}

// Refuses implements history.Refuser: no error is a result.
func (*Assign) Refuses(history.Code) bool { return false }

// Invoke keeps the client's position in keys that it already had. As in Maelstrom, the client
// starts other keys at offset 0 rather than at the committed offset, so that it observes more.
// Committed offsets are checked in the final phase.
func (a *Assign) Invoke(ctx context.Context, client *workload.Client) error {
	if _, err := listCommitted(ctx, client, a.Keys); err != nil {
		return err
	}
	next := offsets{}
	for _, key := range a.Keys {
		next[key] = position(client)[key]
	}
	client.Session = next
	return nil
}

// Crash simulates a client crash: a new process without any state replaces the client.
type Crash struct{ nothing any }

// Entry implements history.Operation.
func (c *Crash) Entry() history.Entry { return history.Entry{F: "crash", Value: &c.nothing} }

// Refuses implements history.Refuser: no error is a result.
func (*Crash) Refuses(history.Code) bool { return false }

var errCrash = errors.New("the client crashed, as planned")

// Invoke sends nothing.
func (c *Crash) Invoke(context.Context, *workload.Client) error { return errCrash }

// ReadToEnd polls keys from the beginning until there is nothing new. A poll may be stale, so it
// keeps polling for a while if it lacks an offset that any client has seen.
type ReadToEnd struct {
	Keys  []string   `json:"keys"`
	Polls []messages `json:"polls,omitempty"`

	most     int // upper bound on the number of messages that are still to come
	progress *progress
}

// Entry implements history.Operation.
func (r *ReadToEnd) Entry() history.Entry {
	return history.Entry{F: "read-to-end", Value: r, ReadOnly: true}
}

// Refuses implements history.Refuser: no error is a result.
func (*ReadToEnd) Refuses(history.Code) bool { return false }

// Invoke stops early if a node returns more messages than can exist.
func (r *ReadToEnd) Invoke(ctx context.Context, client *workload.Client) error {
	client.Session = beginning(r.Keys)
	err := r.drain(ctx, client)
	for err == nil && r.most >= 0 && r.progress.awaits(client.Node, position(client)) {
		err = r.drainAgain(ctx, client)
	}
	return err
}

// drain polls until a reply has no messages.
func (r *ReadToEnd) drain(ctx context.Context, client *workload.Client) error {
	for r.most >= 0 {
		got, err := poll(ctx, client)
		if err != nil {
			return err
		}
		r.Polls = append(r.Polls, got)
		if got.count() == 0 {
			break
		}
		r.most -= got.count()
		r.progress.observe(got.last())
	}
	return nil
}

// drainAgain pauses, and then drains.
func (r *ReadToEnd) drainAgain(ctx context.Context, client *workload.Client) error {
	round, cancel := newRound(ctx)
	defer cancel()
	if !clock.Sleep(round, finalPollGap) {
		return round.Err()
	}
	return r.drain(round, client)
}

// ListCommitted asks a node for the committed offsets of some keys.
type ListCommitted struct {
	Keys    []string `json:"keys"`
	Offsets offsets  `json:"offsets,omitempty"`
}

// Entry implements history.Operation.
func (l *ListCommitted) Entry() history.Entry {
	return history.Entry{F: "list-committed", Value: l, ReadOnly: true}
}

// Refuses implements history.Refuser: no error is a result.
func (*ListCommitted) Refuses(history.Code) bool { return false }

// Invoke implements workload.Operation.
func (l *ListCommitted) Invoke(ctx context.Context, client *workload.Client) (err error) {
	l.Offsets, err = listCommitted(ctx, client, l.Keys)
	return err
}

func listCommitted(
	ctx context.Context, client *workload.Client, keys []string,
) (listed offsets, err error) {
	request := workload.Fields{"keys": keys}
	err = client.Call(ctx, "list_committed_offsets", request, workload.Fields{"offsets": &listed})
	return listed, err
}
