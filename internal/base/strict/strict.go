// Package strict finds the fields of a request that its receiver would ignore. The client may
// believe that such a field is stored, or that it is a condition, so a write with one is refused.
//
// Many clients send one struct with all of its fields in every request. So a field that another
// request of the service has may be present with a zero value. In any other field a zero may be a
// condition, as in "overwrite":false.
package strict

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"maelraft/internal/base/jsonl"
)

// Fields reports whether some request of a service has a top-level field. Nil has none.
type Fields func(name string) bool

// Named returns the Fields with some names.
func Named(names ...string) Fields {
	return func(name string) bool { return slices.Contains(names, name) }
}

// commonFields are those of Maelstrom's messages, and of the requests that every service has.
var commonFields = Named(
	"id", "src", "dest", "body", "code", "text",
	"node_id", "node_ids", "node", "address", "addresses", "voters",
)

// isUnused reports whether a top-level field is only what is left of another request.
func (f Fields) isUnused(name string, value []byte) bool {
	isOfService := commonFields(name) || f != nil && f(name)
	return isOfService && IsZero(value)
}

// Only returns an error if a request has a field that is neither known, nor one of the protocol,
// nor one of the service with a zero value.
func Only(body jsonl.Object, ofService Fields, known ...string) error {
	var unknown []string
	last := map[string][]byte{} // of duplicates, the last one counts
	for name, value := range body.All {
		if !isProtocolField(name) && !slices.Contains(known, name) {
			unknown = append(unknown, name)
			last[name] = value
		}
	}
	for _, name := range unknown {
		if value, isNew := last[name]; isNew && !ofService.isUnused(name, value) {
			return unknownField(body.Type(), name)
		}
		delete(last, name) // a value may be large, so it is read only once
	}
	return nil
}

func isProtocolField(name string) bool {
	return name == "type" || name == "msg_id" || name == "in_reply_to"
}

var errClientInBody = errors.New(`not executed: the field "client" has no effect in the body; ` +
	"over HTTP, name the client in the URL, as ?client=NAME")

func unknownField(requestType, path string) error {
	if path == "client" {
		return errClientInBody
	}
	return fmt.Errorf("not executed: %.64s has no field %.200q; correct or remove it",
		requestType, path)
}

// IsZero reports whether a valid JSON value is null, false, a zero, "", [], Go's zero time, or an
// object of only such values.
func IsZero(value []byte) bool { return isZero(value, maxZeroDepth) }

// zeroTime is an unset time.Time, which even the tag omitempty does not leave out.
const zeroTime = `"0001-01-01T00:00:00Z"`

// maxZeroDepth bounds the work for a value, because each level of objects reads it again.
const maxZeroDepth = 16

func isZero(value []byte, depth int) bool {
	switch value[0] {
	case 'n', 'f':
		return true
	case '"':
		return len(value) == len(`""`) || string(value) == zeroTime
	case '[':
		return bytes.TrimSpace(value[1:])[0] == ']'
	case '{':
		for _, member := range jsonl.Members(value) {
			if depth == 0 || !isZero(member, depth-1) {
				return false
			}
		}
		return true
	}
	rest := bytes.TrimLeft(value, "-0.")
	return len(rest) == 0 || rest[0] == 'e' || rest[0] == 'E'
}
