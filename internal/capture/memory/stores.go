package memory

import (
	"os"
	"reflect"
	"slices"
	"sync"
)

// This file finds the fields that may hold state, but whose contents cannot be read.

// Stores returns the paths of what a machine has to close, such as a database, and of its sync.Maps
// that have entries.
func Stores(m any) (paths []string) {
	Read(m, func(parts []*Part) {
		for _, p := range slices.DeleteFunc(parts, (*Part).IsLeaf) {
			for f, value := range fieldsOf(p.Value) {
				if !isTagged(f) && (isResource(f, value) || isFilledSyncMap(value)) {
					paths = append(paths, p.Path+"."+f.Name)
				}
			}
		}
	})
	return paths
}

func isResource(f reflect.StructField, v reflect.Value) bool {
	isReference := v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface
	if !isReference || isLogger(f.Type) || !isCloser(f.Type) {
		return false
	}
	return !v.IsNil() && !isStandardStream(v)
}

func isStandardStream(v reflect.Value) bool {
	if !reflect.TypeFor[*os.File]().AssignableTo(v.Type()) {
		return false
	}
	return v.Interface() == os.Stdout || v.Interface() == os.Stderr
}

// HasSyncMap reports whether a part has a sync.Map among its fields, which is no part itself.
func (p *Part) HasSyncMap() bool {
	return !p.IsLeaf() && anyField(p.Value.Type(), func(f reflect.StructField) bool {
		return !isTagged(f) && isSyncMap(f.Type)
	})
}

func isSyncMap(t reflect.Type) bool { return pointee(t) == reflect.TypeFor[sync.Map]() }

func isFilledSyncMap(v reflect.Value) bool {
	if !isSyncMap(v.Type()) || !follow(v).IsValid() {
		return false
	}
	for range follow(v).Addr().Interface().(*sync.Map).Range {
		return true
	}
	return false
}
