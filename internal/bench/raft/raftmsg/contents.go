package raftmsg

import (
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/tidwall/gjson"
)

// minEncoded is the length of the shortest string or list that is taken for encoded bytes.
const minEncoded = 4

// Contents calls found with each natural number in m's entries besides their terms and indexes, at
// any depth, also in text and in encoded text. It reports whether it could read everything: a
// binary command may hold any number.
func (m *Message) Contents(found func(int64)) (isComplete bool) {
	s := scan{found: found}
	s.value(gjson.Parse(m.EntriesJSON), 0)
	return !s.sawBinary
}

type scan struct {
	found     func(int64)
	sawBinary bool
}

// value scans the list of entries at depth 0, an entry at depth 1, and so on.
func (s *scan) value(v gjson.Result, depth int) {
	switch {
	case depth == maxDepth:
		s.sawBinary = true
	case v.Type == gjson.Number:
		s.found(v.Int())
	case v.Type == gjson.String:
		s.text(v.Str)
		if data, ok := decodeText(v.Str); ok {
			s.text(string(data))
		}
	case v.Type == gjson.JSON:
		if data, ok := bytesOf(v); ok && depth > 1 {
			s.text(string(data))
		}
		v.ForEach(func(name, member gjson.Result) bool {
			f := lookUp(fields, name.Str)
			isEntryPosition := depth == 1 && (f == fieldTerm || f == fieldIndex)
			if !isEntryPosition {
				s.value(member, depth+1)
			}
			return true
		})
	}
}

func (s *scan) text(text string) {
	s.sawBinary = s.sawBinary || strings.ContainsFunc(text, func(r rune) bool {
		isControlCode := unicode.IsControl(r) && !unicode.IsSpace(r)
		return r == unicode.ReplacementChar || isControlCode
	})
	isSeparator := func(r rune) bool { return r < '0' || r > '9' }
	for digits := range strings.FieldsFuncSeq(text, isSeparator) {
		if n, err := strconv.ParseInt(digits, 10, 64); err == nil {
			s.found(n)
		}
	}
}

// decodeText returns the bytes of a text in hexadecimal or base64. A plain word is neither.
func decodeText(text string) ([]byte, bool) {
	isWord := !strings.ContainsFunc(text, func(r rune) bool {
		return !unicode.IsLower(r) && r != '_'
	})
	if len(text) < minEncoded || isWord {
		return nil, false
	}
	for _, decode := range []func(string) ([]byte, error){
		hex.DecodeString, base64.RawStdEncoding.DecodeString, base64.RawURLEncoding.DecodeString,
	} {
		if data, err := decode(strings.TrimRight(text, "=")); err == nil {
			return data, true
		}
	}
	return nil, false
}

// bytesOf returns the bytes of a list of small integers, which may be signed.
func bytesOf(list gjson.Result) (data []byte, ok bool) {
	values := list.Array()
	isNoByte := func(v gjson.Result) bool {
		return v.Type != gjson.Number || v.Num < -128 || v.Num > 255
	}
	if len(values) < minEncoded || slices.ContainsFunc(values, isNoByte) {
		return nil, false
	}
	for _, v := range values {
		data = append(data, byte(v.Int()))
	}
	return data, true
}
