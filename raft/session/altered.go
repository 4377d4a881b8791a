package session

import (
	"cmp"
	"fmt"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"unicode/utf8"

	"maelraft/internal/optional"
)

// A restore cannot notice all that JSON has done to a result: the text does not show an omitted
// field, or that a number was an int. So the machine inspects each new result, and warns once. It
// makes no round trip for that, which would call the result's methods at other times than New says.

// maxInspected limits the values that are inspected in one result, which may be large or cyclic.
const maxInspected = 256

// warnIfAltered logs the first result that would not come back from a snapshot as it is.
func (m *Machine[C, R]) warnIfAltered(result *R) {
	if m.hasWarned {
		return
	}
	left := inspection(maxInspected)
	cause := left.alteration(reflect.ValueOf(result).Elem())
	if cause == "" && !isComparable(*result) {
		cause = "an interface holds a map or a slice"
	}
	if cause != "" {
		m.hasWarned = true
		m.log().Warn("JSON cannot carry a result: once a node has restored it from a snapshot, "+
			"a retry there gets an altered result or session.Forgotten",
			"type", reflect.TypeFor[R]().String(), "cause", cause)
	}
}

// warnIfLost follows a restore. The snapshot does not say what size a lost result has had.
func (m *Machine[C, R]) warnIfLost() {
	if !slices.ContainsFunc(m.answers(), func(a *answer[R]) bool { return a.result.lost != nil }) {
		return
	}
	log := m.log().With("type", reflect.TypeFor[R]().String())
	log.Warn("a result cannot be restored from its JSON, so a retry gets session.Forgotten")
	if m.limits.ResultBytes > 0 {
		log.Error("if the Size of that result counts what JSON has lost, the replicas can diverge")
	}
}

// log returns the driver's log, if the machine has a driver.
func (m *Machine[C, R]) log() *slog.Logger {
	return cmp.Or(m.source.Innermost().Log, slog.Default())
}

// inspection counts the values that may still be inspected.
type inspection int

// alteration returns how JSON alters a value, or "" if it finds nothing.
func (left *inspection) alteration(v reflect.Value) string {
	if *left--; *left < 0 || v.IsZero() {
		return ""
	}
	encoder := encoderOf(v.Type())
	if encoder == ownMethod {
		return ""
	}
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(v.String()) {
			return "a string is not UTF-8"
		}
	case reflect.Interface:
		if !slices.Contains(genericTypes, v.Elem().Type()) {
			return fmt.Sprintf("an interface loses the type %v", v.Elem().Type())
		}
		return left.alteration(v.Elem())
	case reflect.Pointer:
		return left.alteration(v.Elem())
	case reflect.Struct:
		return left.alterationOfFields(v, encoder)
	case reflect.Array, reflect.Slice, reflect.Map:
		return left.alterationOfElements(v)
	}
	return ""
}

// genericTypes are those that json.Unmarshal puts into an interface.
var genericTypes = []reflect.Type{
	reflect.TypeFor[bool](), reflect.TypeFor[float64](), reflect.TypeFor[string](),
	reflect.TypeFor[[]any](), reflect.TypeFor[map[string]any](),
}

func (left *inspection) alterationOfFields(v reflect.Value, encoder int) (cause string) {
	for i := range v.NumField() {
		f := v.Type().Field(i)
		isEmbeddedStruct := f.Anonymous && f.Type.Kind() == reflect.Struct
		switch {
		case v.Field(i).IsZero() || i == encoder:
		case f.Tag.Get("json") == "-":
			cause = "its tag omits it"
		case encoder != noMethod:
			cause = "the JSON method of an embedded field omits it"
		case f.IsExported() || isEmbeddedStruct:
			cause = left.alteration(v.Field(i))
		default:
			cause = "it is not exported"
		}
		if cause != "" {
			return "field " + f.Name + ": " + cause
		}
	}
	return ""
}

func (left *inspection) alterationOfElements(v reflect.Value) (cause string) {
	for _, element := range v.Seq2() {
		if cause = left.alteration(element); cause != "" || *left < 0 {
			break
		}
	}
	return cause
}

// The results of encoderOf that are not the index of a field.
const ownMethod, noMethod = -1, -2

var encoders sync.Map // caches encoderOf

// encoderOf returns the embedded field from which a type has its methods for JSON, ownMethod or
// noMethod. A pointer or an interface has none: those of its value count.
func encoderOf(t reflect.Type) int {
	if known, ok := encoders.Load(t); ok {
		return known.(int)
	}
	encoder := noMethod
	for _, name := range []string{"MarshalJSON", "MarshalText", "UnmarshalJSON", "UnmarshalText"} {
		if _, has := reflect.PointerTo(t).MethodByName(name); has {
			encoder, _ = optional.PromotedFrom(t, name, nil)
			break
		}
	}
	encoders.Store(t, encoder)
	return encoder
}

// alwaysDecodes reports whether json.Unmarshal accepts the JSON of every value of a type, sets all
// its fields, and fills no interface.
func alwaysDecodes(t reflect.Type, visited map[reflect.Type]bool) bool {
	if visited[t] {
		return true
	}
	visited[t] = true
	if t.Kind() == reflect.Interface || encoderOf(t) != noMethod {
		return false
	}
	switch t.Kind() {
	case reflect.Map:
		return alwaysDecodes(t.Key(), visited) && alwaysDecodes(t.Elem(), visited)
	case reflect.Array, reflect.Slice, reflect.Pointer:
		return alwaysDecodes(t.Elem(), visited)
	case reflect.Struct:
		for i := range t.NumField() {
			f := t.Field(i)
			if !f.IsExported() || f.Tag.Get("json") == "-" || !alwaysDecodes(f.Type, visited) {
				return false
			}
		}
	}
	return true
}
