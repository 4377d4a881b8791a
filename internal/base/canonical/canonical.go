// Package canonical gives all spellings of a JSON value one text. Package kv stores its keys in
// that form, and a server recognizes a retry by it. jsontext's Canonicalize would not do: it rounds
// large integers, and equates 1 with 1.0.
package canonical

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Of returns the canonical form of a compact, valid JSON text. The result is valid JSON, and
// is its own canonical form:
//
//	object   members sorted by their canonical names, each name once: the last duplicate wins
//	string   characters as themselves, but \" and \\, \b, \f, \n, \r and \t,
//	         \u00xx for other control characters and \udxxx for half a surrogate pair
//	integer  as written, but -0 is 0: JSON allows no other variation
//	other    [-]<digits>e<exponent>, where digits neither begins nor ends with 0, or 0e0
//
// An integer is a number written without a decimal point or an exponent. No other number's
// canonical form looks like one, so 1 and 1.0 differ. Exponents are never expanded, so 1e999999999
// stays short.
func Of(compact []byte) []byte {
	return (&writer{text: compact}).all()
}

// Respelled is Of with another spelling of strings. respell gets the canonical literal of each.
func Respelled(compact []byte, respell func(literal string) string) []byte {
	return (&writer{text: compact, respell: respell}).all()
}

// maxComparedNumber bounds the work of Equal, which grows faster than the length of an exponent.
const maxComparedNumber = 1024

// Equal reports whether two texts are valid JSON with the same canonical form. A number of more
// than 1024 bytes equals only the same spelling.
func Equal(a, b []byte) bool {
	var first, second bytes.Buffer
	if json.Compact(&first, a) != nil || json.Compact(&second, b) != nil {
		return false
	}
	return bytes.Equal(
		(&writer{text: first.Bytes(), keepsLongNumbers: true}).all(),
		(&writer{text: second.Bytes(), keepsLongNumbers: true}).all())
}

// all returns the canonical form of the whole text.
func (w *writer) all() []byte {
	w.objects, w.out = map[int]object{}, make([]byte, 0, len(w.text)+len(w.text)/2)
	if bytes.IndexByte(w.text, '{') >= 0 {
		w.index(0)
	}
	w.write(0)
	return w.out
}

// writer writes a canonical form in two passes. The first indexes the members of objects and
// nothing else, because a text may have millions of other elements. The second writes each byte
// once, however deeply it is nested.
type writer struct {
	text    []byte
	objects map[int]object // by the offset of the opening brace
	out     []byte

	respell          func(string) string // see Respelled
	keepsLongNumbers bool                // see Equal
}

// appendString appends the canonical form of a string literal.
func (w *writer) appendString(out, literal []byte) []byte {
	if w.respell != nil {
		return append(out, w.respell(string(appendString(nil, literal)))...)
	}
	return appendString(out, literal)
}

// object is an object in the text: its members in their canonical order, and where it ends.
type object struct {
	members []member
	end     int
}

// member is a member of an object.
type member struct {
	name  []byte // canonical
	value int    // the offset of the value
}

// index records all objects in the value at an offset, and returns the end of that value.
func (w *writer) index(at int) (end int) {
	switch w.text[at] {
	case '[':
		for at++; w.text[at] != ']'; {
			at = w.index(w.pastComma(at))
		}
		return at + 1
	case '{':
		if w.text[at+1] == '}' {
			return at + 2 // an empty object needs no record
		}
		o := object{}
		begin := at
		for at++; w.text[at] != '}'; {
			at = w.pastComma(at)
			colon := scalarEnd(w.text, at)
			o.members = append(o.members, member{w.appendString(nil, w.text[at:colon]), colon + 1})
			at = w.index(colon + 1)
		}
		o.members, o.end = sortMembers(o.members), at+1
		w.objects[begin] = o
		return o.end
	}
	return scalarEnd(w.text, at)
}

// write writes the value at an offset, and returns its end.
func (w *writer) write(at int) (end int) {
	switch c := w.text[at]; c {
	case '[':
		w.out = append(w.out, c)
		for at++; w.text[at] != ']'; {
			if w.text[at] == ',' {
				w.out = append(w.out, ',')
			}
			at = w.write(w.pastComma(at))
		}
		w.out = append(w.out, ']')
		return at + 1
	case '{':
		if w.text[at+1] == '}' {
			w.out = append(w.out, "{}"...)
			return at + 2
		}
		o := w.objects[at]
		for _, m := range o.members {
			w.out = append(append(append(w.out, c), m.name...), ':')
			w.write(m.value)
			c = ','
		}
		w.out = append(w.out, '}')
		return o.end
	}
	end = scalarEnd(w.text, at)
	w.out = w.appendScalar(w.out, w.text[at:end])
	return end
}

func (w *writer) appendScalar(out, scalar []byte) []byte {
	switch scalar[0] {
	case '"':
		return w.appendString(out, scalar)
	case 't', 'f', 'n':
		return append(out, scalar...)
	}
	if w.keepsLongNumbers && len(scalar) > maxComparedNumber {
		return append(out, scalar...)
	}
	return appendNumber(out, scalar)
}

func (w *writer) pastComma(at int) int {
	if w.text[at] == ',' {
		at++
	}
	return at
}

