// Package memory reads the fields of a user's state machine by reflection. The bytes of a snapshot
// cannot show what they lack, so package capture compares them with the machine's memory.
//
// Other goroutines of the program may use that memory too. So a reader holds the machine's own
// mutexes, and does not enter a map or a slice unless it knows that Snapshot does.
package memory

import (
	"iter"
	"reflect"
	"runtime"
	"slices"
	"sync"
)

// Part is a machine, or a field that is reached from it without entering a map or a slice.
type Part struct {
	Path  string        // such as shop.Orders
	Value reflect.Value // it is addressable, and is neither a pointer nor an interface
	// isOmitted says that encoding/json and encoding/gob leave the part out of the enclosing one.
	isOmitted bool
	Parent    *Part
}

// IsLeaf reports whether a part has no parts of its own. A machine's own methods for an encoder
// do not hide its fields.
func (p *Part) IsLeaf() bool {
	if p.Parent == nil {
		return p.Value.Kind() != reflect.Struct
	}
	return !hasFields(p.Value.Type())
}

// isWithin reports whether the part, which may be nil, or one that encloses it has a type.
func (p *Part) isWithin(t reflect.Type) bool {
	return p != nil && (p.Value.Type() == t || p.Parent.isWithin(t))
}

// Read calls read with the parts of a machine, each before its fields. It reports false, and
// does not call read, if another goroutine keeps one of the machine's mutexes.
func Read(m any, read func(parts []*Part)) bool {
	var r reader
	defer r.unlock()
	root := reflect.ValueOf(m)
	r.add(&Part{Path: typeName(root.Type()), Value: root})
	if !r.isBusy {
		read(r.parts)
	}
	return !r.isBusy
}

// reader collects the parts of a machine, and holds its mutexes.
type reader struct {
	parts   []*Part
	held    []any // the mutexes, of which several parts may share one
	unlocks []func()
	isBusy  bool
}

func (r *reader) add(p *Part) {
	p.Value = follow(p.Value)
	if !p.Value.IsValid() || p.Parent.isWithin(p.Value.Type()) {
		return // a list or a tree is read only at its first level
	}
	r.parts = append(r.parts, p)
	if p.IsLeaf() {
		return
	}
	for f, value := range fieldsOf(p.Value) {
		if isMutex(f.Type) {
			r.lock(follow(value))
		}
	}
	for f, value := range fieldsOf(p.Value) {
		if !r.isBusy && mayBeState(p.Value.Type(), f, value) {
			r.add(&Part{p.Path + "." + f.Name, value, isOmitted(f), p})
		}
	}
}

// lockAttempts outlasts a mutex that is merely popular. To wait for one could deadlock, because the
// reader does not know in which order the program takes them.
const lockAttempts = 100

func (r *reader) lock(mutex reflect.Value) {
	if !mutex.IsValid() || slices.Contains(r.held, mutex.Addr().Interface()) {
		return
	}
	r.held = append(r.held, mutex.Addr().Interface())
	var tryLock func() bool
	var unlock func()
	switch m := mutex.Addr().Interface().(type) {
	case *sync.Mutex:
		tryLock, unlock = m.TryLock, m.Unlock
	case *sync.RWMutex:
		tryLock, unlock = m.TryRLock, m.RUnlock
	}
	for range lockAttempts {
		if tryLock() {
			r.unlocks = append(r.unlocks, unlock)
			return
		}
		runtime.Gosched()
	}
	r.isBusy = true
}

func (r *reader) unlock() {
	for _, unlock := range r.unlocks {
		unlock()
	}
}

// fieldsOf yields the fields of an addressable struct, opened.
func fieldsOf(v reflect.Value) iter.Seq2[reflect.StructField, reflect.Value] {
	return func(yield func(reflect.StructField, reflect.Value) bool) {
		for i := range v.NumField() {
			if !yield(v.Type().Field(i), open(v.Field(i))) {
				return
			}
		}
	}
}

// open returns an addressable field without the restrictions on an unexported one.
func open(field reflect.Value) reflect.Value {
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
}

// follow returns the addressable value behind any pointers and interfaces. It is invalid for nil.
func follow(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	if !v.IsValid() || v.CanAddr() {
		return v
	}
	addressable := reflect.New(v.Type()).Elem()
	addressable.Set(v)
	return addressable
}
