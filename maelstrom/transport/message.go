package transport

import (
	"bytes"
	"encoding/json"
	"errors"
	"iter"
	"strconv"
	"strings"
)

// message is a line of Maelstrom's protocol: {"src":"n1","dest":"n2","body":{"type":"read",...}}.
type message struct {
	src, dest string
	body      []byte
}

var errNoMessage = errors.New("it has no dest that is a string, or no body that is an object")

// parseMessage reads a line, to which the result refers.
func parseMessage(line []byte) (message, error) {
	if !json.Valid(line) {
		return message{}, errors.New("it is not JSON")
	}
	return readMessage(line)
}

// readMessage is parseMessage for a line that a peer has looked at.
func readMessage(line []byte) (message, error) {
	m := message{
		src: text(find(line, "src")), dest: text(find(line, "dest")), body: find(line, "body"),
	}
	if m.dest == "" || !isObject(m.body) {
		return message{}, errNoMessage
	}
	return m, nil
}

// formatMessage returns a line, without its end. The body must be JSON without line ends.
func formatMessage(m message) []byte {
	line := make([]byte, 0, len(m.body)+len(m.src)+len(m.dest)+40)
	line = append(append(line, `{"src":`...), quote(m.src)...)
	line = append(append(line, `,"dest":`...), quote(m.dest)...)
	return append(append(append(line, `,"body":`...), m.body...), '}')
}

// withoutCodeZero prepares a reply for a Maelstrom node or client. It replaces the error code 0
// (timeout) by 13, which also leaves the outcome open: Maelstrom's Go client takes 0 for success.
// Clients that use HTTP get 0, with the status 504.
func withoutCodeZero(reply []byte) []byte {
	if codeOf(reply) != "0" {
		return reply
	}
	return set(reply, "code", []byte("13"))
}

// formatError returns the body of a reply that says what went wrong, with one of Maelstrom's codes.
func formatError(code int, why string) []byte {
	return []byte(`{"type":"error","code":` + strconv.Itoa(code) + `,"text":` + quote(why) + `}`)
}

// members yields the names, still quoted, and the values of an object. What is not valid JSON gives
// something or other, and does no harm.
//
// With encoding/json an object would lose the order of its members, and < would become \u003c. What
// clients and nodes say to each other is not ours to change.
func members(object []byte) iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		if !isObject(object) {
			return
		}
		for rest := object[1:]; ; {
			var name, value []byte
			name, rest = next(rest)
			value, rest = next(rest)
			if len(value) == 0 || !yield(name, value) {
				return
			}
		}
	}
}

// next returns the first value in a text that goes on after it.
func next(text []byte) (value, rest []byte) {
	for len(text) > 0 && strings.IndexByte(" \t\r\n,:", text[0]) >= 0 { // bytes.TrimLeft takes longer
		text = text[1:]
	}
	depth := 0
	for i := 0; i < len(text); {
		c := text[i]
		switch {
		case c == '"':
			i += lenString(text[i:])
		case c == '{' || c == '[':
			i, depth = i+1, depth+1
		case depth == 0 && strings.IndexByte(" \t\r\n,:}]", c) >= 0:
			return text[:i], text[i:] // after a number, true, false or null
		case c == '}' || c == ']':
			i, depth = i+1, depth-1
		default:
			i++
			continue
		}
		if depth == 0 {
			return text[:i], text[i:]
		}
	}
	return text, nil
}

// lenString returns the length of the string with which a text begins, quotes included.
func lenString(text []byte) int {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '"':
			return i + 1
		case '\\':
			i++ // what is escaped does not end the string
		}
	}
	return len(text)
}

// find returns the value of a member, or nil.
func find(object []byte, name string) []byte {
	for quoted, value := range members(object) {
		if isNamed(quoted, name) {
			return value
		}
	}
	return nil
}

// set returns an object in which a member has another value, or, if that is nil, is missing.
func set(object []byte, name string, value []byte) []byte {
	changed := make([]byte, 1, len(object)+len(name)+len(value)+4)
	add := func(quoted, value []byte) {
		if len(changed) > 1 {
			changed = append(changed, ',')
		}
		changed = append(append(append(changed, quoted...), ':'), value...)
	}
	changed[0] = '{'
	for quoted, old := range members(object) {
		if !isNamed(quoted, name) {
			add(quoted, old)
		}
	}
	if value != nil {
		add([]byte(quote(name)), value)
	}
	return append(changed, '}')
}

// isNamed compares a name, still quoted, with one that has letters only, and makes no string of it:
// an object may have a hundred thousand. Letters have one escape, as in \u0061.
func isNamed(quoted []byte, name string) bool {
	rest := bytes.TrimPrefix(quoted, []byte{'"'})
	for i := range len(name) {
		switch {
		case len(rest) > 0 && rest[0] == name[i]:
			rest = rest[1:]
		case len(rest) > 6 && rest[0] == '\\' && rest[1] == 'u' && code(rest[2:6]) == int(name[i]):
			rest = rest[6:]
		default:
			return false
		}
	}
	return string(rest) == `"`
}

// code returns the character that four hexadecimal digits stand for, or less than nothing.
func code(digits []byte) int {
	n, err := strconv.ParseUint(string(digits), 16, 16)
	if err != nil {
		return -1
	}
	return int(n)
}

func isObject(value []byte) bool { return len(value) > 0 && value[0] == '{' }

// text returns the string that a value is, or "".
func text(value []byte) (s string) {
	switch {
	case len(value) < 2 || value[0] != '"':
	case bytes.IndexByte(value, '\\') < 0:
		s = string(value[1 : len(value)-1])
	default:
		_ = json.Unmarshal(value, &s)
	}
	return s
}

// integer returns the number that a value is, if it is whole.
func integer(value []byte) (n int64, ok bool) {
	n, err := strconv.ParseInt(string(value), 10, 64)
	return n, err == nil
}

func quote(s string) string {
	text, _ := json.Marshal(s) // every string has JSON
	return string(text)
}
