package stdio

import (
	"bytes"
	"encoding/base64"
	"fmt"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
)

// Send escapes <, >, &, U+2028 and U+2029 as six bytes each. That would change the bytes of a
// command between nodes, and could make its line too long to be read. So a message between nodes
// that has one of these characters travels in base64:
//
//	{"type":"packed","data":"eyJ0eXBlIjoi..."}

var escapedBySend = [][]byte{{'<'}, {'>'}, {'&'}, []byte("\u2028"), []byte("\u2029")}

// pack returns a body that Send leaves unchanged: the same one, if possible.
func pack(body []byte) []byte {
	for _, character := range escapedBySend {
		if bytes.Contains(body, character) {
			text := []byte(`{"type":"` + backend.TypePacked + `","data":"`)
			return append(base64.StdEncoding.AppendEncode(text, body), `"}`...)
		}
	}
	return body
}

// unpack is the inverse of pack.
func unpack(body jsonl.Object) (jsonl.Object, error) {
	if body.Type() != backend.TypePacked {
		return body, nil
	}
	data, _ := body.String("data")
	text, err := base64.StdEncoding.DecodeString(data)
	if err != nil {
		return jsonl.Object{}, fmt.Errorf("packed message: %w", err)
	}
	return jsonl.ParseObject(text)
}
