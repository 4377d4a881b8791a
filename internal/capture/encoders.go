package capture

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"reflect"

	"maelraft/internal/capture/memory"
)

// This file recognizes the output of encoding/json and encoding/gob, which omit unexported fields
// without an error. It decodes into new values, and so does not touch the machine.

// maxMembers is the most fields that a struct is expected to have, as opposed to the keys of a map.
const maxMembers = 64

// encodings are the values that a snapshot may have got from one call of an encoder.
type encodings struct {
	snapshot []byte
	// jsons has the whole snapshot, and its members: a struct may have been made for the snapshot.
	jsons [][]byte
}

func encodingsOf(snapshot []byte) encodings {
	e := encodings{snapshot: snapshot}
	var compact, escaped bytes.Buffer
	if json.Compact(&compact, snapshot) != nil {
		return e
	}
	json.HTMLEscape(&escaped, compact.Bytes()) // as json.Marshal does
	e.jsons = [][]byte{escaped.Bytes()}
	var members map[string]json.RawMessage
	if json.Unmarshal(escaped.Bytes(), &members) != nil || len(members) > maxMembers {
		return e
	}
	for _, member := range members {
		if !isBlank(member) { // which any type would match
			e.jsons = append(e.jsons, member)
		}
	}
	return e
}

// has reports whether an encoder has written the snapshot, or a member, from a value of this type.
// It compares sizes, because gob writes the entries of a map in any order.
func (e encodings) has(t reflect.Type, length int) bool {
	for _, text := range e.jsons {
		if survives(t, length, text, json.Unmarshal, json.Marshal) {
			return true
		}
	}
	return e.jsons == nil && survives(t, length, e.snapshot, gobUnmarshal, gobMarshal)
}

// survives reports whether data passes through a value of a type unchanged. A map or a slice must
// then have the given length.
func survives(
	t reflect.Type, length int, data []byte,
	unmarshal func([]byte, any) error, marshal func(any) ([]byte, error),
) (same bool) {
	_ = try(func() { // the type may have methods of the user
		v := reflect.New(t)
		if unmarshal(data, v.Interface()) != nil {
			return
		}
		if memory.IsCollection(t.Kind()) && v.Elem().Len() != length {
			return
		}
		again, err := marshal(v.Interface())
		same = err == nil && len(again) == len(data)
	})
	return same
}

func gobUnmarshal(data []byte, v any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(v)
}

func gobMarshal(v any) ([]byte, error) {
	var data bytes.Buffer
	err := gob.NewEncoder(&data).Encode(v)
	return data.Bytes(), err
}
