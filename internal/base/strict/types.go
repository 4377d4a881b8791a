package strict

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/suggest"
)

// Decoder.DisallowUnknownFields would not do here: it also refuses zero values and the fields of
// the protocol, and stops at the first of them.

// Check returns an error if a request sets a field, at any depth, that json.Unmarshal drops when it
// decodes the body into a type. The body must be valid JSON. A type with its own UnmarshalJSON
// counts as using all of its input.
func Check(requestType string, body []byte, into reflect.Type) error {
	return walker{}.check(requestType, body, into)
}

// CheckSpelling is Check for a read. It refuses only a field that is one typo away from a known
// one, because the read would then answer another question than the client has asked.
func CheckSpelling(requestType string, body []byte, into reflect.Type) error {
	return walker{onlyTypos: true}.check(requestType, body, into)
}

// walker follows a JSON value and a type together. Its methods return the path to the first value
// that is set and would be dropped, such as ".lines[2].price", or "".
type walker struct{ onlyTypos bool }

func (w walker) check(requestType string, body []byte, into reflect.Type) error {
	if path := w.find(body, into, true); path != "" {
		return unknownField(requestType, strings.TrimPrefix(path, "."))
	}
	return nil
}

func (w walker) find(value []byte, t reflect.Type, isBody bool) string {
	if !mayDrop(t) {
		return ""
	}
	switch t.Kind() {
	case reflect.Pointer:
		return w.find(value, t.Elem(), isBody)
	case reflect.Struct:
		return w.findInStruct(value, fieldsOf(t), isBody)
	case reflect.Map:
		for key, member := range jsonl.Members(value) {
			if path := w.find(member, t.Elem(), false); path != "" {
				return "." + key + path
			}
		}
		return ""
	}
	return w.findInList(value, t)
}

func (w walker) findInStruct(value []byte, known fields, isBody bool) string {
	for name, member := range jsonl.Members(value) {
		f, isKnown := known.find(name)
		switch {
		case isKnown:
			if path := w.find(member, f.typ, false); path != "" {
				return "." + name + path
			}
		case isBody && isProtocolField(name):
		case IsZero(member):
		case !w.onlyTypos || known.hasTypo(name):
			return "." + name
		}
	}
	return ""
}

func (w walker) findInList(value []byte, t reflect.Type) string {
	for i, element := range jsonl.Elements(value) {
		isExcess := t.Kind() == reflect.Array && i >= t.Len()
		if isExcess && !IsZero(element) {
			return fmt.Sprintf("[%d]", i)
		}
		if path := w.find(element, t.Elem(), false); path != "" {
			return fmt.Sprintf("[%d]%s", i, path)
		}
	}
	return ""
}

// mayDrop reports whether a type is or contains a struct or an array that package json fills.
func mayDrop(t reflect.Type) bool {
	var outer []reflect.Type // a type such as "type tree []tree" contains itself
	for !slices.Contains(outer, t) {
		switch t.Kind() {
		case reflect.Struct, reflect.Array:
			return !unmarshalsItself(t)
		case reflect.Pointer, reflect.Slice, reflect.Map:
			if unmarshalsItself(t) {
				return false
			}
			outer = append(outer, t)
			t = t.Elem()
		default:
			return false
		}
	}
	return false
}

func unmarshalsItself(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return pointer.Implements(reflect.TypeFor[json.Unmarshaler]()) ||
		pointer.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// hasTypo reports whether a name is a misspelling of that of a field.
func (all fields) hasTypo(name string) bool {
	return slices.ContainsFunc(all, func(f field) bool { return suggest.IsTypo(name, f.name, 1) })
}
