package builtin

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"

	"maelraft/kv"
	"maelraft/maelstrom/service"
)

// fields are the fields of a reply.
type fields = map[string]any

// field returns a required field of a request. A list or a map may be null, which means empty.
func field[T any](r service.Request, name string) (value T, err error) {
	text := r.Field(name)
	if text == nil {
		return value, fmt.Errorf("field %q is missing", name)
	}
	if err := json.Unmarshal(text, &value); err != nil {
		return value, fmt.Errorf("field %q: %w", name, err)
	}
	return value, nil
}

// notNull decodes a number or a string. encoding/json alone would take null for 0 or "".
type notNull[T int64 | string] struct{ value T }

func (n *notNull[T]) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return errors.New("null is not allowed")
	}
	return json.Unmarshal(text, &n.value)
}

// rejected returns the error for a command that the state machine has not executed.
func rejected(status kv.Status) error {
	if status == kv.Full {
		return service.LimitError("not executed: the state has reached its size limit")
	}
	return service.NewError(service.MalformedRequest, "not executed: "+string(status))
}

// digest is the Digest for commands that contain a kv.Value. It hashes their canonical form,
// because Maelstrom's network may reorder the members of an object on its way to another node.
func digest[C any](command C) uint64 {
	text, _ := json.Marshal(command) // the command was marshaled for the log, so this cannot fail
	value, _ := kv.ParseValid(text)  // zero for all commands beyond the limits of one value
	hash := fnv.New64a()
	hash.Write([]byte(value.Canonical()))
	return hash.Sum64()
}
