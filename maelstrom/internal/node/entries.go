package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/base/jsonl"
	"maelraft/maelstrom/service"
	"maelraft/raft/session"
)

// Entries takes a service's requests to log entries and on to commands, as a node does, but without
// a node. Package servicetest uses it.
type Entries[C, R any] struct{ service service.Service[C, R] }

// NewEntries validates a service.
func NewEntries[C, R any](s service.Service[C, R]) (Entries[C, R], error) {
	if _, err := NewService(s); err != nil {
		return Entries[C, R]{}, err
	}
	s = withDefaults(s)
	s.Codec = checkedCodec(s.Codec)
	return Entries[C, R]{s}, nil
}

// Encode returns the kind and the entry of a request. A Local request has no entry.
func (e Entries[C, R]) Encode(body []byte, id int64) (service.Kind, []byte, error) {
	object, err := jsonl.ParseObject(body)
	if err != nil {
		return 0, nil, err
	}
	r := &request{Request: backend.Request{Client: "c1", ID: id, Body: object}, typ: object.Type()}
	kind := e.service.Ops[r.typ]
	switch {
	case r.typ == "":
		return 0, nil, errors.New("the body has no type that is a string")
	case kind == 0:
		return 0, nil, fmt.Errorf("unknown type %q: the service has %s",
			r.typ, strings.Join(slices.Sorted(maps.Keys(e.service.Ops)), ", "))
	case kind == service.Local:
		return kind, nil, nil
	}
	op, err := e.service.Decode((&executor[C, R]{name: "n1"}).serviceRequest(r))
	if err != nil {
		return 0, nil, fmt.Errorf("the service rejects it: %w", err)
	}
	entry, err := e.service.Codec.Encode(
		session.Command[C]{Client: r.Client, ID: uint64(id), Seen: 1, Op: op})
	if err != nil {
		return 0, nil, fmt.Errorf("its command cannot be encoded: %w", err)
	}
	return kind, entry, nil
}

// Decode returns the command in an entry.
func (e Entries[C, R]) Decode(entry []byte) (C, error) {
	command, err := e.service.Codec.Decode(entry)
	return command.Op, err
}
