package virtual

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/linkv"
)

// History returns the clients' operations so far, and a kill for each restart. An operation without
// a reply times out one Tick after the last action.
func (c *Cluster) History() *history.History { return &c.record(len(c.actions), nil).History }

// WriteHistory writes the history in the format of history.jsonl.
func (c *Cluster) WriteHistory(w io.Writer) error {
	header := c.header()
	header.Sealed = true
	file := history.NewWriter(w, header)
	c.record(len(c.actions), file)
	file.Seal()
	return file.Err()
}

func (c *Cluster) header() history.Header {
	return history.Header{Workload: "lin-kv", Nodes: c.nodes, Seed: c.seed}
}

// record derives the history of the first n actions from their messages. file may be nil.
func (c *Cluster) record(n int, file *history.Writer) *recorder {
	r := &recorder{Header: c.header(), file: file}
	open := map[string]*history.Op{}
	for _, m := range c.messages {
		switch {
		case m.SentAt == 0 || m.SentAt > n:
		case c.clients[m.Src] && m.Type == "init":
			r.restart(m.Dest, m.SentAt)
		case c.clients[m.Src]:
			open[m.Src] = r.invoke(c.actions[m.SentAt-1], m.SentAt)
		case open[m.Dest] != nil && string(protocol.Field(m.Body, "in_reply_to")) == "1":
			r.complete(open[m.Dest], m.Body, m.SentAt)
			delete(open, m.Dest)
		}
	}
	for _, op := range r.Ops {
		if open[op.Client] != nil {
			r.complete(op, nil, n+1)
		}
	}
	return r
}

// recorder builds a history whose times are those of the journal.
type recorder struct {
	history.History
	file   *history.Writer
	events int
}

func (r *recorder) add(e history.Event, position int) history.Moment {
	e.Index, e.Time = r.events, timeOf(position)
	r.events++
	if r.file != nil {
		r.file.Write(e)
	}
	return history.Moment{Index: e.Index, Time: e.Time}
}

func (r *recorder) restart(node string, position int) {
	value := fmt.Appendf(nil, `{"nodes":[%q]}`, node)
	for _, f := range []string{"start-kill", "stop-kill"} {
		e := history.Event{Process: history.Nemesis, Type: string(history.Info), F: f, Value: value}
		r.Notes = append(r.Notes, history.Note{Moment: r.add(e, position), F: f, Value: value})
	}
}

func (r *recorder) invoke(a Action, position int) *history.Op {
	op := &history.Op{
		Operation: operationOf(a), Process: len(r.Ops), Node: a.Node, Phase: history.Load,
		Client: clientOf(a), MsgID: 1,
	}
	e := eventOf(op, history.Invocation)
	e.Client, e.MsgID = op.Client, op.MsgID
	op.Invoked = r.add(e, position)
	r.Ops = append(r.Ops, op)
	return op
}

// complete lets the workload's own client read the reply, which is nil if there was none.
func (r *recorder) complete(op *history.Op, reply []byte, position int) {
	client := workload.NewClient(op.Node, func(context.Context, []byte) ([]byte, error) {
		if reply == nil {
			return nil, context.DeadlineExceeded
		}
		return reply, nil
	})
	operation := op.Operation.(workload.Operation)
	err := operation.Invoke(context.Background(), client)
	op.Outcome, op.Code = workload.Outcome(operation, err)
	if refusal, ok := errors.AsType[*workload.Refusal](err); ok {
		op.Text = fmt.Sprintf("%.200s", refusal.Text) // without the code, which op has already
	} else if err != nil && reply != nil {
		op.Text = err.Error()
	}
	op.Returned = r.add(eventOf(op, string(op.Outcome)), position)
}

func eventOf(op *history.Op, eventType string) history.Event {
	entry := op.Entry()
	value, _ := json.Marshal(entry.Value) // a key, and JSON that has been validated
	return history.Event{
		Process: history.Process(op.Process), Node: op.Node, Phase: op.Phase, Type: eventType,
		F: entry.F, Value: value, Code: op.Code, Text: op.Text,
	}
}

func operationOf(a Action) workload.Operation {
	pair := linkv.Pair{Key: a.Key}
	switch a.Do {
	case Write:
		pair.Value = strconv.AppendInt(nil, int64(a.Value), 10)
		return &linkv.Write{Pair: pair}
	case CAS:
		pair.Value = fmt.Appendf(nil, "[%d,%d]", a.From, a.Value)
		return &linkv.CAS{Pair: pair}
	}
	return &linkv.Read{Pair: pair}
}

func requestBody(a Action) []byte {
	body := fmt.Appendf(nil, `{"type":%q,"msg_id":1,"key":%d`, a.Do, a.Key)
	switch a.Do {
	case Write:
		body = fmt.Appendf(body, `,"value":%d`, a.Value)
	case CAS:
		body = fmt.Appendf(body, `,"from":%d,"to":%d`, a.From, a.Value)
	}
	return append(body, '}')
}
