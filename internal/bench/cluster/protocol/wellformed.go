package protocol

import (
	"bytes"

	"github.com/tidwall/gjson"

	"maelraft/internal/base/jsonl"
)

// parseWellFormed parses a line that breaks no rule, several times faster than encoding/json. It
// reports false for any other line, whose fault ParseLine then finds. The line must be valid UTF-8
// within the limits of checkLimits.
func parseWellFormed(line []byte) (m Message, ok bool) {
	if !gjson.ValidBytes(line) {
		return m, false
	}
	var src, dest, body []byte
	for name, value := range jsonl.Members(line) {
		switch {
		case name == "src":
			src = value
		case name == "dest":
			dest = value
		case name == "body":
			body = value
		case name != "id" || !isInteger(value):
			return m, false
		}
	}
	var hasSrc, hasDest bool
	m.Src, hasSrc = jsonl.Unquote(src)
	m.Dest, hasDest = jsonl.Unquote(dest)
	m.Body = bytes.Clone(body)
	m.Kind, m.IsReply = readBody(body)
	return m, hasSrc && hasDest && bytes.HasPrefix(body, []byte("{"))
}

// Field returns the value of a field of a valid body, or nil. As in Maelstrom, the name must match
// exactly, and the last of several counts.
func Field(body []byte, name string) (value []byte) {
	for each, v := range jsonl.Members(body) {
		if each == name {
			value = v
		}
	}
	return value
}
