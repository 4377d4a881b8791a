package jsonl

import (
	"bytes"
	"encoding/json"
)

// Marshal is json.Marshal without the escapes for HTML, which would make each <, > and & six bytes
// long, and a request that was accepted too long for the lines between nodes.
func Marshal(v any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(v)
	return bytes.TrimSuffix(b.Bytes(), []byte{'\n'}), err
}

// AppendString appends s as a JSON string.
func AppendString(to []byte, s string) []byte {
	for i := range len(s) {
		if !isPlain[s[i]] {
			text, _ := Marshal(s) // marshaling a string cannot fail
			return append(to, text...)
		}
	}
	return append(append(append(to, '"'), s...), '"')
}

// AppendMessage appends a message without a line end. The body must be JSON on one line.
func AppendMessage(to []byte, src, dest string, body []byte) []byte {
	to = AppendString(append(to, `{"src":`...), src)
	to = AppendString(append(to, `,"dest":`...), dest)
	return append(append(append(to, `,"body":`...), body...), '}')
}

// OneLine returns valid JSON without line ends, copying it only if it has any. Some programs take a
// lone carriage return for the end of a line.
func OneLine(valid []byte) []byte {
	if bytes.IndexByte(valid, '\n') < 0 && bytes.IndexByte(valid, '\r') < 0 {
		return valid
	}
	var b bytes.Buffer
	_ = json.Compact(&b, valid)
	return b.Bytes()
}

// Excerpt returns the beginning of a line, for a log or an error.
func Excerpt(line []byte) string {
	const most = 200
	if len(line) > most {
		return string(bytes.ToValidUTF8(line[:most], []byte("?"))) + "..."
	}
	return string(bytes.ToValidUTF8(line, []byte("?")))
}
