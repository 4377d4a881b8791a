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

// encodings are the texts that a snapshot may have got from one call of an encoder.
type encodings struct {
	// texts has the whole snapshot at "", and each member of a JSON object at "." and its name,
	// because a struct may have been made for the snapshot.
	texts     map[string][]byte
	unmarshal func([]byte, any) error
	marshal   func(any) ([]byte, error)
}

func encodingsOf(snapshot []byte) encodings {
	var compact, escaped bytes.Buffer
	if json.Compact(&compact, snapshot) != nil {
		return encodings{map[string][]byte{"": snapshot}, gobUnmarshal, gobMarshal}
	}
	json.HTMLEscape(&escaped, compact.Bytes()) // as json.Marshal does
	e := encodings{map[string][]byte{"": escaped.Bytes()}, json.Unmarshal, json.Marshal}
	var members map[string]json.RawMessage
	if json.Unmarshal(escaped.Bytes(), &members) != nil || len(members) > maxMembers {
		return e
	}
	for name, member := range members {
		e.texts["."+name] = member
	}
	return e
}

// has reports whether an encoder has written the snapshot, or a member, from a value of this type.
// A map or a slice must have the given length.
func (e encodings) has(t reflect.Type, length int) bool {
	for place, text := range e.texts {
		if isBlank(text) {
			continue // any type would match
		}
		v, isExact := e.decode(place, t)
		if isExact && (!memory.IsCollection(t.Kind()) || v.Len() == length) {
			return true
		}
	}
	return false
}

// decode returns a text as a value of a type, and reports whether that value gives the text again.
// It compares tallies, because gob writes the entries of a map in any order.
func (e encodings) decode(place string, t reflect.Type) (_ reflect.Value, isExact bool) {
	v := reflect.New(t)
	_ = try(func() { // the type may have methods of the user
		if e.unmarshal(e.texts[place], v.Interface()) != nil {
			return
		}
		again, err := e.marshal(v.Interface())
		isExact = err == nil && tallyOf(again) == tallyOf(e.texts[place])
	})
	return v.Elem(), isExact
}

func gobUnmarshal(data []byte, v any) error {
	return gob.NewDecoder(bytes.NewReader(data)).Decode(v)
}

func gobMarshal(v any) ([]byte, error) {
	var data bytes.Buffer
	err := gob.NewEncoder(&data).Encode(v)
	return data.Bytes(), err
}
