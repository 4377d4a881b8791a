package explore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"sync"
	"time"
	"unsafe"

	"maelraft/raft"
	"maelraft/raft/core"
)

// The search must copy nodes and detect equal ones. This file does both by reflection, including
// unexported fields, so that package raft needs no support for it. Each type is analyzed once. The
// cache of types is not safe for concurrent use.

// immutable lists the types whose values are never modified. Copies share them.
var immutable = []reflect.Type{
	reflect.TypeFor[*raft.Configuration](), reflect.TypeFor[error](),
	reflect.TypeFor[[]byte](), reflect.TypeFor[[]raft.Entry](), reflect.TypeFor[[]raft.NodeID](),
}

// ignored lists the types that fingerprints leave out. A node's settings never change, and its disk
// mirrors its memory. Its random source only draws election timeouts, which the search does not
// wait for. The causes of its roles only appear in its log.
var ignored = []reflect.Type{
	reflect.TypeFor[core.Extension](), reflect.TypeFor[raft.Settings](), reflect.TypeFor[raft.Saved](),
	reflect.TypeFor[rand.PCG](), reflect.TypeFor[sync.Mutex](), fieldType(replicaType, "causes"),
}

// replicaType is the unexported type that holds a node's state.
var replicaType = fieldType(reflect.TypeFor[raft.Node](), "r").Elem()

func fieldType(of reflect.Type, name string) reflect.Type {
	field, ok := of.FieldByName(name)
	if !ok {
		panic("explore: a node has no field " + name)
	}
	return field.Type
}

// coreOf returns the core.Core inside a node.
func coreOf(n *raft.Node) *core.Core {
	replica := reflect.ValueOf(n).Elem().FieldByName("r").Elem()
	return (*core.Core)(replica.FieldByName("Core").Addr().UnsafePointer())
}

// block is the memory of one value.
type block struct {
	start unsafe.Pointer
	size  uintptr
}

// find returns the offset of an address. A node's extensions point to each other in its block.
func (b block) find(p unsafe.Pointer) (offset uintptr, isInside bool) {
	offset = uintptr(p) - uintptr(b.start)
	return offset, offset < b.size
}

// layout holds the functions that copy and fingerprint the values of a type.
type layout struct {
	// deepen turns a shallow copy into a deep one. It is nil if a shallow copy is enough.
	deepen func(c *copies, at unsafe.Pointer)
	// print appends the value to a fingerprint.
	print func(f *fingerprint, at unsafe.Pointer)
}

// copies maps each copied value to its copy, because a node contains pointer cycles.
type copies struct {
	from []block
	to   []unsafe.Pointer
}

// clone returns a deep copy that shares only immutable values with the original.
func clone[T any](value *T) *T {
	c := copies{make([]block, 0, 32), make([]unsafe.Pointer, 0, 32)}
	t := reflect.TypeFor[T]()
	return (*T)(c.pointer(t, layoutOf(t), unsafe.Pointer(value)))
}

func (c *copies) pointer(t reflect.Type, l *layout, from unsafe.Pointer) unsafe.Pointer {
	for i, b := range c.from {
		if offset, isInside := b.find(from); isInside {
			return unsafe.Add(c.to[i], offset)
		}
	}
	value := reflect.New(t)
	value.Elem().Set(reflect.NewAt(t, from).Elem())
	to := value.UnsafePointer()
	c.from, c.to = append(c.from, block{from, t.Size()}), append(c.to, to)
	if l.deepen != nil {
		l.deepen(c, to)
	}
	return to
}

// fingerprint is an encoding that is equal exactly for equivalent values.
type fingerprint struct {
	text []byte
	past time.Duration // timestamps up to this one are equivalent
	node block         // of the replica that is being printed
}

func fingerprintOf[T any](value *T, past time.Duration) []byte {
	f := fingerprint{text: make([]byte, 0, 1024), past: past}
	layoutOf(reflect.TypeFor[T]()).print(&f, unsafe.Pointer(value))
	return f.text
}

func (f *fingerprint) number(n int) { f.text = binary.AppendUvarint(f.text, uint64(n)) }

// duration tells timestamps from intervals by their size, because the clocks start at startTime.
func (f *fingerprint) duration(d time.Duration) {
	if d > startTime/2 && d <= f.past {
		d = 0
	}
	f.number(int(d / (5 * reorderWait))) // ignore small differences
}

var layouts = map[reflect.Type]*layout{}

func layoutOf(t reflect.Type) *layout {
	l, known := layouts[t]
	if known {
		return l
	}
	l = &layout{}
	layouts[t] = l // register it first, because the type may be recursive
	l.build(t)
	if slices.Contains(immutable, t) {
		l.deepen = nil
		if t.Kind() == reflect.Slice { // clip the capacity, so that append copies
			l.deepen = func(_ *copies, at unsafe.Pointer) {
				value := reflect.NewAt(t, at).Elem()
				value.SetCap(value.Len())
			}
		}
	}
	if slices.Contains(ignored, t) {
		l.print = func(*fingerprint, unsafe.Pointer) {}
	}
	return l
}

func (l *layout) build(t reflect.Type) {
	switch t.Kind() {
	case reflect.Struct:
		l.ofStruct(t)
	case reflect.Pointer:
		l.ofPointer(t)
	case reflect.Interface:
		l.ofInterface(t)
	case reflect.Slice:
		l.ofSlice(t)
	case reflect.Map:
		l.ofMap(t)
	case reflect.String:
		l.print = func(f *fingerprint, at unsafe.Pointer) {
			s := *(*string)(at)
			f.number(len(s))
			f.text = append(f.text, s...)
		}
	case reflect.Func, reflect.Chan, reflect.Array, reflect.UnsafePointer:
		panic(fmt.Sprintf("explore: no rule for %v", t))
	default:
		l.ofNumber(t)
	}
}

