package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/workload"
)

// offset is an offset in a reply.
type offset int64

// UnmarshalJSON rejects null, which encoding/json would read as 0.
func (o *offset) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return errors.New("expected an integer, got null")
	}
	return json.Unmarshal(text, (*int64)(o))
}

// offsets is an object of offsets by key.
type offsets map[string]int64

// messages is an object of messages by key.
type messages map[string][]logs.Message

// errNull rejects null in place of an object, which is how a nil map is encoded.
var errNull = errors.New("expected an object, got null")

// UnmarshalJSON rejects null. So does Maelstrom, although it accepts null for an empty list.
func (o *offsets) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return errNull
	}
	if err := json.Unmarshal(text, new(map[string]offset)); err != nil {
		return err
	}
	return json.Unmarshal(text, (*map[string]int64)(o))
}

// UnmarshalJSON rejects null.
func (m *messages) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return errNull
	}
	return json.Unmarshal(text, (*map[string][]logs.Message)(m))
}

// count returns how many messages there are.
func (m messages) count() (n int) {
	for _, list := range m {
		n += len(list)
	}
	return n
}

// last returns the highest offset of each key that has messages.
func (m messages) last() offsets {
	last := offsets{}
	for key, list := range m {
		for _, one := range list {
			last[key] = max(last[key], one.Offset)
		}
	}
	return last
}

// beginning returns the position at the start of the given keys.
func beginning(keys []string) offsets {
	next := offsets{}
	for _, key := range keys {
		next[key] = 0
	}
	return next
}

// position returns the offset at which the client's next poll starts, by assigned key.
func position(client *workload.Client) offsets {
	if client.Session == nil {
		client.Session = offsets{}
	}
	return client.Session.(offsets)
}

// poll requests messages from the client's position on, and advances the position past them.
func poll(ctx context.Context, client *workload.Client) (got messages, err error) {
	next := position(client)
	err = client.Call(ctx, "poll", workload.Fields{"offsets": next}, workload.Fields{"msgs": &got})
	if err != nil {
		return nil, err
	}
	for key, list := range got {
		if list == nil && !client.Lenient {
			got[key] = []logs.Message{}
			err := client.NullList(&workload.Malformed{
				Why:   fmt.Sprintf("its poll_ok has null as the messages of key %.50q", key),
				Asks:  `"msgs" has a list for each key, or omits the key`,
				Reply: client.LastReply(),
			})
			if err != nil {
				return nil, err
			}
		}
		end := next[key]
		for _, one := range list {
			end = max(end, one.Offset+1)
		}
		next[key] = end
	}
	return got, nil
}
