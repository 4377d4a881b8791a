package session

import (
	"encoding/json"
	"reflect"
	"sync"

	"maelraft/internal/optional"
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
		return restored.size() != s.size()
	}
	same := false
	_ = withoutPanic(func() error { same = isSame(&s.value, &restored.value); return nil })
	return !same
}

// The results of encoderOf that are not the index of a field.
const ownMethod, noMethod = -1, -2

var encoders sync.Map // caches encoderOf

// encoderOf returns the embedded field from which a type has its methods for JSON, ownMethod or
// noMethod. A pointer or an interface has none: those of its value count.
func encoderOf(t reflect.Type) int {
	if known, ok := encoders.Load(t); ok {
		return known.(int)
	}
	encoder := noMethod
	for _, name := range []string{"MarshalJSON", "MarshalText", "UnmarshalJSON", "UnmarshalText"} {
		if _, has := reflect.PointerTo(t).MethodByName(name); has {
			encoder, _ = optional.PromotedFrom(t, name, nil)
			break
		}
	}
	encoders.Store(t, encoder)
	return encoder
}

// alwaysDecodes reports whether json.Unmarshal accepts the JSON of every value of a type, sets all
// its fields, and fills no interface.
func alwaysDecodes(t reflect.Type, visited map[reflect.Type]bool) bool {
	if visited[t] {
		return true
	}
	visited[t] = true
	if t.Kind() == reflect.Interface || encoderOf(t) != noMethod {
		return false
	}
	switch t.Kind() {
	case reflect.Map:
		return alwaysDecodes(t.Key(), visited) && alwaysDecodes(t.Elem(), visited)
	case reflect.Array, reflect.Slice, reflect.Pointer:
		return alwaysDecodes(t.Elem(), visited)
	case reflect.Struct:
		for f := range t.Fields() {
			if !f.IsExported() || f.Tag.Get("json") == "-" || !alwaysDecodes(f.Type, visited) {
				return false
			}
		}
	}
	return true
}
