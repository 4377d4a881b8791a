// Package jsoncodec is encoding/json without its silent losses. It is the default codec of package
// driver, whose function JSON documents the guarantees.
package jsoncodec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"maelraft/internal/utf8json"
)

// Encoder returns a function that encodes a value, and fails unless Decode returns the same one. If
// Decode fails, the error wraps errUnreadable. The function is safe for concurrent use.
func Encoder[C any](errUnreadable error) func(C) ([]byte, error) {
	exact := IsExact(reflect.TypeFor[C]())
	hasZerosToOmit := mayLookSet(reflect.TypeFor[C](), 0)
	return func(value C) ([]byte, error) {
		text, err := Marshal(value)
		if err == nil && bytes.Contains(text, []byte(`\u`)) {
			text, err = marshalUnescaped(value)
		}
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
		if err := compare(sent.Index(0), got.Index(0)); err != nil {
			return nil, fmt.Errorf("JSON cannot carry this %T: %w", value, err)
		}
		return text, nil
	}
}

// Marshal is json.Marshal, but fails on a string that is not UTF-8.
func Marshal[C any](value C) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	if err := utf8json.Check(value, text); err != nil {
		return nil, err
	}
	return text, nil
}

// marshalUnescaped is json.Marshal without its escapes for <, > and &. They would change a
// json.RawMessage, and make a command up to six times as long.
func marshalUnescaped(value any) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(value)
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), err
}

// Unmarshal is json.Unmarshal into a new value.
func Unmarshal[C any](text []byte) (value C, err error) {
	err = json.Unmarshal(text, &value)
	return value, err
}

// Decode is json.Unmarshal, but fails on an unknown field that is set.
func Decode[C any](text []byte) (C, error) {
	if bytes.IndexByte(text, '{') < 0 {
		return Unmarshal[C](text) // it has no fields
	}
	var value C
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(&value) == nil && decoder.InputOffset() == int64(len(text)) {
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
	return value, findUnknown(parse(text), parse(kept))
}

// parse returns the generic form of valid JSON, with numbers as they are written.
func parse(text []byte) (tree any) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	_ = decoder.Decode(&tree) // the text is valid
	return tree
}

// findUnknown returns an error for the first field that is set in sent and missing from kept.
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
				return fmt.Errorf("the field %q is set, but unknown to this version", name)
			}
			if err := findUnknown(sent[name], field); err != nil {
				return err
			}
		}
	}
	return nil
}

// fieldOf finds a field as json.Unmarshal does: by its exact name, or else in any case.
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
