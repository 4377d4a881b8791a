package memory

import (
	"io"
	"reflect"
	"slices"
)

// A twin is an empty machine of the same type as the running one, on which the checks try Restore.
// A library has no constructor to call, and that of a service may work only once. So a twin is made
// from the running machine's memory, and shares nothing with it but its loggers.

// twinChannelCapacity lets the Restore of a twin send its notifications, which no one receives.
const twinChannelCapacity = 1 << 10

// NewTwin returns a twin, which keeps those numbers and strings that are as in the initial
// contents, because they may be settings. It returns nil if the memory cannot be read now.
func NewTwin[M any](m M, initial Contents) (twin M) {
	Read(m, func(parts []*Part) {
		t := twinning{initial, map[string]bool{}}
		for _, p := range parts {
			t.isPart[p.Path] = true
		}
		root := reflect.ValueOf(m)
		twin, _ = t.emptied(typeName(root.Type()), root).Interface().(M)
	})
	return twin
}

// HoldsResource reports whether a machine has something to close, such as a database. The Restore
// of a twin could then replace the files that the running machine has open.
func HoldsResource(m any) (holds bool) {
	isCloser := func(t reflect.Type) bool {
		return reflect.PointerTo(t).Implements(reflect.TypeFor[io.Closer]()) ||
			t.Implements(reflect.TypeFor[io.Closer]())
	}
	hasCloser := func(p *Part) bool {
		t := p.Value.Type()
		return isCloser(t) || t.Kind() == reflect.Struct &&
			anyField(t, func(f reflect.StructField) bool { return isCloser(f.Type) })
	}
	Read(m, func(parts []*Part) { holds = slices.ContainsFunc(parts, hasCloser) })
	return holds
}

type twinning struct {
	initial Contents
	isPart  map[string]bool
}

// emptied returns the twin's value for the part at a path.
func (t twinning) emptied(path string, v reflect.Value) reflect.Value {
	empty := reflect.New(v.Type()).Elem()
	switch {
	case v.Kind() == reflect.Map:
		empty.Set(reflect.MakeMap(v.Type()))
	case v.Kind() == reflect.Interface:
		empty.Set(t.emptied(path, v.Elem()))
	case v.Kind() == reflect.Pointer:
		empty.Set(reflect.New(v.Type().Elem()))
		empty.Elem().Set(t.emptied(path, v.Elem()))
	case v.Kind() == reflect.Struct:
		t.setFields(path, empty, follow(v))
	case v.Kind() != reflect.Slice && v.Kind() != reflect.Array && summarize(v) == t.initial[path]:
		empty.Set(v)
	}
	return empty
}

func (t twinning) setFields(path string, to, from reflect.Value) {
	for f, value := range fieldsOf(from) {
		field := open(to.FieldByIndex(f.Index))
		switch fieldPath := path + "." + f.Name; {
		case t.isPart[fieldPath]:
			field.Set(t.emptied(fieldPath, value))
		case !value.IsZero() && (isExempt(f) || !isData(f.Type)):
			field.Set(substitute(value))
		}
	}
}

// substitute returns the twin's value for a tool or a cache: one that works, but has no effect on
// the running machine. Where there is none, it is zero, and the twin's Restore may panic.
func substitute(v reflect.Value) reflect.Value {
	t := v.Type()
	switch {
	case isLogger(t):
		return v
	case t.Kind() == reflect.Map:
		return reflect.MakeMap(t)
	case t.Kind() == reflect.Chan:
		both := reflect.ChanOf(reflect.BothDir, t.Elem())
		return reflect.MakeChan(both, twinChannelCapacity).Convert(t)
	case t.Kind() == reflect.Func:
		return reflect.MakeFunc(t, func([]reflect.Value) (results []reflect.Value) {
			for i := range t.NumOut() {
				results = append(results, reflect.Zero(t.Out(i)))
			}
			return results
		})
	case t.Kind() == reflect.Pointer && (isMutex(t) || isData(t)):
		return reflect.New(t.Elem()).Convert(t)
	}
	return reflect.Zero(t)
}
