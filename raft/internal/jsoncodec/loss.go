package jsoncodec

import (
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"sync"

	"maelraft/internal/base/jsontype"
)

// The codec finds what JSON loses by decoding each value and comparing it with the
// original. Most command types cannot lose anything, and skip that.

// maxExactDepth ends the inspection of a recursive type, whose values may be too deep to decode.
const maxExactDepth = 16

// IsExact reports whether JSON carries every value of a type, provided that its strings are UTF-8.
func IsExact(t reflect.Type) bool { return hasOnlyData(t, 0) && jsontype.Check(t, nil) == nil }

// hasOnlyData reports whether a type has no pointer, whose value decides whether JSON carries it,
// and no encoding of its own, which may fail.
func hasOnlyData(t reflect.Type, depth int) bool {
	if depth > maxExactDepth || jsontype.MethodsOf(t).Any() {
		return false
	}
	switch t.Kind() {
	case reflect.Map:
		return hasOnlyData(t.Key(), depth+1) && hasOnlyData(t.Elem(), depth+1)
	case reflect.Array, reflect.Slice:
		return hasOnlyData(t.Elem(), depth+1)
	case reflect.Struct:
		for f := range t.Fields() {
			if !hasOnlyData(f.Type, depth+1) {
				return false
			}
		}
	}
	return t.Kind() != reflect.Pointer
}

// IsSame reports whether a value and its copy from JSON mean the same. It is reflect.DeepEqual,
// except that nil equals empty, and that a type with its own JSON methods may decide by a method
// Equal, as time.Time does. Its verdicts are stored in snapshots, and so must not change.
func IsSame[T any](value, decoded *T) bool {
	c := comparison{isStrict: true, followed: map[pointerPair]bool{}}
	return c.compare(reflect.ValueOf(value).Elem(), reflect.ValueOf(decoded).Elem()) == nil
}

// comparison compares a value with its copy from JSON. The zero comparison is that of Encoder. It
// excuses the fields with the tag json:"-", a type with its own encoding, and the type of a value
// in an interface. A strict one is that of IsSame, and excuses none of these.
type comparison struct {
	isStrict bool
	followed map[pointerPair]bool // if strict, because a type with its own encoding may be cyclic
}

type pointerPair struct {
	sent, got uintptr
	typ       reflect.Type
}

var errChanged = errors.New("the value is dropped or changed")

func changedUnless(isSame bool) error {
	if isSame {
		return nil
	}
	return errChanged
}

// compare returns an error if a value differs from its decoded copy, which has the same type.
func (c comparison) compare(sent, got reflect.Value) error {
	if !c.isStrict && isTrusted(sent) {
		return nil
	}
	if equal, ok := c.equalMethod(sent); ok {
		return changedUnless(equal.Call([]reflect.Value{got})[0].Bool())
	}
	switch sent.Kind() {
	case reflect.Interface, reflect.Pointer:
		return c.compareReferences(sent, got)
	case reflect.Struct:
		return c.compareFields(sent, got)
	case reflect.Map:
		return c.compareMaps(sent, got)
	case reflect.Array, reflect.Slice:
		return c.compareElements(sent, got)
	case reflect.Func:
		return changedUnless(sent.IsNil() && got.IsNil())
	}
	isEmptyNumber := sent.Type() == reflect.TypeFor[json.Number]() && sent.IsZero() // becomes "0"
	return changedUnless(sent.Equal(got) || (isEmptyNumber && !c.isStrict))
}

// isTrusted reports whether JSON has encoded a value by its type's own methods.
func isTrusted(v reflect.Value) bool {
	own := jsontype.MethodsOf(v.Type())
	return own.IsDeclared && (v.CanAddr() || !own.NeedsAddress)
}

// equalMethod returns the method Equal by which a strict comparison judges a value.
func (c comparison) equalMethod(v reflect.Value) (method reflect.Value, ok bool) {
	if !c.isStrict || !v.CanInterface() {
		return method, false
	}
	t := v.Type()
	if own := jsontype.LegacyMethodsOf(t); !own.IsDeclared || own.IsEncoderPromoted {
		return method, false
	}
	method = v.MethodByName("Equal")
	want := reflect.FuncOf([]reflect.Type{t}, []reflect.Type{reflect.TypeFor[bool]()}, false)
	return method, method.IsValid() && method.Type() == want
}

func (c comparison) compareReferences(sent, got reflect.Value) error {
	switch {
	case sent.IsNil():
		return changedUnless(got.IsNil())
	case got.IsNil() || sent.Elem().Type() != got.Elem().Type():
		if c.isStrict || sent.Kind() == reflect.Pointer {
			return errChanged
		}
		return checkRetyped(sent.Elem(), got.IsNil())
	case c.isStrict && sent.Kind() == reflect.Pointer:
		pair := pointerPair{sent.Pointer(), got.Pointer(), sent.Type()}
		if c.followed[pair] {
			return nil
		}
		c.followed[pair] = true
	}
	return c.compare(sent.Elem(), got.Elem())
}

func (c comparison) compareFields(sent, got reflect.Value) error {
	for i := range sent.NumField() {
		f := sent.Type().Field(i)
		if err := c.compareField(sent.Type(), f, sent.Field(i), got.Field(i)); err != nil {
			return fmt.Errorf("field %s: %w", f.Name, err)
		}
	}
	return nil
}

