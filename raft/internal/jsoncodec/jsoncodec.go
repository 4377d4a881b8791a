// Package jsoncodec is encoding/json without its silent losses. It is the default codec of package
// driver, whose function JSON documents the guarantees.
package jsoncodec

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"maelraft/internal/base/jsontype"
	"maelraft/internal/base/utf8json"
)

// The codec has the rules of encoding/json, by which stored logs are written, with these changes.
var (
	// Escapes for <, > and & would change a json.RawMessage, and make a command up to six times as
	// long.
	unescaped = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsontext.EscapeForHTML(false))

	withoutZeros = jsonv2.JoinOptions(unescaped, jsonv2.OmitZeroStructFields(true),
		jsonv2.WithMarshalers(jsonv2.MarshalToFunc(keepZeros)))

	onlyKnown = jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.RejectUnknownMembers(true))
)

// Encoder returns a function that encodes a value, and fails unless Decode returns the same one. If
// Decode fails, the error wraps errUnreadable. The function is safe for concurrent use.
func Encoder[C any](errUnreadable error) func(C) ([]byte, error) {
	exact := IsExact(reflect.TypeFor[C]())
	hasZerosToOmit := mayLookSet(reflect.TypeFor[C](), 0)
	return func(value C) ([]byte, error) {
		text, err := marshal(value, unescaped)
		if err == nil && hasZerosToOmit {
			text = omitZeros(value, text)
		}
		if err != nil || exact {
			return text, err
		}
		decoded, err := Decode[C](text)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errUnreadable, err)
		}
		// The copy is not addressable, like the value that json.Marshal has seen.
		sent, got := reflect.ValueOf([1]C{value}), reflect.ValueOf([1]C{decoded})
		if err := (comparison{}).compare(sent.Index(0), got.Index(0)); err != nil {
			return nil, fmt.Errorf("JSON cannot carry this %T: %w", value, err)
		}
		return text, nil
	}
}

// Marshal is json.Marshal, but fails on a string that is not UTF-8.
func Marshal[C any](value C) ([]byte, error) { return marshal(value, json.DefaultOptionsV1()) }

func marshal(value any, options jsonv2.Options) ([]byte, error) {
	text, err := jsonv2.Marshal(value, options)
	if err != nil {
		return nil, err
	}
	if err := utf8json.Check(value, text); err != nil {
		return nil, err
	}
	return text, nil
}

// mayLookSet reports whether a type may contain a zero value whose JSON is not empty, such as a
// time.Time or an array.
func mayLookSet(t reflect.Type, depth int) bool {
	if depth > maxExactDepth || jsontype.MethodsOf(t).Any() {
		return true
	}
	switch t.Kind() {
	case reflect.Array:
		return true
	case reflect.Pointer, reflect.Slice, reflect.Map:
		return mayLookSet(t.Elem(), depth+1)
	case reflect.Struct:
		for f := range t.Fields() {
			if strings.Contains(f.Tag.Get("json"), ",string") || mayLookSet(f.Type, depth+1) {
				return true
			}
		}
	}
	return false
}

// negativeZero matches the end of a field with the number -0, which package reflect takes for 0.
var negativeZero = regexp.MustCompile(`-0"?[,}]`)

// omitZeros returns the JSON of a value without its zero fields, provided that it is decoded as the
// same value. A version of the program that lacks a field can tell only from the JSON whether it is
// set.
func omitZeros[C any](value C, text []byte) (shortest []byte) {
	shortest = text
	defer func() { _ = recover() }() // package json calls IsZero, even of a nil embedded pointer
	short, err := jsonv2.Marshal(value, withoutZeros)
	if err != nil || len(short) == len(text) {
		return text
	}
	if len(negativeZero.FindAll(short, -1)) < len(negativeZero.FindAll(text, -1)) {
		return text
	}
	want, wantErr := Unmarshal[C](text)
	got, err := Unmarshal[C](short)
	if wantErr != nil || err != nil || !reflect.DeepEqual(got, want) {
		return text
	}
	return short
}

// keepZeros writes a value in an interface. It is decoded as a map, which would lack a zero field.
func keepZeros(encoder *jsontext.Encoder, value *any) error {
	return jsonv2.MarshalEncode(encoder, *value, jsonv2.OmitZeroStructFields(false))
}

// Unmarshal is json.Unmarshal into a new value.
func Unmarshal[C any](text []byte) (value C, err error) {
	err = json.Unmarshal(text, &value)
	return value, err
}

// Decode is json.Unmarshal, but fails on an unknown field that is set.
func Decode[C any](text []byte) (C, error) {
	var value C
	if jsonv2.Unmarshal(text, &value, onlyKnown) == nil {
		return value, nil
	}
	value, err := Unmarshal[C](text)
	if err != nil {
		return value, err
	}
	kept, err := json.Marshal(value)
	if err != nil {
		return value, err
	}
	if err := findUnknown(parse(text), parse(kept)); err != nil {
		return value, err
	}
	if path, found := jsontype.FindDropped(text, reflect.TypeFor[C](), isSetInAnotherCase); found {
		return value, unknownField(path)
	}
	return value, nil
}

// isSetInAnotherCase reports whether findUnknown has taken a member that is set for a field with
// the tag case:strict.
func isSetInAnotherCase(d jsontype.Dropped) bool {
	isAlike := func(name string) bool { return strings.EqualFold(name, d.Name) }
	return slices.ContainsFunc(d.Known, isAlike) && !isEmpty(parse(d.Value))
}

func unknownField(name string) error {
	return fmt.Errorf("the field %q is set, but unknown to this version", name)
}

// parse returns the generic form of valid JSON, with numbers as they are written.
func parse(text []byte) (tree any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&tree) // the text is valid
	return tree
}

// findUnknown returns an error for the first field that is set in sent and missing from kept. So
// it also sees into a type with its own encoding.
func findUnknown(sent, kept any) error {
	switch sent := sent.(type) {
	case []any:
		kept, _ := kept.([]any)
		for i := range min(len(sent), len(kept)) {
			if err := findUnknown(sent[i], kept[i]); err != nil {
				return err
			}
		}
	case map[string]any:
		kept, _ := kept.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(sent)) {
			field, known := fieldOf(kept, name)
			if !known && !isEmpty(sent[name]) {
				return unknownField(name)
			}
			if err := findUnknown(sent[name], field); err != nil {
				return err
			}
		}
	}
	return nil
}

// fieldOf finds a field by its exact name, or else in any case.
func fieldOf(object map[string]any, name string) (any, bool) {
	if field, ok := object[name]; ok {
		return field, true
	}
	for _, other := range slices.Sorted(maps.Keys(object)) {
		if strings.EqualFold(name, other) {
			return object[other], true
		}
	}
	return nil, false
}

// isEmpty reports whether a generic JSON value is what the zero value of a Go type is written as.
func isEmpty(tree any) bool {
	switch tree := tree.(type) {
	case []any:
		return len(tree) == 0
	case map[string]any:
		for _, field := range tree {
			if !isEmpty(field) {
				return false
			}
		}
		return true
	}
	return tree == nil || tree == false || tree == "" || tree == json.Number("0")
}
