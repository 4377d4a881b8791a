package jsoncodec

import (
	"bytes"
	"encoding"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
)

// A version of the program that lacks a field can tell only from the JSON whether it is set. The
// codec therefore leaves out zero fields that look set, such as a time.Time or an array.

// mayLookSet reports whether a type may contain a zero value whose JSON is not empty.
func mayLookSet(t reflect.Type, depth int) bool {
	if depth > maxExactDepth || encodingOf(t) != (ownEncoding{}) {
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

// omitZeros returns the JSON of a value without the zero fields that look set, provided that it is
// decoded as the same value.
func omitZeros[C any](value C, text []byte) []byte {
	short := withoutZeros(reflect.ValueOf(&value).Elem(), text)
	if len(short) == len(text) {
		return text
	}
	want, wantErr := Unmarshal[C](text)
	got, err := Unmarshal[C](short)
	if wantErr != nil || err != nil || !reflect.DeepEqual(got, want) {
		return text
	}
	return short
}

// withoutZeros removes the zero fields that look set from the JSON of v. It does not enter an
// interface or a type with its own encoding, where a missing field need not become zero.
func withoutZeros(v reflect.Value, text []byte) []byte {
	v = reflect.Indirect(v)
	if !v.IsValid() || encodingOf(v.Type()) != (ownEncoding{}) {
		return text
	}
	switch v.Kind() {
	case reflect.Pointer:
		return withoutZeros(v, text)
	case reflect.Struct:
		return structWithoutZeros(v, text)
	case reflect.Map:
		elements := elementsByName(v)
		return rewrite(text, func(_ int, name string, member []byte) []byte {
			return withoutZeros(elements[name], member)
		})
	case reflect.Array, reflect.Slice:
		return rewrite(text, func(i int, _ string, element []byte) []byte {
			return withoutZeros(v.Index(i), element)
		})
	}
	return text
}

func structWithoutZeros(v reflect.Value, text []byte) []byte {
	fields := fieldsByName(v)
	return rewrite(text, func(_ int, name string, member []byte) []byte {
		field := fields[name]
		isNegativeZero := string(member) == "-0"
		if field.IsValid() && field.IsZero() && !isNegativeZero && !isEmpty(parse(member)) {
			return nil
		}
		return withoutZeros(field, member)
	})
}

// fieldsByName returns the fields of a struct and of those that it embeds, by their names in JSON.
func fieldsByName(v reflect.Value) map[string]reflect.Value {
	fields, depths := map[string]reflect.Value{}, map[string]int{}
	for _, f := range reflect.VisibleFields(v.Type()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" {
			name = f.Name
		}
		field, err := v.FieldByIndexErr(f.Index)
		depth, isTaken := depths[name]
		if err == nil && f.IsExported() && (!isTaken || len(f.Index) < depth) {
			fields[name], depths[name] = field, len(f.Index)
		}
	}
	return fields
}

// elementsByName returns the elements of a map, by the names of their keys in JSON.
func elementsByName(v reflect.Value) map[string]reflect.Value {
	elements := map[string]reflect.Value{}
	for key, element := range v.Seq2() {
		elements[keyName(key)] = element
	}
	return elements
}

// keyName returns the name that JSON gives to the key of a map.
func keyName(key reflect.Value) string {
	marshaler, hasText := key.Interface().(encoding.TextMarshaler)
	switch {
	case key.Kind() == reflect.String:
		return key.String()
	case key.Kind() == reflect.Pointer && key.IsNil():
	case hasText:
		name, _ := marshaler.MarshalText() // it has succeeded once
		return string(name)
	case key.CanInt():
		return strconv.FormatInt(key.Int(), 10)
	case key.CanUint():
		return strconv.FormatUint(key.Uint(), 10)
	}
	return ""
}

// rewrite replaces each part of a compact JSON object or array, and removes those for which replace
// returns nil. It returns any other JSON as it is.
func rewrite(text []byte, replace func(i int, name string, part []byte) []byte) []byte {
	if text[0] != '{' && text[0] != '[' {
		return text
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	_, _ = decoder.Token() // the opening bracket
	var parts [][]byte
	for i := 0; decoder.More(); i++ {
		start, name := int(decoder.InputOffset()), ""
		if text[0] == '{' {
			token, _ := decoder.Token()
			name, _ = token.(string)
		}
		var part json.RawMessage
		if decoder.Decode(&part) != nil {
			return text // it is too deep
		}
		label := bytes.TrimPrefix(text[start:int(decoder.InputOffset())-len(part)], []byte(","))
		if part = replace(i, name, part); part != nil {
			parts = append(parts, append(bytes.Clone(label), part...))
		}
	}
	return append(append([]byte{text[0]}, bytes.Join(parts, []byte(","))...), text[len(text)-1])
}
