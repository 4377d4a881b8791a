package services

import (
	"bytes"
	"encoding/json"
)

// entryBytes approximates the memory of a stored value apart from its text.
const entryBytes = 200

// kv has what the key-value services share: the requests and the size limit.
type kv struct {
	bytes, max int
	creates    bool                         // a cas may have create_if_not_exists
	formatFrom func(json.RawMessage) string // formats a cas's from for the text of error 22
}

func (*kv) needs(kind string) ([]string, bool) {
	fields, known := map[string][]string{
		"read": {"key"}, "write": {"key", "value"}, "cas": {"key", "to"}, // a missing from is null
	}[kind]
	return fields, known
}

// take reserves memory. It returns false if that would exceed the limit.
func (s *kv) take(bytes int) bool {
	if s.bytes+bytes > s.max {
		return false
	}
	s.bytes += bytes
	return true
}

// full returns the error for a write that exceeds the limit.
func (s *kv) full() answer {
	return reject(unavailable, "the service is full: it keeps %d bytes at most", s.max)
}

// apply evaluates a request against the key's current value, which is nil if the key does not
// exist. It returns the answer and the value to store, or nil to leave the key unchanged. The
// error texts are Maelstrom's, because nodes parse them.
func (s *kv) apply(r request, old json.RawMessage) (answer, json.RawMessage) {
	kind := r.kind()
	switch {
	case kind == "write":
		return answer{kind: "write_ok"}, r.value("value")
	case kind == "cas" && old == nil && s.creates && r.isSet("create_if_not_exists"):
		return answer{kind: "cas_ok"}, r.value("to")
	case old == nil:
		return refuse(noSuchKey, "key does not exist"), nil
	case kind == "read":
		return answer{kind: "read_ok", fields: fields{"value": old}}, nil
	case !equal(old, r.value("from")):
		from := s.formatFrom(r.value("from"))
		return refuse(otherValue, "current value %s is not %s", printed(old), from), nil
	}
	return answer{kind: "cas_ok"}, r.value("to")
}

// equal compares JSON values. A nil value is absent, and equals only nil.
func equal(a, b json.RawMessage) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	return bytes.Equal(a, b) || canonical(a) == canonical(b)
}
