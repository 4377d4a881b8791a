package jsoncodec

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"slices"
	"strings"
	"sync"

	"maelraft/internal/optional"
)

// The codec finds what JSON loses by decoding each value and comparing it with the
// original. Most command types cannot lose anything, and skip that.

// maxExactDepth ends the inspection of a recursive type, whose values may be too deep to decode.
const maxExactDepth = 16

// IsExact reports whether JSON carries every value of a type, provided that its strings are UTF-8.
func IsExact(t reflect.Type) bool { return isExact(t, 0) }

func isExact(t reflect.Type, depth int) bool {
	if depth > maxExactDepth || encodingOf(t) != (ownEncoding{}) {
		return false
	}
	switch t.Kind() {
	case reflect.Interface, reflect.Pointer:
		return false
	case reflect.Map:
		return isExact(t.Key(), depth+1) && isExact(t.Elem(), depth+1)
	case reflect.Array, reflect.Slice:
		return isExact(t.Elem(), depth+1)
	case reflect.Struct:
		return hasExactFields(t, depth)
	}
	return true
}

func hasExactFields(t reflect.Type, depth int) bool {
	var names []string
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		mayBeOmitted := !f.IsExported() || name == "-" || strings.Contains(options, "omitzero")
		if mayBeOmitted || f.Anonymous || !isExact(f.Type, depth+1) {
			return false
		}
		tagIsTaken := name != "" && slices.Contains(names, name)
		if slices.Contains(names, f.Name) || tagIsTaken {
			return false // JSON omits fields whose names conflict
		}
		names = append(names, f.Name, name)
	}
	return true
}

// ownEncoding describes the encoding methods of a type.
type ownEncoding struct {
	declared     bool // it has one that is not promoted from an embedded field
	promoted     bool // it has one that is, and which therefore ignores the other fields
	needsAddress bool // json.Marshal calls it only for an addressable value
}

var encodings sync.Map // from reflect.Type to ownEncoding

func encodingOf(t reflect.Type) ownEncoding {
	if known, ok := encodings.Load(t); ok {
		return known.(ownEncoding)
	}
	var own ownEncoding
	methods := []string{"MarshalJSON", "MarshalText", "UnmarshalJSON", "UnmarshalText"}
	for _, method := range methods {
		if t.Kind() == reflect.Interface || !optional.HasMethod(t, method) {
			continue
		}
		if field, _ := optional.PromotedFrom(t, method, nil); field >= 0 {
			own.promoted = true
			continue
		}
		own.declared = true
		if _, byValue := t.MethodByName(method); !byValue && strings.HasPrefix(method, "Marshal") {
			own.needsAddress = true
		}
	}
	encodings.Store(t, own)
	return own
}

var errChanged = errors.New("the value is dropped or changed")

// compare returns an error if a value differs from its decoded copy, which has the same type.
func compare(sent, got reflect.Value) error {
	if own := encodingOf(sent.Type()); own.declared && (sent.CanAddr() || !own.needsAddress) {
		return nil
	}
	switch sent.Kind() {
	case reflect.Interface, reflect.Pointer:
		return compareReferences(sent, got)
	case reflect.Struct:
		return compareFields(sent, got)
	case reflect.Map:
		return compareMaps(sent, got)
	case reflect.Array, reflect.Slice:
		return compareElements(sent, got)
	}
	isEmptyNumber := sent.Type() == reflect.TypeFor[json.Number]() && sent.IsZero() // becomes "0"
	if !sent.Equal(got) && !isEmptyNumber {
		return errChanged
	}
	return nil
}

func compareReferences(sent, got reflect.Value) error {
	switch {
	case sent.IsNil():
		return nil
	case !got.IsNil() && sent.Elem().Type() == got.Elem().Type():
		return compare(sent.Elem(), got.Elem())
	case sent.Kind() == reflect.Interface:
		return checkRetyped(sent.Elem(), got.IsNil())
	}
	return errChanged
}

func compareFields(sent, got reflect.Value) error {
	for i := range sent.NumField() {
		f := sent.Type().Field(i)
		isEmbeddedStruct := f.Anonymous && f.Type.Kind() == reflect.Struct
		var err error
		switch {
		case f.Tag.Get("json") == "-" || sent.Field(i).IsZero():
		case f.IsExported() || isEmbeddedStruct:
			err = compare(sent.Field(i), got.Field(i))
		default:
			err = errors.New(`it is not exported; export it, or give it the tag json:"-"`)
		}
		if err != nil {
			return fmt.Errorf("field %s: %w", f.Name, err)
		}
	}
	return nil
}

func compareMaps(sent, got reflect.Value) error {
	if sent.Len() != got.Len() {
		return errors.New("keys are dropped, or have the same text")
	}
	// A key with its own encoding, such as a time, need not decode to an equal one.
	byName := sync.OnceValue(func() map[string]reflect.Value { return elementsByName(got) })
	var least error // so that the error does not depend on the order of the map
	for entry := sent.MapRange(); entry.Next(); {
		value := got.MapIndex(entry.Key())
		if !value.IsValid() {
			value = byName()[keyName(entry.Key())]
		}
		if !value.IsValid() {
			continue // the key's own encoding has changed even its text
		}
		if err := compare(entry.Value(), value); err != nil {
			err = fmt.Errorf("key %v: %w", entry.Key(), err)
			if least == nil || err.Error() < least.Error() {
				least = err
			}
		}
	}
	return least
}

func compareElements(sent, got reflect.Value) error {
	if sent.Len() != got.Len() {
		return errChanged
	}
	if sent.Kind() == reflect.Slice && sent.Type().Elem().Kind() == reflect.Uint8 {
		return nil // base64 is exact
	}
	for i := range sent.Len() {
		if err := compare(sent.Index(i), got.Index(i)); err != nil {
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
	return compare(sent, got.Elem())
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
