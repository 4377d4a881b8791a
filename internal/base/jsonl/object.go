// Package jsonl reads and writes Maelstrom's protocol: one JSON message per line. It has the only
// message parser and the only line reader of the node and the transport.
//
// The parser uses gjson rather than encoding/json, which would take "SRC" for "src", take a missing
// number for 0 and copy every value. Names match exactly, values stay raw, and of duplicate names
// the last one counts, as in Maelstrom's own parser. Most lines take a shorter way (usual.go).
package jsonl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"unicode/utf8"
	"unsafe"

	"github.com/tidwall/gjson"
)

const (
	// MaxDepth limits the nesting of a line. It leaves room for a value that is 500 deep inside a
	// command, a log entry, an append and a relay.
	MaxDepth = 508
	// MaxFields limits the members of an envelope or a body, not counting those inside values.
	MaxFields = 256
)

// Reasons why a text is not accepted.
var (
	ErrTooDeep       = errors.New("the JSON is nested too deeply")
	ErrNotUTF8       = errors.New("the text is not valid UTF-8")
	ErrNotJSON       = errors.New("the text is not JSON")
	ErrNotObject     = errors.New("the JSON is not an object")
	ErrTooManyFields = fmt.Errorf("the object has more than %d fields", MaxFields)
)

// Object is a JSON object split into its members. It refers to the text that it was parsed from,
// which must not change while the Object is in use.
type Object struct {
	text   []byte
	fields []field
	typ    string // see Type; each layer of a node asks for it
}

func newObject(text []byte, fields []field) Object {
	o := Object{text: text, fields: fields}
	o.typ, _ = o.String("type")
	return o
}

// field locates a member by its offsets, so it also applies to a copy of the text.
type field struct {
	name, value span // the name includes its quotes
	isEscaped   bool // the name has an escape sequence
}

type span struct{ start, end int }

func spanOf(r gjson.Result) span { return span{r.Index, r.Index + len(r.Raw)} }

func (o *Object) name(f *field) string {
	quoted := view(o.text[f.name.start:f.name.end])
	if f.isEscaped {
		return gjson.Parse(quoted).Str
	}
	return quoted[1 : len(quoted)-1]
}

func (o *Object) value(f *field) []byte { return o.text[f.value.start:f.value.end:f.value.end] }

// Validate checks that text is one JSON value in UTF-8, nested at most maxDepth deep.
func Validate(text []byte, maxDepth int) error {
	switch {
	case deeperThan(text, maxDepth): // first, because gjson recurses
		return ErrTooDeep
	case !utf8.Valid(text):
		return ErrNotUTF8
	case !gjson.ValidBytes(text):
		return ErrNotJSON
	}
	return nil
}

// ParseObject validates text and splits it.
func ParseObject(text []byte) (Object, error) {
	if o, ok := parseUsualObject(text); ok {
		return o, nil
	}
	return parseAnyObject(text)
}

func parseAnyObject(text []byte) (Object, error) {
	if err := Validate(text, MaxDepth); err != nil {
		return Object{}, err
	}
	return Split(text)
}

// Split is ParseObject for a text that has been validated, such as a member of another Object.
func Split(valid []byte) (Object, error) {
	valid = bytes.TrimSpace(valid)
	if len(valid) == 0 || valid[0] != '{' {
		return Object{}, ErrNotObject
	}
	fields := make([]field, 0, usualBody)
	gjson.Parse(view(valid)).ForEach(func(name, value gjson.Result) bool {
		isEscaped := len(name.Str) != len(name.Raw)-len(`""`)
		fields = append(fields, field{spanOf(name), spanOf(value), isEscaped})
		return len(fields) <= MaxFields
	})
	if len(fields) > MaxFields {
		return Object{}, ErrTooManyFields
	}
	return newObject(valid, fields), nil
}

// Members iterates over the names and raw values of a validated text, in order and with duplicates.
// Both refer to the text. A value that is not an object has no members.
func Members(valid []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		valid := bytes.TrimSpace(valid)
		if len(valid) == 0 || valid[0] != '{' {
			return
		}
		gjson.Parse(view(valid)).ForEach(func(name, value gjson.Result) bool {
			end := value.Index + len(value.Raw)
			return yield(name.Str, valid[value.Index:end:end])
		})
	}
}

// Elements is Members for an array.
func Elements(valid []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		valid := bytes.TrimSpace(valid)
		if len(valid) == 0 || valid[0] != '[' {
			return
		}
		gjson.Parse(view(valid)).ForEach(func(i, value gjson.Result) bool {
			end := value.Index + len(value.Raw)
			return yield(int(i.Num), valid[value.Index:end:end])
		})
	}
}

// Peek returns the raw value of the first member with a plain name, or nil, without validating or
// splitting the text. It is for labels and refusals, where a full parse would cost too much.
func Peek(text []byte, name string) []byte {
	value := gjson.Get(view(text), name)
	if value.Index == 0 || value.Raw == "" {
		return nil
	}
	return text[value.Index:][:len(value.Raw)]
}

// view returns text as a string without copying it. gjson's functions for bytes copy their input.
func view(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

// Text returns the JSON of the whole object.
func (o Object) Text() []byte { return o.text }

// Clone returns a copy that does not refer to the original text.
func (o Object) Clone() Object { return o.In(bytes.Clone(o.text)) }

// In returns the object that refers to another text, which must be equal to its own.
func (o Object) In(text []byte) Object { return Object{text, o.fields, o.typ} }

// All iterates over the names and raw values of the members, in order and with duplicates.
func (o Object) All(yield func(name string, value []byte) bool) {
	for i := range o.fields {
		if f := &o.fields[i]; !yield(o.name(f), o.value(f)) {
			return
		}
	}
}

// Get returns the raw value of a member, or nil if it is missing.
func (o Object) Get(name string) []byte {
	for i := len(o.fields) - 1; i >= 0; i-- {
		if f := &o.fields[i]; o.name(f) == name {
			return o.value(f)
		}
	}
	return nil
}

// String returns a member that is a string.
func (o Object) String(name string) (s string, ok bool) { return Unquote(o.Get(name)) }

// Int returns a member that is written as an integer and fits into an int64.
func (o Object) Int(name string) (n int64, ok bool) {
	value := o.Get(name)
	if value == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(view(value), 10, 64)
	return n, err == nil
}

// IsTrue reports whether a member is the literal true.
func (o Object) IsTrue(name string) bool { return string(o.Get(name)) == "true" }

// Type returns the type of a message body, or "" if it has none that is a string.
func (o Object) Type() string { return o.typ }

// With returns the JSON of the object with one member set to a raw value, or removed if value is
// nil. The other members keep their order and their values as written.
func (o Object) With(name string, value []byte) []byte {
	text := append(make([]byte, 0, len(o.text)+len(name)+len(value)+4), '{')
	add := func(name string, value []byte) {
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = append(append(AppendString(text, name), ':'), value...)
	}
	for other, value := range o.All {
		if other != name {
			add(other, value)
		}
	}
	if value != nil {
		add(name, value)
	}
	return append(text, '}')
}

// Unquote returns a copy of the content of a valid JSON value, if the value is a string.
func Unquote(value []byte) (s string, ok bool) {
	if len(value) < 2 || value[0] != '"' {
		return "", false
	}
	if bytes.IndexByte(value, '\\') < 0 {
		return string(value[1 : len(value)-1]), true
	}
	var unescaped string // not s, which would then be allocated in every call
	err := json.Unmarshal(value, &unescaped)
	return unescaped, err == nil
}
