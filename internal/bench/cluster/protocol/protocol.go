// Package protocol validates the lines that a node prints, and describes violations of Maelstrom's
// protocol.
package protocol

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"maelraft/internal/base/diagnose"
	"maelraft/internal/base/jsonl"
)

// Limits of Maelstrom's JSON parser (Jackson 2.17).
const (
	maxNesting      = 1000
	maxNumberDigits = 1000
	// violationExcerpt is how many bytes of a bad line are shown.
	violationExcerpt = 300
)

// Violation is something a node printed that the protocol does not allow.
type Violation struct {
	// Node is the name of the node that printed the line.
	Node string `json:"node"`
	// Line is the line, cut to a readable length.
	Line string `json:"line"`
	// Why says what is wrong with it.
	Why string `json:"why"`
	// Asks states the rule that was broken.
	Asks string `json:"asks"`
	// At is when it was noticed, in nanoseconds since the first operation.
	At time.Duration `json:"at_ns"`
	// Mild marks a violation that Maelstrom tolerates.
	Mild bool `json:"mild,omitempty"`
}

// Error describes the violation in one paragraph. Asks is empty for a malformed reply, whose Why
// already states the rule.
func (v *Violation) Error() string {
	text := fmt.Sprintf("node %s broke the protocol: %s", v.Node, v.Why)
	if v.Asks != "" {
		text += ". The protocol requires: " + v.Asks
	}
	if v.Mild {
		text += ". Maelstrom tolerates this, and so does --maelstrom-quirks"
	}
	if v.Line != "" {
		text += ". The line was: " + v.Line
	}
	return text
}

// Fault is a Violation that has not been attributed to a node and a line yet.
type Fault struct {
	Why, Asks string
	Mild      bool
	Fatal     bool   // the test cannot go on
	Node      string // the responsible node, if not the one that printed the line
}

// By attributes the fault to the node that printed line.
func (f *Fault) By(node string, line []byte) *Violation {
	why := Excerpt([]byte(f.Why)) // it may quote a field of any length
	return &Violation{Node: cmp.Or(f.Node, node), Line: Excerpt(line), Why: why, Asks: f.Asks, Mild: f.Mild}
}

// The rules of the protocol, as violations quote them.
const (
	AskLine    = "one JSON object per line on stdout, and nothing else there (log to stderr)"
	askFields  = `exactly the fields "src", "dest" and "body" (and optionally an integer "id")`
	AskSrc     = "src is the node's own id"
	AskDest    = "dest is a node of this cluster or a client that has sent something"
	AskBody    = "body is a JSON object"
	askLimits  = "at most 1000 levels of nesting and 1000 digits in a number"
	AskService = "requests that a service knows: read, write and cas to lin-kv, seq-kv and lww-kv, and ts to lin-tso"
	AskReply   = "one reply per request, whose in_reply_to is the request's msg_id"
)

// The rules for a client that has been closed.
const (
	AskInTime = "a reply before the client's timeout; Maelstrom silences a node that replies later"
	AskOpen   = "no message to a client once it is closed, after init_ok or an unknown outcome"
)

// AskNoService is the rule of a test in which the services are off.
const AskNoService = "the nodes store and replicate the data themselves"

// Message is a message between nodes, clients or services.
type Message struct {
	Src, Dest string
	Kind      string // the body's type; set for what nodes print
	IsReply   bool   // the body has in_reply_to; set for what nodes print
	Body      []byte // a JSON object, shared and never changed
	// Age is how many writes were missing from the state that a service answered from.
	Age int
}

// PacketType is the type of the messages in which maelraft wrap carries the IP packets of a server.
// They belong to the network, so they say nothing about what a node does.
const PacketType = "ip_packet"

// BodyType returns the type that a body states, or "?" if it has none.
func BodyType(body []byte) string {
	kind, _ := readBody(body)
	return kind
}

func readBody(body []byte) (kind string, isReply bool) {
	var rawKind []byte
	for name, value := range jsonl.Members(body) {
		if name == "type" {
			rawKind = value
		}
		isReply = isReply || name == "in_reply_to"
	}
	kind, ok := jsonl.Unquote(rawKind)
	if !ok {
		kind = "?"
	}
	return kind, isReply
}

// ParseLine parses one line of a node's stdout, without its line ending. With quirks, it tolerates
// what Maelstrom's parser tolerates: invalid UTF-8, control characters in strings, text after the
// object, and a missing or empty body. The result does not alias line.
func ParseLine(line []byte, quirks bool) (Message, *Fault) {
	if encoding := diagnose.Encoding(line); encoding != "" {
		why := "it " + encoding + "; print UTF-8 without a byte order mark"
		return Message{}, &Fault{Why: why, Asks: AskLine}
	}
	if !utf8.Valid(line) {
		if !quirks {
			return Message{}, &Fault{Why: "it is not valid UTF-8", Asks: AskLine}
		}
		line = bytes.ToValidUTF8(line, []byte("\uFFFD"))
	}
	if f := checkLimits(line); f != nil {
		return Message{}, f
	}
	if m, ok := parseWellFormed(line); ok {
		return m, nil
	}
	if quirks {
		line = escapeControls(line)
	}
	fields, f := parseObject(line, quirks)
	if f != nil {
		return Message{}, f
	}
	return readEnvelope(fields, quirks)
}

