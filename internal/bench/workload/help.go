package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Help documents a workload's protocol for the author of a node.
type Help struct {
	// About summarizes the task in one sentence.
	About string
	// Requests are all request types that clients send.
	Requests []Request
	// Examples are operations that together send every request type.
	Examples []Operation
	// Options are suggested flags for a first test, if some expose more bugs than the defaults.
	Options string
}

// Request documents a request type. Means says what the node must do.
type Request struct {
	Type  string
	Means string
	// Answer holds the fields of the example's reply.
	Answer Fields
}

// Exchange is an example request and its reply, both as message bodies.
type Exchange struct {
	Request
	Asked, Answered string
}

// Exchanges runs the examples through a real Client. This guarantees that the help shows the
// requests that clients send, and replies that they accept.
func (h Help) Exchanges() (all []Exchange, err error) {
	client := NewClient("n0", func(ctx context.Context, asked []byte) ([]byte, error) {
		r, answered, err := h.Answer(asked)
		all = append(all, Exchange{r, Readable(asked), Readable(answered)})
		return answered, err
	})
	for _, o := range h.Examples {
		if err := o.Invoke(context.Background(), client); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Answer returns the example reply for the type of the given request.
func (h Help) Answer(asked []byte) (Request, []byte, error) {
	var head struct {
		Type  string
		MsgID int `json:"msg_id"`
	}
	if err := json.Unmarshal(asked, &head); err != nil {
		return Request{}, nil, err
	}
	i := slices.IndexFunc(h.Requests, func(r Request) bool { return r.Type == head.Type })
	if i < 0 {
		return Request{}, nil, fmt.Errorf("the help does not mention %s", head.Type)
	}
	body := Fields{"type": head.Type + "_ok", "in_reply_to": head.MsgID}
	maps.Copy(body, h.Requests[i].Answer)
	answered, err := json.Marshal(body)
	return h.Requests[i], answered, err
}

// Readable formats a message body with type first, and msg_id and in_reply_to last.
func Readable(body []byte) string {
	var fields map[string]json.RawMessage
	if json.Unmarshal(body, &fields) != nil {
		return string(body)
	}
	names := slices.Sorted(maps.Keys(fields))
	place := map[string]int{"type": -1, "msg_id": 1, "in_reply_to": 2}
	slices.SortStableFunc(names, func(a, b string) int { return place[a] - place[b] })
	parts := []string{}
	for _, name := range names {
		parts = append(parts, fmt.Sprintf("%q:%s", name, fields[name]))
	}
	return "{" + strings.Join(parts, ",") + "}"
}
