package jsonstate_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"maelraft/internal/base/jsonstate"
	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testseed"
)

// Each type is refused, or each of its values fails the snapshot, or comes back and behaves alike.
func TestRandomStates(t *testing.T) {
	seed := testseed.Get(t)
	outcomes := map[string]int{}
	for i := range short.Runs(uint64(20_000)) {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, i))}
		outcomes[g.check(t, g.structType(3))]++
	}
	t.Log(outcomes)
	if min(outcomes["refused"], outcomes["failed"], outcomes["restored"]) < 10 {
		t.Errorf("some outcome is too rare: %v", outcomes)
	}
}

func (g *generator) check(t *testing.T, typ reflect.Type) (outcome string) {
	original, restored := g.machine(typ), g.machine(typ)
	from, err := jsonstate.Of(original.Interface())
	to, otherErr := jsonstate.Of(restored.Interface())
	if err != nil || otherErr != nil {
		return "refused"
	}
	text, err := from.Snapshot()
	if err != nil {
		return "failed"
	}
	if want, _ := json.Marshal(original.Interface()); !bytes.Equal(text, want) {
		t.Fatalf("%v: the snapshot is %s, want %s", typ, text, want)
	}
	if err := to.Restore(text); err != nil {
		t.Fatalf("%v: %s: %v", typ, text, err)
	}
	for commands := range 2 {
		if !reflect.DeepEqual(original.Interface(), restored.Interface()) {
			t.Fatalf("%v: %s, after %d commands:\n%#v\n%#v", typ, text, commands, original, restored)
		}
		increment(original)
		increment(restored)
	}
	return "restored"
}

// increment is a command that changes each integer once for each way in which it is reached.
func increment(v reflect.Value) {
	switch {
	case v.CanInt() && v.CanSet():
		v.SetInt(v.Int() + 1)
	case v.Kind() == reflect.Pointer && !v.IsNil():
		increment(v.Elem())
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			increment(field)
		}
	case v.Kind() == reflect.Slice, v.Kind() == reflect.Array:
		for _, element := range v.Seq2() {
			increment(element)
		}
	case v.Kind() == reflect.Map && v.CanInterface():
		for _, key := range v.MapKeys() {
			element := reflect.New(v.Type().Elem()).Elem()
			element.Set(v.MapIndex(key))
			increment(element)
			v.SetMapIndex(key, element)
		}
	}
}

