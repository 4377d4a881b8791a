package node

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/utf8json"
	"maelraft/maelstrom/service"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// A service's type parameters end in this file. Go compiles generic code again for each type, in
// each package that uses it, and the driver with its sessions takes seconds. So the rest of the
// node holds commands and results in interfaces, and is compiled once.

// NewService validates a service and fills in its defaults.
func NewService[C, R any](s service.Service[C, R]) (Service, error) {
	return NewServiceWith(s, Shortcuts{})
}

// NewServiceWith is NewService with shortcuts.
func NewServiceWith[C, R any](typed service.Service[C, R], shortcuts Shortcuts) (Service, error) {
	s := serviceOf(typed, shortcuts)
	if err := s.validate(typed.Codec.Encode != nil); err != nil {
		return Service{}, fmt.Errorf("service %q: %w", s.Name, err)
	}
	return s.withDefaults(), nil
}

// serviceOf converts the functions of a service. Except in the codec, a nil one stays nil.
func serviceOf[C, R any](typed service.Service[C, R], shortcuts Shortcuts) Service {
	s := Service{
		Name: typed.Name, ops: maps.Clone(typed.Ops), local: typed.Local,
		codec:   checkedCodec(codecOf(withJSON(typed.Codec))),
		opType:  typeOf[C](),
		results: newResults(typeOf[R](), typed.Reply != nil, shortcuts),

		checkFields:      shortcuts.CheckFields,
		canonicalState:   shortcuts.CanonicalState,
		fields:           shortcuts.Fields,
		retriesMayDiffer: typed.Decode != nil && typed.Digest == nil && !shortcuts.StableDecode,
	}
	if typed.New != nil {
		s.newState = func() state { return stateOf(typed.New()) }
	}
	if typed.Decode != nil {
		s.decode = func(r service.Request) (any, error) { return typed.Decode(r) }
	}
	if typed.Reply != nil {
		s.reply = func(op, result any) (any, error) { return typed.Reply(as[C](op), as[R](result)) }
	}
	if typed.Digest != nil {
		s.digest = func(op any) uint64 { return typed.Digest(as[C](op)) }
	}
	return s
}

func stateOf[C, R any](m service.Machine[C, R]) state {
	s := state{
		own:   m,
		apply: func(op any) any { return m.Apply(as[C](op)) },
		query: func(op any) any { return m.Query(as[C](op)) },
	}
	if old, ok := driver.Optional[session.Format2Inner[C, R]](m); ok {
		s.applyFormat2 = func(op any) any { return old.ApplyFormat2(as[C](op)) }
	}
	if old, ok := m.(session.Format2Inner[C, R]); ok { // a digest bypasses no Apply
		s.digestFormat2 = func(op any) uint64 { return old.DigestFormat2(as[C](op)) }
	}
	return s
}

func codecOf[C any](typed driver.Codec[session.Command[C]]) driver.Codec[command] {
	return driver.Codec[command]{
		Encode: func(c command) ([]byte, error) {
			return typed.Encode(
				session.Command[C]{Client: c.Client, ID: c.ID, Seen: c.Seen, Op: as[C](c.Op)})
		},
		Decode: func(text []byte) (command, error) {
			c, err := typed.Decode(text)
			return command{Client: c.Client, ID: c.ID, Seen: c.Seen, Op: c.Op}, err
		},
	}
}

// withJSON fills in the functions that a codec lacks. The default is driver.JSON, which refuses a
// command that JSON would alter.
func withJSON[C any](codec driver.Codec[C]) driver.Codec[C] {
	switch {
	case codec.Encode == nil && codec.Decode == nil:
		return driver.JSON[C]()
	case codec.Encode == nil: // the service's Decode may recover what JSON alone would lose
		codec.Encode = func(c C) ([]byte, error) {
			text, err := jsonl.Marshal(c)
			if err != nil {
				return nil, err
			}
			return text, utf8json.Check(c, text)
		}
	case codec.Decode == nil:
		codec.Decode = func(text []byte) (c C, err error) {
			err = json.Unmarshal(text, &c)
			return c, err
		}
	}
	return codec
}

func typeOf[T any]() valueType {
	encode := driver.JSON[T]().Encode
	return valueType{
		Type:          reflect.TypeFor[T](),
		encodeExactly: func(value any) ([]byte, error) { return encode(as[T](value)) },
	}
}

// as is a type assertion that also accepts nil, because T may be an interface.
func as[T any](value any) (zero T) {
	if value == nil {
		return zero
	}
	return value.(T)
}
