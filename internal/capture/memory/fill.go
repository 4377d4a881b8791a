package memory

import (
	"reflect"
	"slices"
)

// Fill gives a value to the part of a twin at a path, if that is a collection or a scalar. The
// elements of a collection are zero, unless isDeep is set.
func Fill(twin any, path string, isDeep bool) {
	Read(twin, func(parts []*Part) {
		if i := slices.IndexFunc(parts, func(p *Part) bool { return p.Path == path }); i >= 0 {
			fill(parts[i].Value, isDeep)
		}
	})
}

func fill(v reflect.Value, isDeep bool) {
	switch {
	case IsCollection(v.Kind()):
		fillCollection(v, isDeep)
	case v.Kind() == reflect.Array && v.Len() > 0:
		fill(v.Index(0), isDeep)
	case v.Kind() == reflect.Struct:
		for f, field := range fieldsOf(v) {
			if !isExempt(f) {
				fill(field, false)
			}
		}
	case v.Kind() == reflect.String && v.Len() == 0: // a setting may name a file or a host
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

func fillCollection(v reflect.Value, isDeep bool) {
	element := reflect.New(v.Type().Elem()).Elem()
	if isDeep {
		fill(element, false)
	}
	if v.Kind() == reflect.Slice {
		v.Set(reflect.Append(v, element, element)) // so that a separator shows
		return
	}
	if v.IsNil() {
		v.Set(reflect.MakeMap(v.Type()))
	}
	v.SetMapIndex(reflect.Zero(v.Type().Key()), element)
}
