package utf8json

import "reflect"

// visited has the references that a walk through a value has followed, so that a cycle ends it.
// json.Marshal accepts a cycle that it does not write.
type visited map[reference]bool

// reference identifies what a pointer, a map or a slice refers to.
type reference struct {
	typ     reflect.Type
	address uintptr
	length  int
}

// partsOf returns the values directly inside a value, unless the walk has been there. It leaves out
// the fields that are not wanted, and single bytes.
func (seen visited) partsOf(v reflect.Value, wants func(reflect.StructField) bool) []reflect.Value {
	if isBytes(v) || !seen.enter(v) {
		return nil
	}
	var parts []reflect.Value
	switch v.Kind() {
	case reflect.Interface, reflect.Pointer:
		if !v.IsNil() {
			parts = append(parts, v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if wants(v.Type().Field(i)) {
				parts = append(parts, v.Field(i))
			}
		}
	case reflect.Map:
		for key, element := range v.Seq2() {
			parts = append(parts, asKey(key), element)
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			parts = append(parts, v.Index(i))
		}
	}
	return parts
}

// enter records a value that is a reference, and reports whether it is new.
func (seen visited) enter(v reflect.Value) bool {
	var r reference
	switch v.Kind() {
	case reflect.Pointer, reflect.Map:
		r = reference{v.Type(), v.Pointer(), 0}
	case reflect.Slice:
		r = reference{v.Type(), v.Pointer(), v.Len()}
	default:
		return true
	}
	isNew := !seen[r]
	seen[r] = true
	return isNew
}

// asKey drops the methods of a key that is a string, because json.Marshal does not call them.
func asKey(key reflect.Value) reflect.Value {
	if key.Kind() == reflect.String {
		return reflect.ValueOf(key.String())
	}
	return key
}

func isBytes(v reflect.Value) bool {
	return v.Kind() == reflect.Slice && v.Type().Elem() == reflect.TypeFor[byte]()
}
