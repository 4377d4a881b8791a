package memory

import (
	"os"
	"reflect"
	"sync"
)

// This file finds the fields that may hold state, but whose contents cannot be read.

// HoldsResource reports whether a machine has something to close, such as a database.
func HoldsResource(m any) bool {
	return isCloser(reflect.TypeOf(m)) || len(fieldsWhere(m, isResource)) > 0
}

// Stores returns the paths of a machine's resources, and of its sync.Maps that have entries.
func Stores(m any) []string {
	return fieldsWhere(m, func(f reflect.StructField, v reflect.Value) bool {
		return !isTagged(f) && (isResource(f, v) || isFilledSyncMap(v))
	})
}

func isResource(f reflect.StructField, v reflect.Value) bool {
	if v.Kind() != reflect.Pointer && v.Kind() != reflect.Interface {
		v = v.Addr()
	}
	if isLogger(f.Type) || !isCloser(v.Type()) || v.IsNil() {
		return false
	}
	return v.Interface() != os.Stdout && v.Interface() != os.Stderr
}

func isFilledSyncMap(v reflect.Value) bool {
	if pointee(v.Type()) != reflect.TypeFor[sync.Map]() || !follow(v).IsValid() {
		return false
	}
	for range follow(v).Addr().Interface().(*sync.Map).Range {
		return true
	}
	return false
}

// fieldsWhere returns the paths of the fields of a machine's parts that match.
func fieldsWhere(m any, matches func(reflect.StructField, reflect.Value) bool) (paths []string) {
	Read(m, func(parts []*Part) {
		for _, p := range parts {
			if p.IsLeaf() {
				continue
			}
			for f, value := range fieldsOf(p.Value) {
				if matches(f, value) {
					paths = append(paths, p.Path+"."+f.Name)
				}
			}
		}
	})
	return paths
}
