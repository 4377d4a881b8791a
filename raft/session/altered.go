package session

import (
	"encoding/json"
	"reflect"

	"maelraft/internal/base/jsontype"
	"maelraft/raft/internal/jsoncodec"
)

// A restore cannot notice all that JSON has done to a result: the text does not show an omitted
// field, or that a number was an int. So a snapshot decodes each result again, and its note lists
// those that come back altered. A restore treats them as lost.

// noJSON stands in for a result that cannot be marshaled.
const noJSON = "null"

// marshal returns the JSON of a result, and whether a restore needs the note to treat it right.
func marshal[R comparable](s *stored[R]) (text string, isAltered bool) {
	if s.lost != nil {
		return s.lost.text, s.lost.isNoted
	}
	if raw, is := any(s.value).(rawResult); is {
		return string(raw), false
	}
	var encoded []byte
	err := withoutPanic(func() (err error) {
		encoded, err = json.Marshal(s.value)
		return err
	})
	if err != nil {
		return noJSON, true
	}
	text = string(encoded)
	if v := reflect.ValueOf(&s.value).Elem(); v.Kind() == reflect.String && v.String() == text {
		return text, false // the result is JSON itself, as all those of a server are
	}
	return text, isAlteredBy(s, encoded)
}

// isAlteredBy reports whether a restore would take a text for another result, or another size.
func isAlteredBy[R comparable](s *stored[R], text []byte) bool {
	restored, err := restoreResult[R](text)
	if err != nil {
		return true
	}
	if restored.lost != nil {
		// Release 12 notes a result that a method of Go 1.27 cannot read, and the notes must agree.
		legacy := inspection{jsontype.LegacyMethodsOf, map[reflect.Type]bool{}}
		wasRefused := string(text) != noJSON && legacy.alwaysDecodes(reflect.TypeFor[R]())
		return wasRefused || restored.size() != s.size()
	}
	same := false
	_ = withoutPanic(func() error {
		same = jsoncodec.IsSame(&s.value, &restored.value)
		return nil
	})
	return !same
}

// inspection is one walk through a type.
type inspection struct {
	methodsOf func(reflect.Type) jsontype.Methods
	visited   map[reflect.Type]bool
}

// alwaysDecodes reports whether json.Unmarshal accepts the JSON of every value of a type, sets all
// its fields, and fills no interface.
func (in inspection) alwaysDecodes(t reflect.Type) bool {
	if in.visited[t] {
		return true
	}
	in.visited[t] = true
	if t.Kind() == reflect.Interface || in.methodsOf(t).Any() {
		return false
	}
	switch t.Kind() {
	case reflect.Map:
		return in.alwaysDecodes(t.Key()) && in.alwaysDecodes(t.Elem())
	case reflect.Array, reflect.Slice, reflect.Pointer:
		return in.alwaysDecodes(t.Elem())
	case reflect.Struct:
		for f := range t.Fields() {
			if !f.IsExported() || f.Tag.Get("json") == "-" || !in.alwaysDecodes(f.Type) {
				return false
			}
		}
	}
	return true
}
