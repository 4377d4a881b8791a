package strict

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode"
)

// This file repeats the rules by which encoding/json names the fields of a struct, because that
// package does not export them. FuzzCheck compares the two.

// field is a field of a struct, or of one that it embeds.
type field struct {
	name     string // in JSON
	typ      reflect.Type
	depth    int // of embedding
	isTagged bool
}

// fields are in the order of their declaration.
type fields []field

// find returns the field with exactly a name, or else the first that has it in another case.
func (all fields) find(name string) (field, bool) {
	i := slices.IndexFunc(all, func(f field) bool { return f.name == name })
	if i < 0 {
		i = slices.IndexFunc(all, func(f field) bool { return strings.EqualFold(f.name, name) })
	}
	if i < 0 {
		return field{}, false
	}
	return all[i], true
}

var fieldsByType sync.Map

// fieldsOf returns the fields of a struct that json.Unmarshal fills.
func fieldsOf(t reflect.Type) fields {
	if cached, ok := fieldsByType.Load(t); ok {
		return cached.(fields)
	}
	all := candidates(t, nil)
	var visible fields
	for i, f := range all {
		others := slices.Concat(all[:i], all[i+1:])
		if !slices.ContainsFunc(others, f.isHiddenBy) {
			visible = append(visible, f)
		}
	}
	fieldsByType.Store(t, visible)
	return visible
}

// isHiddenBy reports whether another field takes the name of f. Two of equal rank hide each other.
func (f field) isHiddenBy(other field) bool {
	switch {
	case other.name != f.name:
		return false
	case other.depth != f.depth:
		return other.depth < f.depth
	}
	return other.isTagged || !f.isTagged
}

// candidates returns the fields of a struct that is embedded in the outer ones, hidden or not.
func candidates(t reflect.Type, outer []reflect.Type) (all fields) {
	if slices.Contains(outer, t) {
		return nil
	}
	for f := range t.Fields() {
		tag := f.Tag.Get("json")
		name := nameInTag(tag)
		embedded := embeddedStruct(f)
		switch {
		case tag == "-":
		case embedded != nil && name == "":
			all = append(all, candidates(embedded, append(outer, t))...)
		case embedded != nil || f.IsExported():
			all = append(all, field{cmp.Or(name, f.Name), f.Type, len(outer), name != ""})
		}
	}
	return all
}

// embeddedStruct returns the struct that a field embeds, or nil.
func embeddedStruct(f reflect.StructField) reflect.Type {
	t := f.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if !f.Anonymous || t.Kind() != reflect.Struct {
		return nil
	}
	return t
}

// nameInTag returns the name that a tag gives to its field, or "" if it has none that is valid.
func nameInTag(tag string) string {
	const punctuation = "!#$%&()*+-./:;<=>?@[]^_{|}~ "
	name, _, _ := strings.Cut(tag, ",")
	for _, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(punctuation, r) {
			return ""
		}
	}
	return name
}
