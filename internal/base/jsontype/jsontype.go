// Package jsontype says how package encoding/json treats a type: whether it has its own encoding,
// which members and fields it stores, and whether it would lose any.
package jsontype

import (
	"encoding"
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"reflect"
	"slices"
	"strings"
	"sync"

	"maelraft/internal/base/optional"
)

// The methods that package json honors. It calls the first of each list that a type has.
var (
	encoders = []reflect.Type{
		reflect.TypeFor[jsonv2.MarshalerTo](),
		reflect.TypeFor[jsonv2.Marshaler](),
		reflect.TypeFor[encoding.TextAppender](),
		reflect.TypeFor[encoding.TextMarshaler](),
	}
	decoders = []reflect.Type{
		reflect.TypeFor[jsonv2.UnmarshalerFrom](),
		reflect.TypeFor[jsonv2.Unmarshaler](),
		reflect.TypeFor[encoding.TextUnmarshaler](),
	}
)

// The methods that package json honored before Go 1.27.
var (
	legacyEncoders = []reflect.Type{encoders[1], encoders[3]}
	legacyDecoders = decoders[1:]
)

// Methods describes the encoder and the decoder of a type: the JSON or text methods, on T or *T,
// that package json calls for its values. A method that another one takes precedence over does not
// count. The zero Methods is that of a type that package json encodes by its kind.
type Methods struct {
	Encodes bool // the type has an encoder
	Decodes bool // the type has a decoder

	// IsDeclared means that the type itself declares its encoder or its decoder.
	IsDeclared bool
	// IsPromoted means that one of them comes from an embedded field, and ignores the other fields.
	IsPromoted bool
	// IsEncoderPromoted is IsPromoted for the encoder alone.
	IsEncoderPromoted bool
	// NeedsAddress means that the encoder has a pointer receiver. json.Marshal then skips it for a
	// value that is not addressable, such as an element of a map.
	NeedsAddress bool
}

// Any reports whether the type has an encoder or a decoder.
func (m Methods) Any() bool { return m.Encodes || m.Decodes }

var methodsByType, legacyMethodsByType sync.Map // from reflect.Type to Methods

// MethodsOf returns the methods of a type, without calling them. A pointer or an interface has
// none, because those of its value count. Neither has json.Number, whose methods only carry its
// text.
func MethodsOf(t reflect.Type) Methods {
	return cached(&methodsByType, t, func() Methods { return inspect(t, encoders, decoders) })
}

// LegacyMethodsOf is MethodsOf without the methods that Go 1.27 has added. It is only for rules
// that decide the bytes of a snapshot, on which the replicas of all releases must agree.
func LegacyMethodsOf(t reflect.Type) Methods {
	return cached(&legacyMethodsByType, t, func() Methods {
		return inspect(t, legacyEncoders, legacyDecoders)
	})
}

// IsInlined reports whether package json writes the fields of a struct's field as those of the
// struct itself. It then calls no method of that field's type.
func IsInlined(parent reflect.Type, f reflect.StructField) bool {
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	isEmbedded := name == "" && (f.Anonymous || hasOption(f, "embed"))
	return isEmbedded && Pointee(f.Type).Kind() == reflect.Struct && !MethodsOf(parent).Any()
}

// cached returns the value of a key, and computes it if the cache lacks it.
func cached[V any](cache *sync.Map, key any, compute func() V) V {
	known, ok := cache.Load(key)
	if !ok {
		known, _ = cache.LoadOrStore(key, compute())
	}
	value, _ := known.(V) // it is nil if V is an interface that has no value
	return value
}

func inspect(t reflect.Type, encoders, decoders []reflect.Type) Methods {
	if t == reflect.TypeFor[json.Number]() {
		return Methods{}
	}
	var m Methods
	pointer := reflect.PointerTo(t) // it has no methods if t is a pointer or an interface
	if i := slices.IndexFunc(encoders, pointer.Implements); i >= 0 {
		m.Encodes = true
		m.NeedsAddress = !t.Implements(encoders[i])
		m.recordOrigin(t, encoders[i])
		m.IsEncoderPromoted = m.IsPromoted
	}
	if i := slices.IndexFunc(decoders, pointer.Implements); i >= 0 {
		m.Decodes = true
		m.recordOrigin(t, decoders[i])
	}
	return m
}

// recordOrigin records where a type gets the only method of an interface.
func (m *Methods) recordOrigin(t, implemented reflect.Type) {
	field, _ := optional.PromotedFrom(t, implemented.Method(0).Name, nil)
	if field >= 0 {
		m.IsPromoted = true
	} else {
		m.IsDeclared = true
	}
}
