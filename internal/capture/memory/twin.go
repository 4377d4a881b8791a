package memory

import (
	"reflect"
	"time"
)

// A twin is a machine of the same type as the running one, with its settings but without its data.
// A library has no constructor to call, and that of a service may work only once. So a twin is made
// from the running machine's memory, and shares nothing with it but its loggers.

// twinChannelCapacity lets the Restore of a twin send its notifications, which no one receives.
const twinChannelCapacity = 1 << 10

// Fidelity says how well a twin can stand for its machine.
type Fidelity int

const (
	// Lacking twins miss something that the machine uses, such as a database or callbacks, or have
	// timers, which would fire after the experiment.
	Lacking Fidelity = iota
	// Isolated twins have channels and functions that lead nowhere.
	Isolated
	// Exact twins have only data, mutexes and loggers.
	Exact
)

// NewTwin returns a twin of a machine that had the initial contents, or nil if the memory cannot be
// read now.
func NewTwin[M any](m M, initial Contents) (twin M, fidelity Fidelity) {
	Read(m, func(parts []*Part) {
		t := &twinning{initial, map[string]*Part{}, Exact}
		for _, p := range parts {
			t.parts[p.Path] = p
		}
		root := reflect.ValueOf(m)
		twin, _ = t.emptied(typeName(root.Type()), root).Interface().(M)
		if !leadsTo(root.Type(), nil, isTimer) {
			fidelity = t.fidelity
		}
	})
	return twin, fidelity
}

func isTimer(t reflect.Type) bool {
	return t == reflect.TypeFor[time.Timer]() || t == reflect.TypeFor[time.Ticker]()
}

type twinning struct {
	initial  Contents
	parts    map[string]*Part
	fidelity Fidelity
}

// emptied returns the twin's value for the part at a path.
func (t *twinning) emptied(path string, v reflect.Value) reflect.Value {
	empty := reflect.New(v.Type()).Elem()
	switch v.Kind() {
	case reflect.Map, reflect.Slice:
		t.setCollection(path, empty, v)
	case reflect.Interface:
		empty.Set(t.emptied(path, v.Elem()))
	case reflect.Pointer:
		empty.Set(reflect.New(v.Type().Elem()))
		empty.Elem().Set(t.emptied(path, v.Elem()))
	case reflect.Struct:
		t.setFields(path, empty, follow(v))
	default:
		initial := reflect.ValueOf(t.initial[path].scalar)
		if initial.IsValid() && initial.Type() == v.Type() && isFlat(v.Type()) {
			empty.Set(initial)
		}
	}
	return empty
}

// setCollection copies an unexported collection that has kept its initial length, which is likely
// to be a setting. It leaves any other empty.
func (t *twinning) setCollection(path string, to, from reflect.Value) {
	isSetting := t.parts[path].isOmitted && from.Len() > 0 && from.Len() == t.initial[path].Length
	isCopied := isSetting && isFlat(from.Type().Elem())
	if from.Kind() == reflect.Slice {
		if isCopied {
			to.Set(reflect.AppendSlice(to, from))
		}
		return
	}
	to.Set(reflect.MakeMap(from.Type()))
	if isCopied {
		for key, value := range from.Seq2() {
			to.SetMapIndex(key, value)
		}
	}
}

func (t *twinning) setFields(path string, to, from reflect.Value) {
	for f, value := range fieldsOf(from) {
		field := open(to.FieldByIndex(f.Index))
		switch fieldPath := path + "." + f.Name; {
		case t.parts[fieldPath] != nil:
			field.Set(t.emptied(fieldPath, value))
		case isLogger(f.Type) && f.Type.Kind() != reflect.Struct, isStandardStream(value):
			field.Set(value)
		case isExempt(f) || !isData(f.Type) || isCloser(f.Type):
			t.setSubstitute(field, value)
		}
	}
}

// setSubstitute gives the twin a tool or a cache that works, but has no effect on the machine.
func (t *twinning) setSubstitute(to, from reflect.Value) {
	switch typ := from.Type(); typ.Kind() {
	case reflect.Map, reflect.Slice:
		element := typ.Elem().Kind()
		hasCallbacks := element == reflect.Func || element == reflect.Interface && !isData(typ)
		if hasCallbacks && from.Len() > 0 {
			t.fidelity = Lacking
		}
		if typ.Kind() == reflect.Map {
			to.Set(reflect.MakeMap(typ))
		}
	case reflect.Chan:
		both := reflect.ChanOf(reflect.BothDir, typ.Elem())
		to.Set(reflect.MakeChan(both, twinChannelCapacity).Convert(typ))
		t.fidelity = min(t.fidelity, Isolated)
	case reflect.Func:
		to.Set(doNothing(typ))
		t.fidelity = min(t.fidelity, Isolated)
	case reflect.Pointer, reflect.Interface:
		if typ.Kind() == reflect.Pointer && (isMutex(typ) || isData(typ)) && !isCloser(typ) {
			to.Set(reflect.New(typ.Elem()).Convert(typ))
		} else if !from.IsNil() {
			t.fidelity = Lacking
		}
	}
}

// doNothing returns a function of a type, whose results are zero.
func doNothing(t reflect.Type) reflect.Value {
	return reflect.MakeFunc(t, func([]reflect.Value) (results []reflect.Value) {
		for out := range t.Outs() {
			results = append(results, reflect.Zero(out))
		}
		return results
	})
}
