package session

import "reflect"

// isSame reports whether a result and its copy from JSON mean the same. It is reflect.DeepEqual,
// except that nil equals empty, and that a type with its own JSON methods may decide by a method
// Equal, as time.Time does.
func isSame[R any](result, decoded *R) bool {
	return comparison{}.same(reflect.ValueOf(result).Elem(), reflect.ValueOf(decoded).Elem())
}

// comparison has the pairs of pointers that have been followed, because a result may be cyclic.
type comparison map[pointerPair]bool

type pointerPair struct {
	a, b uintptr
	typ  reflect.Type
}

func (c comparison) same(a, b reflect.Value) bool {
	if !a.IsValid() || !b.IsValid() {
		return a.IsValid() == b.IsValid()
	}
	if a.Type() != b.Type() {
		return false
	}
	if equal, ok := equalMethod(a); ok {
		return equal.Call([]reflect.Value{b})[0].Bool()
	}
	switch a.Kind() {
	case reflect.Pointer:
		return c.sameTargets(a, b)
	case reflect.Interface:
		return c.same(a.Elem(), b.Elem())
	case reflect.Struct:
		return c.sameParts(a, b, a.NumField(), reflect.Value.Field)
	case reflect.Array, reflect.Slice:
		return a.Len() == b.Len() && c.sameParts(a, b, a.Len(), reflect.Value.Index)
	case reflect.Map:
		return c.sameMaps(a, b)
	case reflect.Func:
		return a.IsNil() && b.IsNil()
	}
	return a.Equal(b)
}

func (c comparison) sameTargets(a, b reflect.Value) bool {
	pair := pointerPair{a.Pointer(), b.Pointer(), a.Type()}
	if c[pair] {
		return true
	}
	c[pair] = true
	return c.same(a.Elem(), b.Elem())
}

func (c comparison) sameParts(
	a, b reflect.Value, count int, part func(reflect.Value, int) reflect.Value,
) bool {
	for i := range count {
		if !c.same(part(a, i), part(b, i)) {
			return false
		}
	}
	return true
}

func (c comparison) sameMaps(a, b reflect.Value) bool {
	for key, value := range a.Seq2() {
		if !c.same(value, b.MapIndex(key)) {
			return false
		}
	}
	return a.Len() == b.Len()
}

// equalMethod returns a value's method Equal, if its type also has its own JSON methods.
func equalMethod(v reflect.Value) (method reflect.Value, ok bool) {
	t := v.Type()
	if encoderOf(t) != ownMethod || !v.CanInterface() {
		return method, false
	}
	method = v.MethodByName("Equal")
	want := reflect.FuncOf([]reflect.Type{t}, []reflect.Type{reflect.TypeFor[bool]()}, false)
	return method, method.IsValid() && method.Type() == want
}
