package jsonl

import (
	"bytes"
	"strconv"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// escapeLength is that of an escape such as \u003c.
const escapeLength = 6

// Unescape returns the same JSON value with characters in place of needless escapes, so that people
// can read it: Go writes < as \u003c, and Python é as \u00e9. Control characters stay escaped. The
// text need not be valid, and is only copied if it has an escape.
func Unescape(text []byte) []byte {
	if !bytes.Contains(text, []byte(`\u`)) {
		return text
	}
	plain := make([]byte, 0, len(text))
	for len(text) > 0 {
		if r, length := needlessEscape(text); length > 0 {
			plain, text = utf8.AppendRune(plain, r), text[length:]
			continue
		}
		length := 1
		if text[0] == '\\' { // the next byte starts no escape, even if it is a backslash
			length = min(2, len(text))
		}
		plain, text = append(plain, text[:length]...), text[length:]
	}
	return plain
}

// needlessEscape decodes the start of a text. The length is 0 unless that is a needless escape.
func needlessEscape(text []byte) (r rune, length int) {
	r, length = codeUnit(text), escapeLength
	if utf16.IsSurrogate(r) {
		r, length = utf16.DecodeRune(r, codeUnit(text[escapeLength:])), 2*escapeLength
		if r == unicode.ReplacementChar { // half of a pair
			return 0, 0
		}
	}
	if r == '"' || r == '\\' || unicode.IsControl(r) {
		return 0, 0
	}
	return r, length
}

// codeUnit returns the number in the escape at the start of a text, or 0.
func codeUnit(text []byte) rune {
	if len(text) < escapeLength || text[0] != '\\' || text[1] != 'u' {
		return 0
	}
	n, _ := strconv.ParseUint(string(text[2:escapeLength]), 16, 16) // an error gives 0
	return rune(n)
}
