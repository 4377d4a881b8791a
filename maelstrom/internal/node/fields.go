package node

import (
	"encoding"
	"encoding/json"
	"fmt"
	"reflect"
)

// checkExported returns an error if encoding/json would silently leave out a field of a type.
func checkExported(t reflect.Type, visited map[reflect.Type]bool) error {
	if visited[t] || marshalsItself(t) {
		return nil
	}
	visited[t] = true
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return checkExported(t.Elem(), visited)
	case reflect.Struct:
		for field := range t.Fields() {
			if err := checkField(t, field, visited); err != nil {
				return err
			}
		}
	}
	return nil
}

func checkField(of reflect.Type, f reflect.StructField, visited map[reflect.Type]bool) error {
	switch {
	case f.Tag.Get("json") == "-":
		return nil
	case !f.IsExported() && !f.Anonymous:
		return fmt.Errorf("field %s of %v must be exported: commands and results are stored as JSON",
			f.Name, of)
	}
	return checkExported(f.Type, visited)
}

func marshalsItself(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return pointer.Implements(reflect.TypeFor[json.Marshaler]()) ||
		pointer.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}