func (l *layout) ofNumber(t reflect.Type) {
	size := t.Size()
	l.print = func(f *fingerprint, at unsafe.Pointer) {
		f.text = append(f.text, unsafe.Slice((*byte)(at), size)...)
	}
	if t == reflect.TypeFor[time.Duration]() {
		l.print = func(f *fingerprint, at unsafe.Pointer) { f.duration(*(*time.Duration)(at)) }
	}
}

func (l *layout) ofStruct(t reflect.Type) {
	type field struct {
		*layout
		offset uintptr
	}
	var all, shared []field
	for member := range t.Fields() {
		f := field{layoutOf(member.Type), member.Offset}
		all = append(all, f)
		if f.deepen != nil {
			shared = append(shared, f)
		}
	}
	if len(shared) > 0 {
		l.deepen = func(c *copies, at unsafe.Pointer) {
			for _, s := range shared {
				s.deepen(c, unsafe.Add(at, s.offset))
			}
		}
	}
	l.print = func(f *fingerprint, at unsafe.Pointer) {
		for _, a := range all {
			a.print(f, unsafe.Add(at, a.offset))
		}
	}
}

func (l *layout) ofPointer(t reflect.Type) {
	elem := layoutOf(t.Elem())
	l.deepen = func(c *copies, at unsafe.Pointer) {
		if p := (*unsafe.Pointer)(at); *p != nil {
			*p = c.pointer(t.Elem(), elem, *p)
		}
	}
	l.print = func(f *fingerprint, at unsafe.Pointer) {
		p := *(*unsafe.Pointer)(at)
		if _, isLink := f.node.find(p); isLink || p == nil {
			f.number(0)
			return
		}
		if t.Elem() == replicaType {
			f.node = block{p, replicaType.Size()}
		}
		f.number(1)
		elem.print(f, p)
	}
}

// ofInterface deep-copies pointers in interfaces. Other values in interfaces are immutable.
func (l *layout) ofInterface(t reflect.Type) {
	l.deepen = func(c *copies, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem()
		if p := value.Elem(); p.Kind() == reflect.Pointer {
			elem := p.Type().Elem()
			value.Set(reflect.NewAt(elem, c.pointer(elem, layoutOf(elem), p.UnsafePointer())))
		}
	}
	l.print = func(f *fingerprint, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem().Elem()
		if !value.IsValid() {
			f.number(0)
			return
		}
		f.text = append(f.text, value.Type().String()...)
		p := reflect.New(value.Type())
		p.Elem().Set(value)
		layoutOf(value.Type()).print(f, p.UnsafePointer())
	}
}

func (l *layout) ofSlice(t reflect.Type) {
	elem, size := layoutOf(t.Elem()), t.Elem().Size()
	l.deepen = func(c *copies, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem()
		if value.Cap() == 0 {
			return
		}
		own := reflect.MakeSlice(t, value.Len(), value.Len())
		reflect.Copy(own, value)
		value.Set(own)
		for i := 0; elem.deepen != nil && i < own.Len(); i++ {
			elem.deepen(c, unsafe.Add(own.UnsafePointer(), uintptr(i)*size))
		}
	}
	l.print = func(f *fingerprint, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem()
		n := value.Len()
		f.number(n)
		if t.Elem().Kind() == reflect.Uint8 { // a command: its first byte identifies it
			n = min(n, 1)
		}
		for i := range n {
			elem.print(f, unsafe.Add(value.UnsafePointer(), uintptr(i)*size))
		}
	}
}

func (l *layout) ofMap(t reflect.Type) {
	key, elem := layoutOf(t.Key()), layoutOf(t.Elem())
	l.deepen = func(c *copies, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem()
		if value.IsNil() {
			return
		}
		own, to := reflect.MakeMapWithSize(t, value.Len()), reflect.New(t.Elem())
		for i := value.MapRange(); i.Next(); {
			to.Elem().Set(i.Value())
			if elem.deepen != nil {
				elem.deepen(c, to.UnsafePointer())
			}
			own.SetMapIndex(i.Key(), to.Elem())
		}
		value.Set(own)
	}
	l.print = func(f *fingerprint, at unsafe.Pointer) {
		value := reflect.NewAt(t, at).Elem()
		if value.Len() == 0 {
			return
		}
		k, v := reflect.New(t.Key()), reflect.New(t.Elem())
		print := func(l *layout, at unsafe.Pointer) []byte {
			part := fingerprint{past: f.past}
			l.print(&part, at)
			return part.text
		}
		nothing := print(elem, v.UnsafePointer())
		var pairs [][]byte
		for i := value.MapRange(); i.Next(); {
			k.Elem().Set(i.Key())
			v.Elem().Set(i.Value())
			// A lookup cannot tell a zero value from a missing key, so zero values are skipped.
			if e := print(elem, v.UnsafePointer()); !bytes.Equal(e, nothing) {
				pairs = append(pairs, append(print(key, k.UnsafePointer()), e...))
			}
		}
		slices.SortFunc(pairs, bytes.Compare)
		f.text = append(f.text, bytes.Join(pairs, nil)...)
		f.number(len(pairs))
	}
}
