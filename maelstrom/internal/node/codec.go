package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/base/jsonl"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
	"maelraft/raft/wire"
)

// Limits of an encoded command. They are checked once, where the command enters the cluster, so
// that every message that will ever carry it is one that the peers accept.
const (
	maxCommandBytes = backend.MaxRequest + 32<<10
	maxCommandDepth = jsonl.MaxDepth - 6 // envelope, relay, body, message, entries, entry
)

// mayBeAltered matches a body that encoding/json may alter: it has an integer that may be beyond a
// float64, or the escape of a surrogate.
var mayBeAltered = regexp.MustCompile(`\d{16}|\\u[dD]`)

// decodeBody is the default Service.Decode. It is json.Unmarshal, but fails where that would round
// an integer in an interface, or replace half a surrogate pair, or replace the request's type.
func decodeBody[C any](r service.Request) (c C, err error) {
	if err = json.Unmarshal(r.Body, &c); err != nil {
		return c, err
	}
	if err = checkType[C](r); err != nil || !mayBeAltered.Match(r.Body) {
		return c, err
	}
	var exact C
	decoder := json.NewDecoder(bytes.NewReader(r.Body))
	decoder.UseNumber()
	_ = decoder.Decode(&exact) // it has been decoded once
	encode := driver.JSON[C]().Encode
	if _, err := encode(c); err != nil {
		return c, nil // the service's codec decides
	}
	text, err := encode(exact)
	if err == nil && replacements(text) > replacements(r.Body) {
		err = errors.New("a string has half a surrogate pair")
	}
	return c, err
}

// checkType returns an error if another member of a body competes with its type for a field of C.
// json.Unmarshal matches names in any case, and keeps the last value.
func checkType[C any](r service.Request) error {
	for name, value := range jsonl.Members(r.Body) {
		if !strings.EqualFold(name, "type") {
			continue
		}
		if typ, _ := jsonl.Unquote(value); typ == r.Type {
			continue
		}
		routed := jsonl.AppendString([]byte(`"type":`), r.Type)
		other := fmt.Appendf(nil, `"%s":%s`, name, value)
		var first, last C // they differ only if the order matters
		_ = json.Unmarshal(fmt.Appendf(nil, "{%s,%s}", routed, other), &first)
		_ = json.Unmarshal(fmt.Appendf(nil, "{%s,%s}", other, routed), &last)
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

// checkedCodec completes a service's codec, and enforces the limits of commands. A command without
// a client is a barrier, which has no encoding.
func checkedCodec[C any](codec driver.Codec[session.Command[C]]) driver.Codec[session.Command[C]] {
	type command = session.Command[C]
	completed := withJSON(codec)
	encode, decode := completed.Encode, completed.Decode
	codec.Encode = func(c command) ([]byte, error) {
		if c.Client == "" {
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

// withJSON fills in the functions that a codec lacks. The default is driver.JSON, which refuses a
// command that JSON would alter.
func withJSON[C any](codec driver.Codec[C]) driver.Codec[C] {
	switch standard := driver.JSON[C](); {
	case codec.Encode == nil && codec.Decode == nil:
		return standard
	case codec.Encode == nil: // the service's Decode may recover what JSON alone would lose
		codec.Encode = func(c C) ([]byte, error) {
			text, err := jsonl.Marshal(c)
			if err == nil && bytes.Contains(text, []byte(`\ufffd`)) { // perhaps not UTF-8
				_, err = standard.Encode(c)
			}
			return text, err
		}
	case codec.Decode == nil:
		codec.Decode = func(text []byte) (c C, err error) {
			err = json.Unmarshal(text, &c)
			return c, err
		}
	}
	return codec
}

func checkCommand(text []byte) error {
	if len(text) == 0 || text[0] != '{' && !wire.IsGuarded(text) {
		return jsonl.ErrNotObject
	}
	return jsonl.Validate(text, maxCommandDepth)
}