// sortMembers sorts members by name, and keeps only the last of any duplicates.
func sortMembers(members []member) []member {
	slices.SortFunc(members, func(a, b member) int {
		return cmp.Or(bytes.Compare(a.name, b.name), b.value-a.value) // the last one first
	})
	return slices.CompactFunc(members, func(a, b member) bool { return bytes.Equal(a.name, b.name) })
}

// scalarEnd returns the end of the string, number, true, false or null at an offset of a compact
// text.
func scalarEnd(text []byte, at int) int {
	if text[at] == '"' {
		return StringEnd(text, at)
	}
	for at < len(text) && text[at] != ',' && text[at] != ']' && text[at] != '}' {
		at++
	}
	return at
}

// StringEnd returns the offset after the closing quote of the string at an offset, or the length of
// the text if the string is unterminated. A search for the first quote is faster than a loop over
// the bytes, but a search for each of many escaped ones is slower. BenchmarkStringEnd and
// FuzzStringEnd compare it with the loop alone.
func StringEnd(text []byte, at int) int {
	if length := bytes.IndexByte(text[at+1:], '"'); length >= 0 && text[at+length] != '\\' {
		return at + length + 2
	}
	for at++; at < len(text) && text[at] != '"'; at++ {
		if text[at] == '\\' {
			at++
		}
	}
	return min(at+1, len(text))
}

// appendString appends the canonical form of a string literal, including its quotes. A literal
// without escapes is already canonical.
func appendString(out, literal []byte) []byte {
	for {
		plain := 0
		for plain < len(literal) && literal[plain] != '\\' {
			plain++
		}
		out = append(out, literal[:plain]...)
		if plain == len(literal) {
			return out
		}
		literal = literal[plain:]
		if c := literal[1]; c != 'u' && c != '/' {
			out, literal = append(out, '\\', c), literal[2:]
			continue
		}
		r, size := unescape(literal)
		literal = literal[size:]
		switch short := strings.IndexRune(escaped, r); {
		case short >= 0 && r != '/':
			out = append(out, '\\', escapes[short])
		case r < ' ' || utf16.IsSurrogate(r):
			out = append(out, '\\', 'u')
			for shift := 12; shift >= 0; shift -= 4 {
				out = append(out, hexDigits[r>>shift&15])
			}
		default:
			out = utf8.AppendRune(out, r)
		}
	}
}

// A backslash followed by escapes[i] denotes escaped[i].
const escapes, escaped = `"\/bfnrt`, "\"\\/\b\f\n\r\t"

// unescape decodes the escape at the start of s, and returns its length. A surrogate pair counts as
// one escape. A lone surrogate is returned as it is, although it is not a valid rune.
func unescape(s []byte) (r rune, size int) {
	if s[1] != 'u' {
		return rune(escaped[strings.IndexByte(escapes, s[1])]), 2
	}
	r = hex4(s[2:6])
	if len(s) >= 12 && s[6] == '\\' && s[7] == 'u' {
		if pair := utf16.DecodeRune(r, hex4(s[8:12])); pair != utf8.RuneError {
			return pair, 12
		}
	}
	return r, 6
}

const hexDigits = "0123456789abcdef"

func hex4(digits []byte) (r rune) {
	for _, c := range digits {
		r = r<<4 | rune(c&15)
		if c > '9' {
			r += 9
		}
	}
	return r
}

// appendNumber appends the canonical form of a number.
func appendNumber(out, literal []byte) []byte {
	point, e := -1, len(literal)
	for i, c := range literal {
		if c == '.' {
			point = i
		} else if c == 'e' || c == 'E' {
			e = i
			break
		}
	}
	if point < 0 && e == len(literal) {
		if string(literal) == "-0" {
			return append(out, '0')
		}
		return append(out, literal...)
	}
	whole, fraction, exponent := literal[:e], literal[e:e], ""
	if point >= 0 {
		whole, fraction = literal[:point], literal[point+1:e]
	}
	if e < len(literal) {
		exponent = string(literal[e+1:])
	}
	begin := len(out)
	if literal[0] == '-' {
		out, whole = append(out, '-'), whole[1:]
	}
	from := len(out)
	out = append(append(out, whole...), fraction...)
	digits := bytes.TrimLeft(out[from:], "0")
	if len(digits) == 0 {
		return append(out[:begin], "0e0"...)
	}
	significant := bytes.TrimRight(digits, "0")
	shift := len(digits) - len(significant) - len(fraction)
	out = out[:from+copy(out[from:], significant)]
	return appendExponent(append(out, 'e'), exponent, int64(shift))
}

// appendExponent appends exponent + shift. The exponent may be empty, or have hundreds of digits.
func appendExponent(out []byte, exponent string, shift int64) []byte {
	switch n := len(exponent); {
	case n == 0:
		return strconv.AppendInt(out, shift, 10)
	case n < 18: // so that no sum overflows
		e, _ := strconv.ParseInt(exponent, 10, 64) // valid: digits with an optional sign
		return strconv.AppendInt(out, e+shift, 10)
	}
	e, _ := new(big.Int).SetString(exponent, 10)
	return e.Add(e, big.NewInt(shift)).Append(out, 10)
}