type generator struct {
	*rand.Rand
	references map[reflect.Type]reflect.Value // the last of each type in the current machine
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

// rarely returns the usual choices most of the time.
func rarely[T any](g *generator, usual []T, rare ...T) T {
	if g.IntN(12) == 0 {
		return pick(g, rare...)
	}
	return pick(g, usual...)
}

func typesOf(values ...any) (types []reflect.Type) {
	for _, v := range values {
		types = append(types, reflect.TypeOf(v))
	}
	return types
}

var (
	usualLeaves = typesOf(0, 0, int8(0), uint64(0), "", 0.0, float32(0), false, []byte{}, [2]byte{},
		time.Second, time.Time{}, netip.Addr{}, struct{}{}, onlyTime{})
	rareLeaves = append(typesOf(big.Int{}, 1i, writeOnly(0), readOnly(0), stamped{}, claimsZero{}),
		reflect.TypeFor[any]())
	usualKeys = typesOf("", 0, uint8(0), netip.Addr{})
	rareKeys  = typesOf(false, 0.0, [1]int{}, writeOnly(0), readOnly(0), upper(""))
)

func (g *generator) anyType(depth int) reflect.Type {
	if depth == 0 {
		return rarely(g, usualLeaves, rareLeaves...)
	}
	switch g.IntN(8) {
	case 0:
		return reflect.SliceOf(g.anyType(depth - 1))
	case 1:
		return reflect.ArrayOf(2, g.anyType(depth-1))
	case 2:
		return reflect.PointerTo(g.anyType(depth - 1))
	case 3:
		return reflect.MapOf(rarely(g, usualKeys, rareKeys...), g.anyType(depth-1))
	case 4:
		return g.structType(depth - 1)
	}
	return g.anyType(0)
}

func (g *generator) structType(depth int) reflect.Type {
	var fields []reflect.StructField
	for i := range 1 + g.IntN(3) {
		f := reflect.StructField{Name: string(rune('A' + i)), Type: g.anyType(depth)}
		tag := rarely(g, []string{"", "", f.Name + "x", ",omitempty", ",omitzero", ",string"},
			"-", "-,", "A", "a", ",embed", ",case:strict", ",format:hex", "'")
		if tag != "" {
			f.Tag = reflect.StructTag(fmt.Sprintf("json:%q", tag))
		}
		switch g.IntN(30) {
		case 0:
			f.Name, f.PkgPath = fmt.Sprint("hidden", i), "main"
		case 1, 2, 3:
			f.Anonymous = f.Type.Kind() == reflect.Struct && f.Type.Name() == ""
		}
		fields = append(fields, f)
	}
	return reflect.StructOf(fields)
}

func (g *generator) machine(typ reflect.Type) reflect.Value {
	g.references = map[reflect.Type]reflect.Value{}
	m := reflect.New(typ)
	g.fill(m.Elem(), 0)
	return m
}

// fill sets a zero value. A slice gets at least minLen elements, unless it stays nil.
func (g *generator) fill(v reflect.Value, minLen int) {
	v = reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem() // it may be unexported
	if g.IntN(4) == 0 || g.fillLeaf(v) {
		return
	}
	if earlier, ok := g.references[v.Type()]; ok && g.IntN(4) == 0 {
		v.Set(earlier)
		if v.Kind() == reflect.Slice && v.Len() > 1 {
			v.Set(v.Slice(g.IntN(2), v.Len()))
		}
		return
	}
	switch v.Kind() {
	case reflect.Struct:
		for f, field := range v.Fields() {
			// With omitempty, an empty slice comes back nil, as the manual says.
			g.fill(field, bytes.Count([]byte(f.Tag), []byte("omitempty")))
		}
	case reflect.Array:
		for _, element := range v.Seq2() {
			g.fill(element, 0)
		}
	default:
		g.fillReference(v, minLen+g.IntN(3))
	}
}

func (g *generator) fillReference(v reflect.Value, length int) {
	random := func(typ reflect.Type) reflect.Value {
		value := reflect.New(typ).Elem()
		g.fill(value, 0)
		return value
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(random(v.Type().Elem()).Addr())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		for range length {
			v.Set(reflect.Append(v, random(v.Type().Elem())))
		}
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range length {
			v.SetMapIndex(random(v.Type().Key()), random(v.Type().Elem()))
		}
	}
	if v.Kind() != reflect.Slice || v.Len() > 0 {
		g.references[v.Type()] = v
	}
}

func (g *generator) fillLeaf(v reflect.Value) (isLeaf bool) {
	switch p := v.Addr().Interface().(type) {
	case *time.Time:
		*p = time.Unix(g.Int64N(1<<32), g.Int64N(1e9)).UTC()
	case *netip.Addr:
		*p = netip.AddrFrom4([4]byte{10, 0, 0, byte(g.Int())})
	case *big.Int:
		p.SetUint64(1 + g.Uint64N(1<<62))
	case *any:
		*p = g.Int()
	case *bool:
		*p = true
	case *complex128:
		*p = 1i
	default:
		return g.fillScalar(v)
	}
	return true
}

func (g *generator) fillScalar(v reflect.Value) (isScalar bool) {
	switch {
	case v.CanInt():
		v.SetInt(pick(g, 1, -5, math.MaxInt64, g.Int64()))
	case v.CanUint():
		v.SetUint(g.Uint64())
	case v.CanFloat():
		v.SetFloat(rarely(g, []float64{0.1, -1e30, g.NormFloat64()}, math.NaN(), math.Inf(1)))
	case v.Kind() == reflect.String:
		v.SetString(rarely(g, []string{"a", "A", "null", "<\u2028\x00\ufffd"}, "\xff", "\xed\xa0\x80"))
	default:
		return false
	}
	return true
}
