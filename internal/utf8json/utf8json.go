// Package utf8json finds the strings that json.Marshal alters. It replaces each byte that is not
// UTF-8 by U+FFFD, so different strings become equal.
package utf8json

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"unicode/utf8"
)

// Check returns an error if a string of a value is not UTF-8. text is the JSON of that value.
//
// The text cannot decide that, because Go 1.27 writes a replaced byte like a real U+FFFD. It only
// saves the inspection of the value if it has no such character.
func Check(value any, text []byte) error {
	if !hasReplacement(text) {
		return nil
	}
	in := inspection{seen: map[reference]bool{}}
	if in.isAltered(reflect.ValueOf(value), false) {
		return fmt.Errorf("JSON cannot carry this %T: a string is not UTF-8; use []byte", value)
	}
	return nil
}

// hasReplacement reports whether JSON has U+FFFD, as any version of Go writes it.
func hasReplacement(text []byte) bool {
	return bytes.Contains(text, []byte("\ufffd")) || bytes.Contains(text, []byte(`\ufffd`))
}

// inspection walks through one value.
type inspection struct {
	// seen ends a cycle, which json.Marshal does not meet if a MarshalJSON method avoids it.
	seen map[reference]bool
}

// reference identifies what a pointer, a map or a slice refers to.
type reference struct {
	typ     reflect.Type
	address uintptr
	length  int
	inOwn   bool
}

// isAltered reports whether JSON gets a string that is not UTF-8 from a value. inOwn says that the
// value is part of one with a MarshalJSON method, which may write any of its fields.
func (in inspection) isAltered(v reflect.Value, inOwn bool) bool {
	if !v.IsValid() {
		return false
	}
	switch own := marshalerOf(v).(type) {
	case json.Marshaler:
		text, _ := own.MarshalJSON() // json.Marshal has reported any error
		return hasReplacement(text) && in.hasAlteredPart(v, true)
	case encoding.TextMarshaler:
		text, _ := own.MarshalText()
		return !utf8.Valid(text)
	}
	return in.hasAlteredPart(v, inOwn)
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

func (in inspection) hasAlteredPart(v reflect.Value, inOwn bool) bool {
	switch v.Kind() {
	case reflect.String:
		return !utf8.ValidString(v.String())
	case reflect.Interface:
		return in.isAltered(v.Elem(), inOwn)
	case reflect.Pointer:
		return in.isNew(v, 0, inOwn) && in.isAltered(v.Elem(), inOwn)
	case reflect.Struct:
		return in.hasAlteredField(v, inOwn)
	case reflect.Map:
		return in.isNew(v, 0, inOwn) && in.hasAlteredEntry(v, inOwn)
	case reflect.Slice:
		return in.isNew(v, v.Len(), inOwn) && in.hasAlteredElement(v, inOwn)
	case reflect.Array:
		return in.hasAlteredElement(v, inOwn)
	}
	return false
}

// isNew records a reference, and reports whether it has not been met before.
func (in inspection) isNew(v reflect.Value, length int, inOwn bool) bool {
	r := reference{v.Type(), v.Pointer(), length, inOwn}
	if in.seen[r] {
		return false
	}
	in.seen[r] = true
	return true
}

func (in inspection) hasAlteredField(v reflect.Value, inOwn bool) bool {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		isVisible := f.IsExported() || f.Anonymous
		isWritten := isVisible && f.Tag.Get("json") != "-"
		if (isWritten || inOwn) && in.isAltered(v.Field(i), inOwn) {
			return true
		}
	}
	return false
}

func (in inspection) hasAlteredEntry(v reflect.Value, inOwn bool) bool {
	for key, element := range v.Seq2() {
		if in.isAlteredKey(key, inOwn) || in.isAltered(element, inOwn) {
			return true
		}
	}
	return false
}

// isAlteredKey is isAltered for the key of a map. A string is written as it is, whatever its methods.
func (in inspection) isAlteredKey(key reflect.Value, inOwn bool) bool {
	if key.Kind() == reflect.String {
		return !utf8.ValidString(key.String())
	}
	return in.isAltered(key, inOwn)
}

func (in inspection) hasAlteredElement(v reflect.Value, inOwn bool) bool {
	if v.Kind() == reflect.Slice && v.Type().Elem() == reflect.TypeFor[byte]() {
		return inOwn && !utf8.Valid(v.Bytes()) // only a method may write them as a string
	}
	for i := range v.Len() {
		if in.isAltered(v.Index(i), inOwn) {
			return true
		}
	}
	return false
}
