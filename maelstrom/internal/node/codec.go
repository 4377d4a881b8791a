package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// Limits of an encoded command. They are checked once, where the command enters the cluster, so
// that every message that will ever carry it is one that the peers accept.
const (
	maxCommandBytes = backend.MaxRequest + 32<<10
	maxCommandDepth = jsonl.MaxDepth - 6 // envelope, relay, body, message, entries, entry
)

// valueType is the type of a service's commands, or that of its results.
type valueType struct {
	reflect.Type
	// encodeExactly is the Encode of driver.JSON, which refuses a value that JSON would alter.
	encodeExactly func(value any) ([]byte, error)
}

// unmarshal is json.Unmarshal into a new value of the type.
func (t valueType) unmarshal(text []byte) (any, error) {
	value := reflect.New(t.Type)
	err := json.Unmarshal(text, value.Interface())
	return value.Elem().Interface(), err
}

// mayBeAltered matches a body that encoding/json may alter: it has an integer that may be beyond a
// float64, or the escape of a surrogate.
var mayBeAltered = regexp.MustCompile(`\d{16}|\\u[dD]`)

// decodeBody is json.Unmarshal, but fails where that would round an integer in an interface, or
// replace half a surrogate pair, or replace the request's type.
func (t valueType) decodeBody(r service.Request) (c any, err error) {
	if c, err = t.unmarshal(r.Body); err != nil {
		return c, err
	}
	if err = t.checkType(r); err != nil || !mayBeAltered.Match(r.Body) {
		return c, err
	}
	exact := reflect.New(t.Type)
	decoder := json.NewDecoder(bytes.NewReader(r.Body))
	decoder.UseNumber()
	_ = decoder.Decode(exact.Interface()) // it has been decoded once
	if _, err := t.encodeExactly(c); err != nil {
		return c, nil // the service's codec decides
	}
	text, err := t.encodeExactly(exact.Elem().Interface())
	if err == nil && replacements(text) > replacements(r.Body) {
		err = errors.New("a string has half a surrogate pair")
	}
	return c, err
}

// checkType returns an error if another member of a body competes with its type for a field of t.
// json.Unmarshal matches names in any case, and keeps the last value.
func (t valueType) checkType(r service.Request) error {
	for name, value := range jsonl.Members(r.Body) {
		if !strings.EqualFold(name, "type") {
			continue
		}
		if typ, _ := jsonl.Unquote(value); typ == r.Type {
			continue
		}
		routed := jsonl.AppendString([]byte(`"type":`), r.Type)
		other := fmt.Appendf(nil, `"%s":%s`, name, value)
		// The two commands differ only if the order matters.
		first, _ := t.unmarshal(fmt.Appendf(nil, "{%s,%s}", routed, other))
		last, _ := t.unmarshal(fmt.Appendf(nil, "{%s,%s}", other, routed))
		if digest(first) != digest(last) {
			return fmt.Errorf("the field %q contradicts the type %q", name, r.Type)
		}
	}
	return nil
}

// replacements counts the characters U+FFFD in JSON text, however they are spelled.
func replacements(text []byte) int {
	escaped := bytes.Count(bytes.ToLower(text), []byte(`\ufffd`))
	return escaped + bytes.Count(text, []byte(string(utf8.RuneError)))
}

// checkedCodec adds the limits of commands to a service's codec. A barrier has no encoding.
func checkedCodec(codec driver.Codec[command]) driver.Codec[command] {
	encode, decode := codec.Encode, codec.Decode
	codec.Encode = func(c command) ([]byte, error) {
		if isBarrier(c) {
			return nil, nil
		}
		text, err := encode(c)
		switch {
		case err != nil:
			return nil, err
		case len(text) > maxCommandBytes:
			return nil, raft.ErrTooLarge
		}
		if err := checkCommand(text); err != nil {
			return nil, err
		}
		return jsonl.OneLine(text), nil
	}
	codec.Decode = func(text []byte) (command, error) {
		if len(text) == 0 {
			return command{}, nil
		}
		return decode(text)
	}
	return codec
}

func checkCommand(text []byte) error {
	if len(text) == 0 || (text[0] != '{' && text[0] != '[') { // set_limit is stored as an array
		return jsonl.ErrNotObject
	}
	return jsonl.Validate(text, maxCommandDepth)
}
