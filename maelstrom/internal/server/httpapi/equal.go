package httpapi

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// equalJSON reports whether two valid texts are the same JSON value. Its rules are those by which
// the built-in services recognize a retry that they have applied (kv.Value, which a server may not
// import): the last of duplicate names counts, numbers are exact, and 1 differs from 1.0.
func equalJSON(a, b []byte) bool {
	return reflect.DeepEqual((&normalizer{a}).value(), (&normalizer{b}).value())
}

// normalizer reads valid JSON into values that do not depend on the spelling. Package json would
// not do: it replaces each unpaired surrogate with U+FFFD, which makes different keys equal.
type normalizer struct{ rest []byte }

const separators = " \t\r\n,:"

// skip moves to the next token, and consumes it if it is the given character.
func (n *normalizer) skip(c byte) bool {
	n.rest = bytes.TrimLeft(n.rest, separators)
	if n.rest[0] != c {
		return false
	}
	n.take(1)
	return true
}

func (n *normalizer) take(size int) (taken []byte) {
	taken, n.rest = n.rest[:size], n.rest[size:]
	return taken
}

func (n *normalizer) value() any {
	switch {
	case n.skip('{'):
		members := map[any]any{}
		for !n.skip('}') {
			name := n.value()
			members[name] = n.value()
		}
		return members
	case n.skip('['):
		var elements []any
		for !n.skip(']') {
			elements = append(elements, n.value())
		}
		return elements
	case n.skip('"'):
		return n.codeUnits()
	}
	size := bytes.IndexAny(n.rest, separators+"]}")
	if size < 0 {
		size = len(n.rest)
	}
	switch literal := string(n.take(size)); literal {
	case "null":
		return nil
	case "true", "false":
		return literal == "true"
	default:
		return json.Number(normalNumber(literal))
	}
}

// codeUnits reads the rest of a string, and returns it in UTF-16.
func (n *normalizer) codeUnits() string {
	const escapes, escaped = `"\/bfnrt`, "\"\\/\b\f\n\r\t"
	var text []byte
	for n.rest[0] != '"' {
		units := make([]uint16, 0, 2)
		switch r, size := utf8.DecodeRune(n.rest); {
		case r != '\\':
			n.take(size)
			units = utf16.AppendRune(units, r)
		case n.rest[1] == 'u':
			unit, _ := strconv.ParseUint(string(n.take(6)[2:]), 16, 16)
			units = append(units, uint16(unit))
		default:
			units = append(units, uint16(escaped[strings.IndexByte(escapes, n.take(2)[1])]))
		}
		for _, unit := range units {
			text = append(text, byte(unit>>8), byte(unit))
		}
	}
	n.take(1)
	return string(text)
}

// normalNumber keeps an integer, and writes any other number as significant digits and an exponent.
func normalNumber(literal string) string {
	if literal == "-0" {
		return "0"
	}
	if !strings.ContainsAny(literal, ".eE") {
		return literal
	}
	mantissa, power, _ := strings.Cut(strings.ToLower(literal), "e")
	exponent, err := strconv.ParseInt(power, 10, 32)
	if power != "" && err != nil {
		return literal // too large to calculate with, so only the same spelling is equal
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	digits := strings.TrimLeft(whole+fraction, "-0")
	if digits == "" {
		return "0e0"
	}
	significant := strings.TrimRight(digits, "0")
	exponent += int64(len(digits) - len(significant) - len(fraction))
	if literal[0] == '-' {
		significant = "-" + significant
	}
	return significant + "e" + strconv.FormatInt(exponent, 10)
}
