package services

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/base/jsonl"
)

// Codes of Maelstrom's errors.
const (
	notSupported     = 10
	unavailable      = 11
	malformedRequest = 12
	noSuchKey        = 20
	otherValue       = 22
)

type fields map[string]any

// request is the body of a request.
type request map[string]json.RawMessage

func parse(body []byte) (r request, err error) {
	err = json.Unmarshal(body, &r)
	if err == nil && r == nil {
		err = errors.New("the request is null")
	}
	return r, err
}

func (r request) has(field string) bool { return r[field] != nil }

// value returns the JSON of a field. One that is missing is null, as in Maelstrom.
func (r request) value(field string) json.RawMessage {
	if r.has(field) {
		return r[field]
	}
	return json.RawMessage("null")
}

// isSet reports whether a field is there and neither null nor false.
func (r request) isSet(field string) bool {
	return !slices.Contains([]string{"null", "false"}, string(r.value(field)))
}

// kind returns the type.
func (r request) kind() string {
	var kind string
	if json.Unmarshal(r.value("type"), &kind) != nil {
		return string(r["type"])
	}
	return kind
}

// canonical returns the same text for equal values: it sorts objects by key and spells 1.50 like
// 15e-1. An integer never equals a number with a fraction or an exponent, so 1 differs from 1.0.
func canonical(text json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var value any
	_ = d.Decode(&value) // text was already parsed as part of the request
	out, _ := json.Marshal(plain(value))
	return string(out)
}

// plain gives numbers with a fraction or an exponent one spelling each.
func plain(value any) any {
	switch value := value.(type) {
	case map[string]any:
		for key := range value {
			value[key] = plain(value[key])
		}
	case []any:
		for i := range value {
			value[i] = plain(value[i])
		}
	case json.Number:
		if f, err := value.Float64(); err == nil && strings.ContainsAny(value.String(), ".eE") {
			return json.Number(strconv.FormatFloat(f, 'e', -1, 64))
		}
	}
	return value
}

// answer is a store's result for a request.
type answer struct {
	kind      string // the type of the reply
	fields    fields
	age       int
	violation string
}

// reply returns the body of the reply.
func (a answer) reply(r request) []byte {
	body := fields{"type": a.kind, "in_reply_to": r.value("msg_id")}
	maps.Copy(body, a.fields)
	text, err := jsonl.Marshal(body)
	if err != nil {
		panic("an answer cannot be written as JSON: " + err.Error())
	}
	return text
}

func refuse(code int, format string, args ...any) answer {
	return answer{kind: "error", fields: fields{"code": code, "text": fmt.Sprintf(format, args...)}}
}

// reject returns an error that is also a protocol violation, for a request that no correct node
// sends.
func reject(code int, format string, args ...any) answer {
	a := refuse(code, format, args...)
	a.violation = fmt.Sprintf(format, args...)
	return a
}
