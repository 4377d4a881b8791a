package kv

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"strings"
	"unicode/utf8"

	"maelraft/internal/base/canonical"
)

// Data of format 2, which release 1 wrote, differs in three ways:
//
//   - Its canonical form wrote every control character as \u00xx. That changes the keys of a
//     snapshot, their order, and digests.
//   - A value could have any number of members and any spelling, and the canonical form of a number
//     could exceed MaxDigits.
//   - A store was never full.

// ParseFormat2 is ParseValue for a value that release 1 has stored. It accepts values beyond
// MaxMembers and MaxDigits, so it is not for a client's input.
func ParseFormat2(text []byte) (Value, error) {
	v, err := ParseValue(text)
	if !errors.Is(err, ErrTooManyMembers) && !errors.Is(err, ErrNumberTooLong) {
		return v, err
	}
	var compact bytes.Buffer
	if !utf8.Valid(text) || json.Compact(&compact, text) != nil { // Compact also limits the depth
		return Value{}, err
	}
	v = Value{raw: compact.String(), canon: string(canonical.Of(compact.Bytes()))}
	if v.raw == v.canon || len(v.raw) > longest(len(v.canon)) {
		v.raw = v.canon
	}
	return v, nil
}

// parsePairFormat2 reads a pair from a snapshot of format 2, or from a later snapshot that still
// holds a value beyond the current limits.
func parsePairFormat2(keyText, valueText []byte) (key, value Value, err error) {
	key, keyErr := ParseFormat2(keyText)
	value, valueErr := ParseFormat2(valueText)
	if err := errors.Join(keyErr, valueErr); err != nil {
		return key, value, err
	}
	if string(keyText) != key.canon && string(keyText) != canonicalFormat2(key) {
		return key, value, errSpelling
	}
	var compact bytes.Buffer
	if json.Compact(&compact, valueText) != nil || compact.Len() != len(valueText) {
		return key, value, errSpelling
	}
	return key, value, nil
}

// UnmarshalJSON implements json.Unmarshaler. A result holds what a store held, which may be a value
// that only ParseFormat2 accepts.
func (r *Result) UnmarshalJSON(text []byte) error {
	fields := struct {
		Status Status          `json:"status"`
		Value  json.RawMessage `json:"value"`
	}{Status: r.Status}
	err := json.Unmarshal(text, &fields)
	r.Status = fields.Status
	if err == nil && fields.Value != nil {
		r.Value, err = ParseFormat2(fields.Value)
	}
	return err
}

// ApplyFormat2 executes a command from a log of format 2. It never returns Full, because the client
// may have been told that the command succeeded.
func (s *Store) ApplyFormat2(c Command) Result {
	if c.Op == Delete || c.Op == SetLimit { // that release had neither, so they changed nothing
		return s.Query(c)
	}
	return s.apply(c, math.MaxInt64)
}

// DigestFormat2 returns what Digest returned in release 1.
func (*Store) DigestFormat2(c Command) uint64 {
	for _, v := range []*Value{&c.Key, &c.Value, &c.From, &c.To} {
		v.canon = canonicalFormat2(*v)
	}
	return Digest(c)
}

// canonicalFormat2 returns the canonical form that a value had in release 1.
func canonicalFormat2(v Value) string {
	if !strings.Contains(v.canon, `\`) {
		return v.canon
	}
	return string(canonical.Respelled([]byte(v.canon), longEscapes.Replace))
}

// longEscapes replaces the short escapes of control characters. It matches an escaped backslash
// too, so that the letter after one is left alone.
var longEscapes = strings.NewReplacer(
	`\\`, `\\`, `\b`, `\u0008`, `\t`, `\u0009`, `\n`, `\u000a`, `\f`, `\u000c`, `\r`, `\u000d`)
