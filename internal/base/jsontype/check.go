package jsontype

import (
	"encoding"
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// Check returns an error if package json would lose or alter a part of any value of a type. The
// error names the field and the remedy. A type with its own encoder and decoder is trusted.
//
// Check skips the fields of t itself that isExempt selects, unless that is nil.
func Check(t reflect.Type, isExempt func(Field) bool) error {
	c := checker{visited: map[place]bool{}, home: t.PkgPath()}
	at := place{t, true}
	if isExempt != nil && t.Kind() == reflect.Struct && !MethodsOf(t).Any() {
		return c.fields(at, "", isExempt)
	}
	return c.value(at, "")
}

// place is where a value is kept. Package json cannot take the address of a map's element.
type place struct {
	reflect.Type
	hasAddress bool
}

// checker is one walk through a type. Its methods get the path from the outermost value.
type checker struct {
	visited map[place]bool
	home    string // the package of the outermost type, if that has a name
}

func (c checker) value(at place, path string) error {
	if c.visited[at] {
		return nil
	}
	c.visited[at] = true
	if MethodsOf(at.Type).Any() {
		return c.methods(at, path)
	}
	switch at.Kind() {
	case reflect.Struct:
		return c.fields(at, path, func(Field) bool { return false })
	case reflect.Pointer, reflect.Slice:
		return c.value(place{at.Elem(), true}, path)
	case reflect.Array:
		return c.value(place{at.Elem(), at.hasAddress}, path)
	case reflect.Map:
		if !isKey(at.Key()) {
			return refusal(path, fmt.Errorf("has keys of the type %v; use strings, integers, or a "+
				"struct with the methods MarshalText and UnmarshalText", at.Key()))
		}
		return c.value(place{at.Elem(), false}, path)
	case reflect.Interface:
		return refusal(path, errors.New("has an interface, whose value would come back as another "+
			"type; use a concrete type"))
	case reflect.Chan, reflect.Func, reflect.Complex64, reflect.Complex128, reflect.UnsafePointer:
		return refusal(path, fmt.Errorf("has a %v, which JSON cannot hold; use another type", at.Type))
	}
	return nil
}

func (c checker) methods(at place, path string) error {
	switch m := MethodsOf(at.Type); {
	case !m.Encodes || !m.Decodes:
		return refusal(path, fmt.Errorf("has the type %v, with a JSON or text method for only one "+
			"direction; add the other", at.Type))
	case m.NeedsAddress && !at.hasAddress:
		return refusal(path, fmt.Errorf("has the type %v in a map, where package json skips its "+
			"methods; use pointers as the map's elements", at.Type))
	case !m.IsPromoted:
		return nil
	case at.NumField() == 1 && at.Field(0).Type.Kind() == reflect.Struct:
		return c.value(place{at.Field(0).Type, at.hasAddress}, path)
	}
	return refusal(path, fmt.Errorf("has the type %v, whose JSON methods are those of an embedded "+
		"field; give that field a name", at.Type))
}

func (c checker) fields(at place, path string, isExempt func(Field) bool) error {
	for _, f := range StructOf(at.Type).Fields {
		if isExempt(f) {
			continue
		}
		path := path + "." + f.Path
		if !f.IsExported() && c.home != "" && f.PkgPath != c.home {
			holder := strings.TrimSuffix(path, "."+f.Name)
			return refusal(holder, fmt.Errorf("has a type with private fields of package %s; use one "+
				"with exported fields", f.PkgPath))
		}
		if err := f.loss(); err != nil {
			return refusal(path, err)
		}
		if err := c.value(place{f.Type, at.hasAddress}, path); err != nil {
			return err
		}
	}
	return nil
}

// loss returns what happens to a field, whatever its value holds.
func (f Field) loss() error {
	_, hasIsZero := reflect.PointerTo(Pointee(f.Type)).MethodByName("IsZero")
	switch {
	case f.IsBehindPointer:
		return errors.New("belongs to an embedded pointer; embed the struct itself")
	case IsTool(f.Type):
		return errors.New("is a mutex, a logger, a channel or a function, which JSON cannot hold; " +
			"it must be unexported, and in the machine's own struct")
	case IsIgnored(f.StructField):
		return errors.New(`has the tag json:"-", and would be missing or stale after a restore; ` +
			"export it and remove the tag")
	case !f.IsExported():
		return errors.New("is not exported; export it")
	case !f.IsStored:
		return errors.New("has the JSON name of another field, or a tag of its struct is invalid; " +
			"correct the tags")
	case hasOption(f.StructField, "embed"):
		return errors.New("has the option embed, which is safe only for a struct without JSON " +
			"methods; remove the option")
	case hasOption(f.StructField, "omitempty") && f.Type.Kind() == reflect.Map:
		return errors.New("has the option omitempty, so an empty map would come back nil; " +
			"remove the option")
	case hasOption(f.StructField, "omitzero") && hasIsZero && !MethodsOf(f.Type).Any():
		return errors.New("has the option omitzero, and a method IsZero that may omit data; " +
			"remove the option")
	}
	return nil
}

// isKey reports whether package json writes and reads the keys of a map in the same way.
func isKey(t reflect.Type) bool {
	hasText := t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
	readsText := reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
	zero := reflect.Zero(t)
	switch {
	case t.Kind() == reflect.String:
		return !readsText // package json writes such a key without its MarshalText
	case hasText || readsText:
		return hasText && readsText && !MethodsOf(t).IsPromoted
	}
	return zero.CanInt() || zero.CanUint()
}

func refusal(path string, reason error) error {
	if path == "" {
		return fmt.Errorf("it %w", reason)
	}
	return fmt.Errorf("the field %s %w", path[1:], reason)
}
