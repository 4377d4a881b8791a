package kv

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"
	"unsafe"

	"maelraft/internal/base/canonical"
)

// The limits of a value. Maelstrom's parser allows twice the depth and digits, which leaves a
// margin for the message around a value.
const (
	// MaxDepth limits the nesting of arrays and objects.
	MaxDepth = 500
	// MaxDigits limits the decimal digits of a number, including its exponent, both as written and
	// in its canonical form.
	MaxDigits = 500
	// MaxMembers limits the total number of objects and object members in a value, because members
	// have to be sorted.
	MaxMembers = 1 << 16
)

// The errors of ParseValue. A syntax error is a wrapped *json.SyntaxError instead.
var (
	// ErrTooDeep means that a value is nested deeper than MaxDepth.
	ErrTooDeep = fmt.Errorf("kv: JSON nested deeper than %d", MaxDepth)
	// ErrNumberTooLong means that a number has more than MaxDigits digits.
	ErrNumberTooLong = fmt.Errorf("kv: number of more than %d digits", MaxDigits)
	// ErrTooManyMembers means that a value has more than MaxMembers objects and members.
	ErrTooManyMembers = fmt.Errorf("kv: more than %d objects and members of objects", MaxMembers)
	// ErrInvalidUTF8 means that the text is not UTF-8, as RFC 8259 §8.1 requires. Another JSON
	// implementation could not return such a text unchanged.
	ErrInvalidUTF8 = errors.New("kv: JSON is not valid UTF-8")
)

// Value is one JSON value. It is immutable and shares no memory with the text that it was parsed
// from. The zero Value is no JSON value at all, not even null, and equals only itself. Values are
// compared with Equal; == also compares the spelling.
type Value struct {
	raw   string // as written, without white space; canonical if that is much shorter
	canon string // the canonical form (internal/base/canonical); often shares memory with raw
}

// ParseValue parses exactly one JSON text (RFC 8259), which may have white space around it. For any
// input, it takes linear time and at most four times the text's size in memory.
//
// It accepts duplicate member names. The last one wins, as in most parsers (RFC 8259 §4 leaves this
// open).
func ParseValue(text []byte) (Value, error) {
	if isPlain(text) {
		return plain(text), nil
	}
	return parseAny(text)
}

func parseAny(text []byte) (Value, error) {
	seen, err := scan(text)
	switch {
	case err != nil:
		return Value{}, err
	case !utf8.Valid(text):
		return Value{}, ErrInvalidUTF8
	case !json.Valid(text):
		var raw json.RawMessage
		return Value{}, fmt.Errorf("kv: not JSON: %w", json.Unmarshal(text, &raw))
	}
	return newValue(text, seen)
}

// ParseValid is ParseValue for a text that is known to be JSON in UTF-8.
func ParseValid(text []byte) (Value, error) {
	if isPlain(text) {
		return plain(text), nil
	}
	seen, err := scan(text)
	if err != nil {
		return Value{}, err
	}
	return newValue(text, seen)
}

func plain(text []byte) Value {
	s := string(text)
	return Value{raw: s, canon: s}
}

// newValue returns the Value of a valid text. Canonicalization can add digits to a number, so it
// checks the limits again: ParseValue must accept every canonical form.
func newValue(text []byte, seen scanResult) (Value, error) {
	if seen.spaced {
		var compact bytes.Buffer
		_ = json.Compact(&compact, text) // it is valid
		text = compact.Bytes()
	}
	v := plain(text)
	if !seen.varied {
		return v, nil
	}
	canon := canonical.Of(text)
	if _, err := scan(canon); err != nil {
		return Value{}, err
	}
	if string(canon) != v.raw {
		v.canon = textOf(canon)
	}
	if len(v.raw) > longest(len(v.canon)) {
		v.raw = v.canon
	}
	return v, nil
}

// textOf converts an unshared byte slice to a string. It avoids the copy unless that would waste
// much capacity.
func textOf(b []byte) string {
	if cap(b) > len(b)+len(b)/4 {
		return string(b)
	}
	return unsafe.String(unsafe.SliceData(b), len(b))
}

// longest returns the length of the longest spelling that is preserved, given the length of the
// canonical form.
func longest(length int) int { return length + length/4 + 64 }

// Equal reports whether v and w are the same JSON value, however they are spelled.
func (v Value) Equal(w Value) bool { return v.canon == w.canon }

// IsZero reports whether v is the zero Value. The omitzero option of encoding/json calls it.
func (v Value) IsZero() bool { return v.raw == "" }

// Canonical returns the canonical form of v: one line of JSON that is the same for all spellings,
// and so can be a map key. It is empty only for the zero Value.
func (v Value) Canonical() string { return v.canon }

// String returns v as it was written, without white space between tokens, or its canonical form if
// that is much shorter. ParseValue accepts the result. Use it in replies, because encoding/json
// would escape <, > and & in strings.
func (v Value) String() string { return v.raw }

// MarshalJSON implements json.Marshaler with the text of String, and null for the zero Value.
func (v Value) MarshalJSON() ([]byte, error) {
	if v.IsZero() {
		return []byte("null"), nil
	}
	return []byte(v.raw), nil
}

// UnmarshalJSON implements json.Unmarshaler with ParseValue.
func (v *Value) UnmarshalJSON(text []byte) error {
	parsed, err := ParseValue(text)
	if err != nil {
		return err
	}
	*v = parsed
	return nil
}

// isPlain is the fast path for the most common values: non-negative integers of up to 18 digits,
// and printable ASCII strings without escapes. Such a text is valid, within the limits, and
// canonical. BenchmarkParseValue and FuzzParseValue compare it with parseAny.
func isPlain(text []byte) bool {
	if n := len(text); n >= 2 && text[0] == '"' && text[n-1] == '"' {
		return !slices.ContainsFunc(text[1:n-1], func(c byte) bool { return c < ' ' || c > '~' || c == '"' || c == '\\' })
	}
	const digitsOfInt64 = 18
	if n := len(text); n == 0 || n > digitsOfInt64 || (text[0] == '0' && n > 1) {
		return false
	}
	return !slices.ContainsFunc(text, func(c byte) bool { return c < '0' || c > '9' })
}

// scanResult says which normalization a text may need.
type scanResult struct {
	spaced bool // there may be white space between tokens
	varied bool // it may not be its own canonical form
}

// scan checks the limits before the text is validated, and finds out whether it needs compaction or
// canonicalization. It does not recurse. Its result for invalid JSON is irrelevant.
func scan(text []byte) (seen scanResult, err error) {
	depth, digits, members := 0, 0, 0
	for i := 0; i < len(text); i++ {
		switch c := text[i]; c {
		case '"':
			end := canonical.StringEnd(text, i)
			seen.varied = seen.varied || bytes.IndexByte(text[i:end], '\\') >= 0
			i = end - 1
		case '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
			if digits++; digits > MaxDigits {
				return seen, ErrNumberTooLong
			}
		case '[', '{':
			if depth++; depth > MaxDepth {
				return seen, ErrTooDeep
			}
			if c == '{' {
				seen.varied = true
				members++
			}
		case ']', '}':
			depth--
		case ',':
			digits = 0 // a comma always separates two numbers
		case ':':
			members++
		case ' ', '\t', '\r', '\n':
			seen.spaced = true
		case '.', '-', 'E', 'e': // also matches the e of true and false, which is harmless
			seen.varied = true
		}
	}
	if members > MaxMembers {
		return seen, ErrTooManyMembers
	}
	return seen, nil
}
