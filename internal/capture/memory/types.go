package memory

import (
	"encoding"
	"encoding/gob"
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"sync"
)

// This file tells a machine's data from its tools, such as a mutex, a logger or a channel.

// mayBeState reports whether a field of a struct may hold state.
func mayBeState(owner reflect.Type, f reflect.StructField, value reflect.Value) bool {
	if isExempt(f) {
		return false
	}
	t := f.Type
	if t.Kind() == reflect.Interface && !value.IsNil() {
		t = value.Elem().Type()
	}
	isForeign := pointee(t).PkgPath() != owner.PkgPath()
	if isTool(t) || isForeign && isCloser(t) { // a database has goroutines of its own
		return false
	}
	if isData(t) {
		return true
	}
	if IsCollection(t.Kind()) {
		return f.IsExported()
	}
	if pointee(t).Kind() != reflect.Struct {
		return false
	}
	// A struct with tools may be the rest of the program, which other goroutines use. It belongs to
	// the machine if it is nested or exported, or if the machine is only an adapter for it.
	isNested := t.Kind() == reflect.Struct && !isForeign
	isAlone := !anyField(owner, func(other reflect.StructField) bool {
		return other.Name != f.Name && !isExempt(other)
	})
	return isNested || !isOmitted(f) || isAlone
}

func isCloser(t reflect.Type) bool { return t.Implements(reflect.TypeFor[io.Closer]()) }

// isExempt reports whether the declaration of a field says that it holds no state.
func isExempt(f reflect.StructField) bool {
	return isTagged(f) || f.Name == "_" || isTool(f.Type) || isProtobufCache(f)
}

// isProtobufCache reports whether a field is the one that proto.Marshal sets in a message. That
// code is generated, so its author cannot tag it.
func isProtobufCache(f reflect.StructField) bool {
	return f.Name == "sizeCache" && f.Type == reflect.TypeFor[int32]()
}

func isTagged(f reflect.StructField) bool { return f.Tag.Get("json") == "-" }

// isOmitted reports whether encoding/json and encoding/gob silently leave a field out.
func isOmitted(f reflect.StructField) bool {
	isEmbeddedStruct := f.Anonymous && pointee(f.Type).Kind() == reflect.Struct
	return !f.IsExported() && !isEmbeddedStruct
}

var isTool = remembered(func(t reflect.Type) bool {
	switch pointee(t).PkgPath() {
	case "sync", "sync/atomic", "os":
		return true
	}
	return isLogger(t)
})

func isLogger(t reflect.Type) bool {
	return strings.HasSuffix(strings.ToLower(pointee(t).Name()), "logger")
}

func isMutex(t reflect.Type) bool {
	t = pointee(t)
	return t == reflect.TypeFor[sync.Mutex]() || t == reflect.TypeFor[sync.RWMutex]()
}

// IsCollection reports whether a kind is that of a map or a slice.
func IsCollection(k reflect.Kind) bool { return k == reflect.Map || k == reflect.Slice }

// hasFields reports whether a type is a struct that the standard encoders write field by field.
func hasFields(t reflect.Type) bool { return t.Kind() == reflect.Struct && !encodesItself(t) }

var encodesItself = remembered(func(t reflect.Type) bool {
	t = reflect.PointerTo(t)
	return t.Implements(reflect.TypeFor[json.Marshaler]()) ||
		t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) ||
		t.Implements(reflect.TypeFor[encoding.BinaryMarshaler]()) ||
		t.Implements(reflect.TypeFor[gob.GobEncoder]())
})

// isData reports whether a type leads to no channel, function or interface with methods.
var isData = remembered(func(t reflect.Type) bool {
	return !leadsTo(t, nil, func(t reflect.Type) bool {
		switch t.Kind() {
		case reflect.Chan, reflect.Func, reflect.UnsafePointer:
			return true
		}
		return t.Kind() == reflect.Interface && t.NumMethod() > 0
	})
})

// isFlat reports whether a copy of a value shares no memory with it that can change.
func isFlat(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return isFlat(t.Elem())
	case reflect.Struct:
		return !anyField(t, func(f reflect.StructField) bool { return !isFlat(f.Type) })
	}
	return t.Kind() <= reflect.Complex128 || t.Kind() == reflect.String
}

// HasOmitted reports whether a type leads to data that the standard encoders leave out.
var HasOmitted = remembered(func(t reflect.Type) bool {
	return leadsTo(t, nil, func(t reflect.Type) bool {
		return hasFields(t) && anyField(t, isOmittedData)
	})
})

// HasMixed reports whether a type leads to a struct with both kinds of data: exported and not.
func HasMixed(t reflect.Type) bool {
	isExported := func(f reflect.StructField) bool { return f.IsExported() && !isExempt(f) }
	return leadsTo(t, nil, func(t reflect.Type) bool {
		return hasFields(t) && anyField(t, isExported) && anyField(t, isOmittedData)
	})
}

func isOmittedData(f reflect.StructField) bool {
	return isOmitted(f) && !isExempt(f) && isData(f.Type)
}

// leadsTo reports whether a type, or one of which it consists, matches.
func leadsTo(t reflect.Type, seen map[reflect.Type]bool, matches func(reflect.Type) bool) bool {
	if seen == nil {
		seen = map[reflect.Type]bool{}
	}
	if seen[t] {
		return false
	}
	seen[t] = true
	switch {
	case matches(t):
		return true
	case hasElements(t) || t.Kind() == reflect.Pointer:
		return leadsTo(t.Elem(), seen, matches)
	case hasFields(t):
		return anyField(t, func(f reflect.StructField) bool {
			return !isExempt(f) && leadsTo(f.Type, seen, matches)
		})
	}
	return false
}

func anyField(t reflect.Type, matches func(reflect.StructField) bool) bool {
	for field := range t.Fields() {
		if matches(field) {
			return true
		}
	}
	return false
}

func hasElements(t reflect.Type) bool {
	return (IsCollection(t.Kind()) || t.Kind() == reflect.Array) && !encodesItself(t)
}

// remembered returns a predicate that evaluates another once for each type.
func remembered(predicate func(reflect.Type) bool) func(reflect.Type) bool {
	var known sync.Map
	return func(t reflect.Type) bool {
		answer, isKnown := known.Load(t)
		if !isKnown {
			answer = predicate(t)
			known.Store(t, answer)
		}
		return answer.(bool)
	}
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// typeName returns the name of a type without its package and its type arguments.
func typeName(t reflect.Type) string {
	name, _, _ := strings.Cut(pointee(t).Name(), "[")
	if name == "" {
		return "machine"
	}
	return name
}
