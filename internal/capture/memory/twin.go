package memory

import (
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

// Fill gives a value to the part of a twin at a path, if that is a collection or a scalar.
func Fill(twin any, path string) {
	Read(twin, func(parts []*Part) {
		if i := slices.IndexFunc(parts, func(p *Part) bool { return p.Path == path }); i >= 0 {
			fill(parts[i].Value)
		}
	})
}

func fill(v reflect.Value) {
	switch {
	case v.Kind() == reflect.Map:
		if v.IsNil() { // in an array
			v.Set(reflect.MakeMap(v.Type()))
		}
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2)) // so that a separator shows
	case v.Kind() == reflect.Array && v.Len() > 0:
		fill(v.Index(0))
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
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
		empty.Set(load(v))
	}
	return empty
}

func (t twinning) setFields(path string, to, from reflect.Value) {
	for f, value := range fieldsOf(from) {
		field := open(to.FieldByIndex(f.Index))
		switch fieldPath := path + "." + f.Name; {
		case t.isPart[fieldPath]:
			field.Set(t.emptied(fieldPath, value))
		case isLogger(f.Type) && f.Type.Kind() != reflect.Struct:
			field.Set(value)
		case isExempt(f) || !isData(f.Type):
			field.Set(substitute(f.Type))
		}
	}
}

// substitute returns the twin's value for a tool or a cache: one that works, but has no effect on
// the running machine. Where there is none, it is zero, and the twin's Restore may panic. It does
// not read the field, which other goroutines may be using.
func substitute(t reflect.Type) reflect.Value {
	switch {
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