func parseObject(line []byte, quirks bool) (map[string]json.RawMessage, *Fault) {
	if len(bytes.TrimSpace(line)) == 0 {
		return nil, &Fault{Why: "the line is blank", Asks: AskLine}
	}
	dec := json.NewDecoder(bytes.NewReader(line))
	var fields map[string]json.RawMessage
	if err := dec.Decode(&fields); err != nil {
		if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			return nil, &Fault{Why: "it is a JSON " + typeErr.Value + " and not an object", Asks: AskLine}
		}
		return nil, &Fault{Why: "it is not JSON (" + err.Error() + ")", Asks: AskLine}
	}
	if fields == nil {
		return nil, &Fault{Why: "it is null and not an object", Asks: AskLine}
	}
	if rest := bytes.TrimSpace(line[dec.InputOffset():]); len(rest) > 0 && !quirks {
		return nil, &Fault{Why: describeRest(rest), Asks: AskLine}
	}
	return fields, nil
}

// describeRest says what follows the first JSON object of a line.
func describeRest(rest []byte) string {
	if rest[0] == '{' {
		return "a second object follows the JSON object, without a newline between them"
	}
	return "something follows the JSON object"
}

func readEnvelope(fields map[string]json.RawMessage, quirks bool) (Message, *Fault) {
	var m Message
	for name, raw := range fields {
		switch name {
		case "src", "dest", "body":
		case "id":
			if !isInteger(raw) {
				return m, &Fault{Why: "its id is not an integer", Asks: askFields}
			}
		default:
			return m, &Fault{Why: fmt.Sprintf("it has an extra top-level field %q", name), Asks: askFields}
		}
	}
	var ok bool
	if m.Src, ok = AsString(fields["src"]); !ok {
		return m, &Fault{Why: "its src is missing or not a string", Asks: askFields}
	}
	if m.Dest, ok = AsString(fields["dest"]); !ok {
		return m, &Fault{Why: "its dest is missing or not a string", Asks: askFields}
	}
	body := bytes.TrimSpace(fields["body"])
	switch {
	case quirks && slices.Contains([]string{"", "null", "[]", `""`}, string(body)):
		m.Body = []byte("{}")
	case len(body) == 0:
		return m, &Fault{Why: "it has no body", Asks: askFields}
	case body[0] != '{':
		return m, &Fault{Why: "its body is not an object", Asks: AskBody}
	default:
		m.Body = body
	}
	m.Kind, m.IsReply = readBody(m.Body)
	return m, nil
}

// escapeControls escapes the control characters, such as tabs, in the strings of a JSON text.
func escapeControls(line []byte) (escaped []byte) {
	inString, afterBackslash := false, false
	for _, c := range line {
		if c < ' ' && inString && !afterBackslash {
			escaped = fmt.Appendf(escaped, `\u%04x`, c)
			continue
		}
		if c == '"' && !afterBackslash {
			inString = !inString
		}
		afterBackslash = c == '\\' && !afterBackslash
		escaped = append(escaped, c)
	}
	return escaped
}

// checkLimits scans text that may or may not be JSON for nesting and numbers
// that Maelstrom's parser would refuse.
func checkLimits(line []byte) *Fault {
	depth, digits, inString := 0, 0, false
	for i := 0; i < len(line); i++ {
		c := line[i]
		if inString {
			if c == '\\' {
				i++
			}
			inString = c != '"'
			continue
		}
		if c < '0' || c > '9' {
			digits = 0
		} else if digits++; digits > maxNumberDigits {
			return &Fault{Why: "it holds a number that is too long", Asks: askLimits}
		}
		switch c {
		case '"':
			inString = true
		case '{', '[':
			if depth++; depth > maxNesting {
				return &Fault{Why: "it is nested too deeply", Asks: askLimits}
			}
		case '}', ']':
			depth--
		}
	}
	return nil
}

// AsString returns a JSON string, if it is one.
func AsString(raw json.RawMessage) (string, bool) {
	if len(raw) == 0 || raw[0] != '"' {
		return "", false
	}
	var s string
	err := json.Unmarshal(raw, &s)
	return s, err == nil
}

// isInteger reports whether raw is a JSON number without fraction or exponent.
func isInteger(raw json.RawMessage) bool {
	digits := bytes.TrimPrefix(raw, []byte("-"))
	return len(digits) > 0 && len(bytes.TrimLeft(digits, "0123456789")) == 0
}

// AsInt returns raw as an int64 if it is a JSON integer that fits one.
func AsInt(raw json.RawMessage) (int64, bool) {
	if !isInteger(raw) {
		return 0, false
	}
	n, err := strconv.ParseInt(string(raw), 10, 64)
	return n, err == nil
}

// Excerpt returns the start of a line, with unprintable characters replaced.
func Excerpt(line []byte) string {
	if len(line) == 0 {
		return "(empty)"
	}
	text := bytes.ToValidUTF8(line[:min(len(line), violationExcerpt)], []byte("\uFFFD"))
	shown := strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '\uFFFD'
	}, string(text))
	if len(line) > violationExcerpt {
		shown += fmt.Sprintf("... (%d bytes)", len(line))
	}
	return shown
}

// Names returns the names of n nodes: n0, n1 and so on.
func Names(n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprintf("n%d", i)
	}
	return names
}
