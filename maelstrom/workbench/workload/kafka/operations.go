package kafka

import (
	"context"
	"encoding/json"
	"errors"

	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/workload"
)

// Send appends a message to the log of a key.
type Send struct {
	Key     string
	Message json.RawMessage
	Offset  *int64 // nil until it is known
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
	}
	return err
}

// Poll fetches the new messages of the client's assigned keys, and then commits their offsets.
type Poll struct {
	// Messages is nil if the result of the poll is unknown. It is kept if the commit fails.
	Messages messages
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
	return client.Call(ctx, "commit_offsets", workload.Fields{"offsets": p.Messages.last()}, nil)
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

// ReadToEnd polls keys from the beginning until there is nothing new.
type ReadToEnd struct {
	Keys  []string   `json:"keys"`
	Polls []messages `json:"polls,omitempty"`

	most int // upper bound on the number of messages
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
	for returned := 0; returned <= r.most; {
		got, err := poll(ctx, client)
		if err != nil {
			return err
		}
		r.Polls = append(r.Polls, got)
		if got.count() == 0 {
			break
		}
		returned += got.count()
	}
	return nil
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
