package node

import (
	"fmt"
	"reflect"

	"maelraft/internal/base/jsontype"
)

// place is a type where json.Marshal finds it.
type place struct {
	typ           reflect.Type
	isAddressable bool
	isInlined     bool // see jsontype.IsInlined
}

// checkExported returns an error if encoding/json would silently leave out a field of a type.
func checkExported(t reflect.Type) error { return place{typ: t}.check(map[place]bool{}) }

func (p place) check(visited map[place]bool) error {
	if visited[p] || p.marshalsItself() {
		return nil
	}
	visited[p] = true
	switch p.typ.Kind() {
	case reflect.Pointer, reflect.Slice:
		return place{typ: p.typ.Elem(), isAddressable: true, isInlined: p.isInlined}.check(visited)
	case reflect.Array:
		return place{typ: p.typ.Elem(), isAddressable: p.isAddressable}.check(visited)
	case reflect.Map:
		return place{typ: p.typ.Elem()}.check(visited)
	case reflect.Struct:
		for field := range p.typ.Fields() {
			if err := p.checkField(field, visited); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p place) checkField(f reflect.StructField, visited map[place]bool) error {
	switch {
	case f.Tag.Get("json") == "-":
		return nil
	case !f.IsExported() && !f.Anonymous:
		return fmt.Errorf("field %s of %v must be exported: commands and results are stored as JSON",
			f.Name, p.typ)
	}
	return place{f.Type, p.isAddressable, jsontype.IsInlined(p.typ, f)}.check(visited)
}

// marshalsItself reports whether a type's own method writes all of it. An older method always
// counts, because the services and the stored results of release 12 rely on that.
func (p place) marshalsItself() bool {
	if jsontype.LegacyMethodsOf(p.typ).Encodes {
		return true
	}
	own := jsontype.MethodsOf(p.typ)
	isCalled := own.Encodes && !p.isInlined && (p.isAddressable || !own.NeedsAddress)
	return isCalled && !own.IsEncoderPromoted
}
