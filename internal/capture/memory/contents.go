package memory

import (
	"reflect"
	"sync/atomic"
)

// Summary is what the checks know of a part that has no fields. It is zero if the part is empty.
type Summary struct {
	Kind   reflect.Kind
	Length int // of a map or a slice
	scalar any // a copy of any other value, if that can be compared
}

// maxScalarBytes keeps a large array from being copied.
const maxScalarBytes = 1 << 10

// load returns a value, or a copy of an integer that other goroutines may change atomically.
func load(v reflect.Value) reflect.Value {
	if !v.CanAddr() {
		return v
	}
	var loaded any
	switch at := v.Addr().UnsafePointer(); v.Kind() {
	case reflect.Int32:
		loaded = atomic.LoadInt32((*int32)(at))
	case reflect.Uint32:
		loaded = atomic.LoadUint32((*uint32)(at))
	case reflect.Int64, reflect.Uint64:
		if uintptr(at)%8 != 0 {
			return v // as on 32 bits, where no goroutine can use it atomically
		}
		loaded = atomic.LoadUint64((*uint64)(at))
	default:
		return v
	}
	return reflect.ValueOf(loaded).Convert(v.Type())
}

func summarize(v reflect.Value) Summary {
	v = load(v)
	switch {
	case IsCollection(v.Kind()) && v.Len() > 0:
		return Summary{Kind: v.Kind(), Length: v.Len()}
	case IsCollection(v.Kind()), v.IsZero():
		return Summary{}
	case v.Type().Size() <= maxScalarBytes && v.Comparable() && v.Equal(v): // as NaN is not
		return Summary{Kind: v.Kind(), scalar: v.Interface()}
	}
	return Summary{Kind: v.Kind()}
}

// Contents has the summaries of a machine's parts that are not empty, by their paths.
type Contents map[string]Summary

// ContentsOf returns the contents of the parts of a machine.
func ContentsOf(parts []*Part) Contents {
	c := Contents{}
	for _, p := range parts {
		if !p.IsLeaf() {
			continue
		}
		if s := summarize(p.Value); s != (Summary{}) {
			c[p.Path] = s
		}
	}
	return c
}

// ContentsWith returns the contents that a part would have with another value.
func (p *Part) ContentsWith(v reflect.Value) Contents {
	var r reader
	defer r.unlock()
	r.add(&Part{Path: p.Path, Value: v})
	return ContentsOf(r.parts)
}

// ReadContents returns the contents of a machine, or nil if its memory cannot be read now.
func ReadContents(m any) (c Contents) {
	Read(m, func(parts []*Part) { c = ContentsOf(parts) })
	return c
}

// ChangedFrom returns those of the contents that differ from earlier ones.
func (c Contents) ChangedFrom(earlier Contents) Contents {
	changed := Contents{}
	for path, s := range c {
		if s != earlier[path] {
			changed[path] = s
		}
	}
	return changed
}