func (c comparison) compareField(
	parent reflect.Type, f reflect.StructField, sent, got reflect.Value,
) error {
	isEmbeddedStruct := f.Anonymous && f.Type.Kind() == reflect.Struct
	switch {
	case c.isStrict:
	case f.Tag.Get("json") == "-" || sent.IsZero():
		return nil
	case !f.IsExported() && !isEmbeddedStruct:
		return errors.New(`it is not exported; export it, or give it the tag json:"-"`)
	case jsontype.IsInlined(parent, f) && reflect.Indirect(got).IsValid():
		return c.compareFields(reflect.Indirect(sent), reflect.Indirect(got))
	case isWithheld(f, sent, got):
		return errChanged
	}
	return c.compare(sent, got)
}

// isWithheld reports whether JSON has kept a field that is set, or a part of it, from the decoder
// of its type. That happens if another field has its name.
func isWithheld(f reflect.StructField, sent, got reflect.Value) bool {
	if strings.Contains(f.Tag.Get("json"), ",embed") && reflect.Indirect(sent).Type() == rawType {
		return countMembers(sent) != countMembers(got)
	}
	if !got.IsZero() || !isTrusted(sent) || !jsontype.MethodsOf(f.Type).Decodes {
		return false
	}
	return !f.IsExported() || textOf(sent) != textOf(got) // a type may have several forms of zero
}

var rawType = reflect.TypeFor[jsontext.Value]()

func countMembers(raw reflect.Value) int {
	members, _ := parse([]byte(textOf(raw))).(map[string]any)
	return len(members)
}

// textOf returns the JSON of a value, or "".
func textOf(v reflect.Value) string {
	addressable := reflect.New(v.Type())
	addressable.Elem().Set(v)
	text, _ := json.Marshal(addressable.Interface())
	return string(text)
}

func (c comparison) compareMaps(sent, got reflect.Value) error {
	if sent.Len() != got.Len() {
		return errors.New("keys are dropped, or have the same text")
	}
	// A key with its own encoding, such as a time, need not decode to an equal one.
	byName := sync.OnceValue(func() map[string]reflect.Value { return elementsByName(got) })
	var least error // so that the error does not depend on the order of the map
	for entry := sent.MapRange(); entry.Next(); {
		value := got.MapIndex(entry.Key())
		if !value.IsValid() && c.isStrict {
			return errChanged
		}
		if !value.IsValid() {
			value = byName()[keyName(entry.Key())]
		}
		if !value.IsValid() {
			continue // the key's own encoding has changed even its text
		}
		if err := c.compare(entry.Value(), value); err != nil {
			err = fmt.Errorf("key %v: %w", entry.Key(), err)
			if least == nil || err.Error() < least.Error() {
				least = err
			}
		}
	}
	return least
}

// elementsByName returns the elements of a map, by the keyName of their keys.
func elementsByName(v reflect.Value) map[string]reflect.Value {
	elements := map[string]reflect.Value{}
	for key, element := range v.Seq2() {
		elements[keyName(key)] = element
	}
	return elements
}

// keyName returns a text that is equal for the keys to which JSON gives the same name.
func keyName(key reflect.Value) string {
	single := reflect.MakeMap(reflect.MapOf(key.Type(), reflect.TypeFor[bool]()))
	single.SetMapIndex(key, reflect.ValueOf(true))
	return textOf(single)
}

func (c comparison) compareElements(sent, got reflect.Value) error {
	if sent.Len() != got.Len() {
		return errChanged
	}
	isBytes := sent.Kind() == reflect.Slice && sent.Type().Elem().Kind() == reflect.Uint8
	if isBytes && !c.isStrict {
		return nil // base64 is exact
	}
	for i := range sent.Len() {
		if err := c.compare(sent.Index(i), got.Index(i)); err != nil {
			return fmt.Errorf("element %d: %w", i, err)
		}
	}
	return nil
}

// checkRetyped checks a value in an interface that is decoded as another type, such as an int that
// becomes a float64, or a struct that becomes a map. Only its type may be lost.
func checkRetyped(sent reflect.Value, becomesNil bool) error {
	text, err := json.Marshal(sent.Interface())
	if err != nil {
		return err
	}
	if becomesNil && string(text) != "null" {
		return errChanged // JSON has left out its field
	}
	if err := checkIntegers(parse(text)); err != nil {
		return err
	}
	got := reflect.New(sent.Type())
	if json.Unmarshal(text, got.Interface()) != nil {
		return nil // the type can only be written, and the state machine reads its generic form
	}
	return comparison{}.compare(sent, got.Elem())
}

// checkIntegers returns an error for an integer in generic JSON that a float64 would round.
func checkIntegers(tree any) (err error) {
	switch tree := tree.(type) {
	case []any:
		for i := 0; i < len(tree) && err == nil; i++ {
			err = checkIntegers(tree[i])
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(tree)) {
			if err = checkIntegers(tree[name]); err != nil {
				break
			}
		}
	case json.Number:
		if n, isInteger := new(big.Int).SetString(string(tree), 10); isInteger {
			if _, accuracy := n.Float64(); accuracy != big.Exact {
				err = fmt.Errorf("%s is in an interface, and would be rounded to a float64", tree)
			}
		}
	}
	return err
}
