// Command map-node is a Maelstrom node that answers lin-kv from its own map, without Raft. It shows
// how many operations the official Go client and the test bench allow at saturation.
//
// Its nodes share nothing, so the history of more than one is not linearizable.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sync"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"
)

type request struct {
	maelstrom.MessageBody
	Key, Value, From, To json.RawMessage
}

type reply struct {
	maelstrom.MessageBody
	Value json.RawMessage `json:"value,omitempty"`
}

type store struct {
	mu     sync.Mutex
	values map[string]json.RawMessage
}

func (s *store) execute(r request) (out reply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	out.Type, out.InReplyTo = r.Type+"_ok", r.MsgID
	switch value, exists := s.values[string(r.Key)]; {
	case r.Type == "write":
		s.values[string(r.Key)] = r.Value
	case !exists:
		out.Type, out.Code = "error", maelstrom.KeyDoesNotExist
	case r.Type == "read":
		out.Value = value
	case !bytes.Equal(value, r.From):
		out.Type, out.Code = "error", maelstrom.PreconditionFailed
	default:
		s.values[string(r.Key)] = r.To
	}
	return out
}

func main() {
	log.SetOutput(io.Discard) // the client logs every message
	s, node := &store{values: map[string]json.RawMessage{}}, maelstrom.NewNode()
	for _, kind := range []string{"read", "write", "cas"} {
		node.Handle(kind, func(m maelstrom.Message) error {
			var r request
			if err := json.Unmarshal(m.Body, &r); err != nil {
				return err
			}
			return node.Send(m.Src, s.execute(r)) // Reply would encode the body twice
		})
	}
	if err := node.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "map-node:", err)
		os.Exit(1)
	}
}
