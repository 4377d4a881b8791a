package strict

import (
	"reflect"
	"slices"

	"maelraft/internal/base/jsontype"
	"maelraft/internal/base/suggest"
)

// Decoder.DisallowUnknownFields would not do here: it also refuses unused fields and those of the
// protocol, and stops at the first of them.

// FieldsOf returns the Fields that json.Unmarshal stores in a struct, or in a pointer to one.
func FieldsOf(t reflect.Type) Fields {
	return func(name string) bool { return jsontype.HasMember(t, name) }
}

// Check returns an error if a request has a field, at any depth, that json.Unmarshal drops when it
// decodes the body into a type. It allows the same top-level fields as Only. The body must be valid
// JSON. A type with its own decoder counts as using all of its input.
func Check(requestType string, body []byte, into reflect.Type, ofService Fields) error {
	return check(requestType, body, into, func(d jsontype.Dropped) bool {
		if d.Depth > 1 {
			return true
		}
		return !isProtocolField(d.Name) && !ofService.isUnused(d.Name, d.Value)
	})
}

// CheckSpelling is Check for a read. It refuses only a set field that is one typo away from a known
// one, because the read would then answer another question than the client has asked.
func CheckSpelling(requestType string, body []byte, into reflect.Type) error {
	return check(requestType, body, into, func(d jsontype.Dropped) bool {
		return isSet(d) && (d.IsElement || isTypo(d))
	})
}

func check(
	requestType string, body []byte, into reflect.Type, matters func(jsontype.Dropped) bool,
) error {
	if path, found := jsontype.FindDropped(body, into, matters); found {
		return unknownField(requestType, path)
	}
	return nil
}

// isSet reports whether a dropped value asks the service for something.
func isSet(d jsontype.Dropped) bool {
	isOfProtocol := d.Depth == 1 && isProtocolField(d.Name)
	return !isOfProtocol && !IsZero(d.Value)
}

// isTypo reports whether the name of a dropped member is a misspelling of that of a field.
func isTypo(d jsontype.Dropped) bool {
	return slices.ContainsFunc(d.Known, func(name string) bool {
		return suggest.IsTypo(d.Name, name, 1)
	})
}
