// Package utf8json finds the strings that json.Marshal alters. That function replaces each byte
// that is not UTF-8 by U+FFFD, so different strings become equal.
package utf8json

import (
	"bytes"
	"encoding"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"fmt"
	"reflect"
	"slices"
	"unicode/utf8"
)

// Go 1.27 writes a replaced byte like a real U+FFFD. Earlier versions escape only the former.
var literal, escaped = []byte("\ufffd"), []byte(`\ufffd`)

// Check returns an error if a string of a value is not UTF-8. text is the JSON of that value. If
// the text has no U+FFFD, nothing was replaced, and Check need not inspect the value.
func Check(value any, text []byte) error {
	if replacements(text) > 0 && (search{seen: visited{}}).isAltered(reflect.ValueOf(value)) {
		return fmt.Errorf("JSON cannot carry this %T: a string is not UTF-8; use []byte", value)
	}
	return nil
}

// Uniform returns the JSON of a value with its replaced bytes in one spelling, so that programs
// which different versions of Go have built agree on its size. For the same reason, it ignores the
// methods that Go 1.27 has added, as release 12 does.
func Uniform(value any, text []byte) []byte {
	legacy := search{seen: visited{}, isLegacy: true}
	if replacements(text) > 0 && legacy.isAltered(reflect.ValueOf(value)) {
		return bytes.ReplaceAll(text, literal, escaped)
	}
	return text
}

// replacements counts U+FFFD in both spellings.
func replacements(text []byte) int { return bytes.Count(text, literal) + bytes.Count(text, escaped) }

// search is one walk through a value.
type search struct {
	seen     visited
	isLegacy bool // see Uniform
}

// isAltered reports whether JSON gets a string that is not UTF-8 from a value. It tries the methods
// in the order of package json, which has already reported their errors.
func (s search) isAltered(v reflect.Value) bool {
	own := marshalerOf(v)
	if _, ok := own.(jsonv2.MarshalerTo); ok && !s.isLegacy {
		text, _ := json.Marshal(own)
		return hasNewReplacements(text, own)
	}
	if marshaler, ok := own.(json.Marshaler); ok {
		text, _ := marshaler.MarshalJSON()
		return hasNewReplacements(text, own)
	}
	if appender, ok := own.(encoding.TextAppender); ok && !s.isLegacy {
		text, _ := appender.AppendText(nil)
		return !utf8.Valid(text)
	}
	if marshaler, ok := own.(encoding.TextMarshaler); ok {
		text, _ := marshaler.MarshalText()
		return !utf8.Valid(text)
	}
	if v.Kind() == reflect.String {
		return !utf8.ValidString(v.String())
	}
	return slices.ContainsFunc(s.seen.partsOf(v, isWritten), s.isAltered)
}

// hasNewReplacements reports whether the JSON that a value's method has written has more U+FFFD
// than that value. The method may write any part of the value, or make a string of its own.
func hasNewReplacements(text []byte, value any) bool {
	written := replacements(text)
	return written > 0 && written > (visited{}).realReplacements(reflect.ValueOf(value))
}

// marshalerOf returns the value whose methods json.Marshal would call, or nil.
func marshalerOf(v reflect.Value) any {
	switch {
	case !v.CanInterface(), v.Kind() == reflect.Interface, v.Kind() == reflect.Pointer:
		return nil // for the last two, the value inside has the methods
	case v.CanAddr():
		return v.Addr().Interface()
	}
	return v.Interface()
}

func isWritten(f reflect.StructField) bool {
	isVisible := f.IsExported() || f.Anonymous
	return isVisible && f.Tag.Get("json") != "-"
}

// realReplacements counts U+FFFD in all strings and bytes of a value.
func (seen visited) realReplacements(v reflect.Value) int {
	if v.Kind() == reflect.String {
		return replacements([]byte(v.String()))
	}
	if isBytes(v) {
		return replacements(v.Bytes())
	}
	count := 0
	for _, part := range seen.partsOf(v, func(reflect.StructField) bool { return true }) {
		count += seen.realReplacements(part)
	}
	return count
}
