package history

import (
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"strings"
)

// This file words errors and remarks in the notation of the file, although the Reader works on
// JSON.

// jsonToken matches what differs between JSON and EDN.
var jsonToken = regexp.MustCompile(`"(\\.|[^"\\])*"|null|[,:]`)

// show returns the start of a compact value. The translation from EDN does not tell keywords from
// strings, so a name is shown bare.
func (d dialect) show(value []byte) string {
	text := fmt.Sprintf("%.200s", value)
	if d.edn {
		text = jsonToken.ReplaceAllStringFunc(text, func(token string) string {
			name := strings.Trim(token, `"`)
			switch {
			case token == "null":
				return "nil"
			case token == "," || token == ":":
				return " "
			case isEDNName(name) && !strings.ContainsAny(name, ` ,\`):
				return name
			}
			return token
		})
	}
	return fmt.Sprintf("%.60s", text)
}

// kindNames has the names of the kinds of values that encoding/json reports, in JSON and in EDN.
var kindNames = map[string]struct{ json, edn string }{
	"array":  {"an array", "a vector"},
	"object": {"an object", "a map"},
	"string": {"a string", "a string or keyword"},
	"bool":   {"a boolean", "a boolean"},
}

func (d dialect) kindName(kind string) string {
	names, known := kindNames[kind]
	switch {
	case !known:
		return "a " + kind
	case d.edn:
		return names.edn
	}
	return names.json
}

// wrongType describes a part of a value that has the wrong type, without the names of Go types.
func (d dialect) wrongType(wrong *json.UnmarshalTypeError, value []byte) error {
	want := "number"
	switch kind := wrong.Type.Kind(); {
	case reflect.Int <= kind && kind <= reflect.Uint64:
		want = "whole number"
	case kind == reflect.Slice, kind == reflect.Array:
		want = "array"
	case kind == reflect.Map, kind == reflect.Struct:
		want = "object"
	case kind == reflect.String, kind == reflect.Bool:
		want = kind.String()
	}
	return fmt.Errorf("expected %s, got %s, in %s",
		d.kindName(want), d.kindName(wrong.Value), d.show(value))
}
