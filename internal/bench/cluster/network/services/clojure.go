package services

import (
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// printed formats a JSON value as Clojure's pr-str does. Maelstrom's services quote values this way
// in the text of error 22, and nodes parse that text to save a read. Members keep their order,
// which in Clojure holds only for an object of up to eight.
func printed(value json.RawMessage) string {
	return string(appendPrinted(nil, gjson.ParseBytes(value)))
}

// displayed formats a JSON value as Clojure's str does: null is empty, and a string has no quotes.
func displayed(value json.RawMessage) string {
	v := gjson.ParseBytes(value)
	switch {
	case v.Type == gjson.Null || v.Type == gjson.String:
		return v.Str
	case math.IsInf(v.Num, 0):
		return strings.TrimPrefix(printed(value), "##") + "inity"
	}
	return printed(value)
}

var escapes = strings.NewReplacer(
	`"`, `\"`, `\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`, "\f", `\f`, "\b", `\b`)

func appendPrinted(b []byte, v gjson.Result) []byte {
	switch {
	case v.Type == gjson.Null:
		return append(b, "nil"...)
	case v.Type == gjson.String:
		return append(append(append(b, '"'), escapes.Replace(v.Str)...), '"')
	case v.Type == gjson.Number && strings.ContainsAny(v.Raw, ".eE"):
		return append(b, javaDouble(v.Num)...)
	case v.Raw == "-0":
		return append(b, '0')
	case v.IsArray():
		return append(appendElements(append(b, '['), v, " "), ']')
	case v.IsObject():
		return append(appendElements(append(b, '{'), v, ", "), '}')
	}
	return append(b, v.Raw...)
}

// appendElements appends the elements of an array, or the names and values of an object.
func appendElements(b []byte, collection gjson.Result, gap string) []byte {
	start := len(b)
	for name, value := range collection.ForEach {
		if len(b) > start {
			b = append(b, gap...)
		}
		if name.Type == gjson.String {
			b = append(appendPrinted(b, name), ' ')
		}
		b = appendPrinted(b, value)
	}
	return b
}

// javaDouble formats a number as Java does: always with a fraction, and with an exponent outside
// the range from 0.001 to 10 million.
func javaDouble(f float64) string {
	if math.IsInf(f, 0) {
		return "##" + strings.TrimPrefix(strconv.FormatFloat(f, 'f', -1, 64), "+")
	}
	format := byte('E')
	if size := math.Abs(f); size == 0 || (size >= 1e-3 && size < 1e7) {
		format = 'f'
	}
	digits, exponent, hasExponent := strings.Cut(strconv.FormatFloat(f, format, -1, 64), "E")
	if !strings.Contains(digits, ".") {
		digits += ".0"
	}
	if !hasExponent {
		return digits
	}
	power, _ := strconv.Atoi(exponent) // drops the plus sign and leading zeros
	return digits + "E" + strconv.Itoa(power)
}
