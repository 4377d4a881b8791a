package jsontype

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Dropped is a value that json.Unmarshal ignores: a member that its struct lacks, or an element
// beyond the end of its array.
type Dropped struct {
	Value     []byte // its JSON, which is valid only during the call that gets it
	Depth     int    // the number of objects and arrays around it
	IsElement bool
	Name      string   // of a member
	Known     []string // the names that the member's struct stores
}

// FindDropped returns the path, such as "lines[2].price", to the first value that json.Unmarshal
// drops when it decodes valid JSON into a type, and that matters to the caller. A type with its own
// decoder counts as using all of its input. FindDropped reads the text once.
func FindDropped(text []byte, t reflect.Type, matters func(Dropped) bool) (string, bool) {
	w := walker{jsontext.NewDecoder(bytes.NewBuffer(text), json.DefaultOptionsV1()), matters}
	path := w.find(t)
	return strings.TrimPrefix(path, "."), path != ""
}

// walker follows a JSON text and a type together. Its methods consume one value, unless they find
// something in it and return its path. They ignore the decoder's errors, because the text is valid.
type walker struct {
	decoder *jsontext.Decoder
	matters func(Dropped) bool
}

func (w walker) find(t reflect.Type) string {
	if mayDrop(t) {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		isObject := t.Kind() == reflect.Struct || t.Kind() == reflect.Map
		switch kind := w.decoder.PeekKind(); {
		case kind == '{' && isObject:
			return w.findInObject(t)
		case kind == '[' && !isObject:
			return w.findInList(t)
		}
	}
	_, _ = w.decoder.ReadValue()
	return ""
}

func (w walker) findInObject(t reflect.Type) string {
	_, _ = w.decoder.ReadToken()
	for w.decoder.PeekKind() == '"' {
		token, _ := w.decoder.ReadToken()
		name := token.String()
		if path, found := w.findInMember(t, name); found {
			return fmt.Sprintf(".%.200s%s", name, path) // each level copies the path
		}
	}
	_, _ = w.decoder.ReadToken()
	return ""
}

func (w walker) findInMember(t reflect.Type, name string) (path string, found bool) {
	if t.Kind() == reflect.Map {
		path = w.find(t.Elem())
		return path, path != ""
	}
	members := membersOf(t)
	stored := members.typeOf(name)
	if stored == nil {
		return "", w.drop(Dropped{Name: name, Known: members.known})
	}
	path = w.find(stored)
	return path, path != ""
}

func (w walker) findInList(t reflect.Type) string {
	_, _ = w.decoder.ReadToken()
	for i := 0; w.hasElement(); i++ {
		if t.Kind() == reflect.Array && i >= t.Len() {
			if w.drop(Dropped{IsElement: true}) {
				return fmt.Sprintf("[%d]", i)
			}
		} else if path := w.find(t.Elem()); path != "" {
			return fmt.Sprintf("[%d]%s", i, path)
		}
	}
	_, _ = w.decoder.ReadToken()
	return ""
}

func (w walker) hasElement() bool {
	kind := w.decoder.PeekKind()
	return kind != ']' && kind != jsontext.KindInvalid
}

// drop consumes a dropped value, and reports whether it matters.
func (w walker) drop(d Dropped) bool {
	value, err := w.decoder.ReadValue()
	d.Value = value
	d.Depth = w.decoder.StackDepth()
	return err != nil || w.matters(d)
}

// mayDrop reports whether a type is or contains a struct or an array that package json fills.
func mayDrop(t reflect.Type) bool {
	var outer []reflect.Type // a type such as "type tree []tree" contains itself
	for !slices.Contains(outer, t) {
		switch t.Kind() {
		case reflect.Struct, reflect.Array:
			return !MethodsOf(t).Decodes
		case reflect.Pointer, reflect.Slice, reflect.Map:
			if MethodsOf(t).Decodes {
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
