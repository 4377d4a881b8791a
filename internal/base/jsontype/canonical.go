package jsontype

import (
	"reflect"
	"slices"
)

// canonicalPackages are those of the standard library whose methods write a value in only one way.
var canonicalPackages = []string{
	"encoding/json", "encoding/json/jsontext", "math/big", "net", "net/netip", "time", "uuid",
}

// IsCanonical reports whether equal values of a type that Check accepts have equal JSON. That is
// unknown if a part of it encodes itself: a set may write its elements in the order of insertion.
func IsCanonical(t reflect.Type) bool { return isCanonical(t, map[reflect.Type]bool{}) }

func isCanonical(t reflect.Type, visited map[reflect.Type]bool) bool {
	if visited[t] || slices.Contains(canonicalPackages, t.PkgPath()) {
		return true
	}
	visited[t] = true
	var parts []reflect.Type
	switch t.Kind() {
	case reflect.Struct:
		for _, f := range StructOf(t).Fields {
			if f.IsStored {
				parts = append(parts, f.Type)
			}
		}
	case reflect.Map:
		parts = append(parts, t.Key(), t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		parts = append(parts, t.Elem())
	default:
		return true // a scalar has no order, even if it has methods
	}
	isAmbiguous := func(part reflect.Type) bool { return !isCanonical(part, visited) }
	return !MethodsOf(t).Any() && !slices.ContainsFunc(parts, isAmbiguous)
}
