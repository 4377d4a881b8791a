package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A habit is one way in which a serializer or a beginner departs from the protocol. It is written
// as [once:|later:]NAME[:FIELD[=JSON]]. The head of table.txt explains each name.
type habit struct {
	once  bool
	later bool
	name  string
	field string
	value json.RawMessage
}

const (
	onceAt    = 5  // the message of its type that a habit with "once:" changes
	laterFrom = 15 // the first message of its type that a habit with "later:" changes
)

// habitForms has the arguments that each habit takes.
var habitForms = map[string]string{
	"none": "", "null-empty": "", "omit-zero": "", "echo": "", "silent": "", "twice": "",
	"drop": ":FIELD", "float": ":FIELD", "string": ":FIELD",
	"set": ":FIELD=JSON", "envelope": ":FIELD=JSON",
	"error": ":FIELD=JSON", "refuse": ":FIELD=JSON",
}

func parseHabit(text string) (habit, error) {
	var h habit
	rest, once := strings.CutPrefix(text, "once:")
	if !once {
		rest, h.later = strings.CutPrefix(text, "later:")
	}
	rest, value, hasValue := strings.Cut(rest, "=")
	h.name, h.field, _ = strings.Cut(rest, ":")
	h.once, h.value = once, json.RawMessage(value)

	want, known := habitForms[h.name]
	if !known {
		return h, fmt.Errorf("unknown habit %q", text)
	}
	form := ""
	if h.field != "" {
		form = ":FIELD"
	}
	if hasValue {
		form += "=JSON"
	}
	hasInvalidValue := hasValue && !json.Valid(h.value)
	if form != want || hasInvalidValue {
		return h, fmt.Errorf("habit %q must have the form %s%s", text, h.name, want)
	}
	return h, nil
}

// appliesTo reports whether the habit changes the nth message of its type, counted from 1.
func (h habit) appliesTo(nth int) bool {
	if h.once {
		return nth == onceAt
	}
	return !h.later || nth >= laterFrom
}

// apply changes a message in place, and returns how many copies of it the node sends.
func (h habit) apply(envelope, request body) (copies int) {
	switch h.name {
	case "silent":
		return 0
	case "twice":
		return 2
	case "envelope":
		envelope[h.field] = h.value
	default:
		h.changeBody(envelope["body"].(body), request)
	}
	return 1
}

func (h habit) changeBody(b, request body) {
	switch h.name {
	case "set":
		b[h.field] = h.value
	case "drop":
		delete(b, h.field)
	case "float":
		b[h.field] = rewrite(plain(b[h.field]), toFloat)
	case "string":
		b[h.field] = rewrite(plain(b[h.field]), toString)
	case "null-empty":
		maps.Copy(b, rewrite(plain(b), emptyToNull).(body))
	case "omit-zero":
		maps.DeleteFunc(b, func(_ string, v any) bool {
			return slices.Contains([]string{"0", "null", "false", `""`, "[]", "{}"}, encode(v))
		})
	case "echo":
		reply := maps.Clone(b)
		maps.Copy(b, request)
		maps.Copy(b, reply)
	case "error", "refuse":
		maps.DeleteFunc(b, func(field string, _ any) bool { return field != "in_reply_to" })
		b["type"], b["text"], b[h.field] = "error", "a habit", h.value
	}
}

// plain returns a deep copy of v that has only the types of decoded JSON.
func plain(v any) (decoded any) {
	d := json.NewDecoder(strings.NewReader(encode(v)))
	d.UseNumber()
	_ = d.Decode(&decoded) // encode writes valid JSON
	return decoded
}

// rewrite replaces each value within v, and then v itself, by what f returns for it.
func rewrite(v any, f func(any) any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = rewrite(v[i], f)
		}
	case body:
		for key := range v {
			v[key] = rewrite(v[key], f)
		}
	}
	return f(v)
}

func toFloat(v any) any {
	if number, ok := v.(json.Number); ok && !strings.Contains(number.String(), ".") {
		return number + ".0"
	}
	return v
}

func toString(v any) any {
	if number, ok := v.(json.Number); ok {
		return number.String()
	}
	return v
}

func emptyToNull(v any) any {
	if text := encode(v); text == "[]" || text == "{}" {
		return nil
	}
	return v
}
