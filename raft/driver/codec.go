package driver

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
)

// Codec turns commands and queries into bytes where they are submitted, and back where they are
// executed. Decode must recover everything that the state machine reads. The zero Codec is JSON.
//
// Encode runs in the goroutine that submits the request, so it must be safe for concurrent use.
// Decode runs in the state machine's goroutine, one call at a time.
type Codec[C any] struct {
	Encode func(C) ([]byte, error)
	Decode func([]byte) (C, error)
}

func (c Codec[C]) withDefaults() Codec[C] {
	if c.Encode == nil {
		c.Encode = func(command C) ([]byte, error) { return json.Marshal(command) }
	}
	if c.Decode == nil {
		c.Decode = func(text []byte) (command C, err error) {
			err = json.Unmarshal(text, &command)
			return command, err
		}
	}
	return c
}

// encoded is a command or a query that shares no mutable memory with its caller.
type encoded[C any] struct {
	text  []byte
	value C // set only if C is plain; it saves a call of Decode
}

// encode copies a command or a query. It changes nothing in the replica, so any goroutine may call
// it.
func (r *Replica[C, R]) encode(value C) (encoded[C], error) {
	text, err := r.Codec.Encode(value)
	if err != nil {
		return encoded[C]{}, fmt.Errorf("%w: %w", ErrEncoding, err)
	}
	if r.plain {
		return encoded[C]{text, value}, nil
	}
	// Encode may return the caller's own memory, as the obvious codec for []byte does.
	return encoded[C]{text: bytes.Clone(text)}, nil
}

// decode returns the value that was passed to encode, as it was at that time.
func (r *Replica[C, R]) decode(e encoded[C]) (C, error) {
	if r.plain {
		return e.value, nil
	}
	return r.Codec.Decode(e.text)
}

// isPlain reports whether a type consists only of booleans, numbers and strings. A copy of such a
// value is not affected by anything that happens to the original.
func isPlain(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer, reflect.UnsafePointer, reflect.Slice, reflect.Map,
		reflect.Interface, reflect.Chan, reflect.Func:
		return false
	case reflect.Array:
		return isPlain(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if !isPlain(t.Field(i).Type) {
				return false
			}
		}
	}
	return true
}
