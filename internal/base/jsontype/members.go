package jsontype

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// members says where json.Unmarshal stores the members of an object in a struct. Package json does
// not export that, so members decodes a sample. It keeps one answer for each class of names that
// the package treats alike, so a client's names neither grow it nor cost a sample each.
type members struct {
	of         reflect.Type
	candidates []string                // a superset of the names of the fields
	known      []string                // the candidates that are stored
	exact      map[string]reflect.Type // by candidate
	folded     sync.Map                // by a candidate's index, for its other spellings
	other      reflect.Type            // for all other names, which an embedded map may store
}

var membersByType sync.Map // from reflect.Type to *members

// noFieldName is the name of no field, because it ends the name in a tag.
const noFieldName = ","

// membersOf returns the members of a struct that has no decoder.
func membersOf(t reflect.Type) *members {
	return cached(&membersByType, t, func() *members {
		m := &members{of: t, exact: map[string]reflect.Type{}}
		m.candidates = candidates(t, map[reflect.Type]bool{})
		m.other = ask(t, noFieldName)
		for _, name := range m.candidates {
			m.exact[name] = ask(t, name)
			if m.exact[name] != nil {
				m.known = append(m.known, name)
			}
		}
		return m
	})
}

// HasMember reports whether a type is a struct, or a pointer to one, with a field for a member of
// this name. It is false for a struct with its own decoder, which does not show its names.
func HasMember(t reflect.Type, name string) bool {
	if !mayDrop(t) {
		return false
	}
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.Kind() == reflect.Struct && membersOf(t).typeOf(name) != nil
}

// typeOf returns the type into which a member is decoded, or nil if it is dropped.
func (m *members) typeOf(name string) reflect.Type {
	if t, ok := m.exact[name]; ok {
		return t
	}
	i := slices.IndexFunc(m.candidates, func(c string) bool { return strings.EqualFold(c, name) })
	if i < 0 {
		return m.other
	}
	return cached(&m.folded, i, func() reflect.Type { return ask(m.of, name) })
}

// candidates returns the names in Go and in the tags of the fields of a struct, and of the structs
// that it may embed.
func candidates(t reflect.Type, visited map[reflect.Type]bool) (names []string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || visited[t] {
		return nil
	}
	visited[t] = true
	for f := range t.Fields() {
		names = append(names, f.Name)
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if end := strings.IndexAny(name, "\\'\"`"); end >= 0 {
			name = name[:end] // package json reserves these characters
		}
		if name != "" {
			names = append(names, name)
		}
		if f.Anonymous || strings.Contains(options, "embed") {
			names = append(names, candidates(f.Type, visited)...)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ask decodes an object with one member into a struct, and returns the type into which package json
// has decoded it, or nil. A hook intercepts the value, so no method of the user is called.
func ask(t reflect.Type, name string) (stored reflect.Type) {
	sample, _ := json.Marshal(map[string]bool{name: true})
	defer func() {
		if recover() != nil {
			// Package json cannot pass an unexported embedded struct with a JSON name to a hook.
			stored = typeThatRefuses(sample, t)
		}
	}()
	stored = reflect.TypeFor[jsontext.Value]() // if it is embedded, it bypasses the hook
	hook := jsonv2.UnmarshalFromFunc(func(d *jsontext.Decoder, target any) error {
		if d.StackDepth() == 0 {
			return errors.ErrUnsupported // the struct itself
		}
		stored = reflect.TypeOf(target).Elem()
		return d.SkipValue()
	})
	err := jsonv2.Unmarshal(sample, reflect.New(t).Interface(), json.DefaultOptionsV1(),
		jsonv2.RejectUnknownMembers(true), jsonv2.WithUnmarshalers(hook))
	if err == nil {
		return stored
	}
	if _, isKnown := errors.AsType[*json.UnmarshalTypeError](err); isKnown {
		return reflect.TypeFor[any]() // behind an unexported pointer, which a caller may set
	}
	return nil
}

// typeThatRefuses returns the type of the field in which a sample fails to be decoded. That is a
// struct without JSON methods, because package json ignores other unexported fields.
func typeThatRefuses(sample []byte, t reflect.Type) (refusing reflect.Type) {
	refusing = reflect.TypeFor[any]()
	defer func() { _ = recover() }() // package json cannot fill a pointer to such a struct
	err := json.Unmarshal(sample, reflect.New(t).Interface())
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return mismatch.Type
	}
	return refusing
}
