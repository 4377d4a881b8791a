package maelstrom

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// A client's command, from its request into the log and back.

// The instances of the generic packages that this one is about.
type (
	command = session.Command[kv.Command]
	result  = session.Result[kv.Result]
)

// codec is how commands become bytes, and bytes commands.
var codec = driver.Codec[command]{
	Encode: func(c command) ([]byte, error) { return appendCommand(nil, c), nil },
	Decode: func(text []byte) (command, error) {
		f, err := commandFields(text)
		if err != nil {
			return command{}, err
		}
		c := f.command()
		return c, f.err
	},
}

// commandFields splits an encoded command into its fields.
func commandFields(text []byte) (*fields, error) {
	if tooDeep(text) || !utf8.Valid(text) || !json.Valid(text) {
		return nil, errNotJSON
	}
	o, err := parseObject(text)
	return &fields{object: o}, err
}

// appendCommand appends a command as it stands in every log and message:
//
//	{"client":"c5","id":9,"seen":4,"op":"cas","key":1,"from":2,"to":3}
//
// It does so by hand: what a client has sent may be long, and goes on as it came.
func appendCommand(to []byte, c command) []byte {
	to = slices.Grow(to, len(c.Client)+kv.Size(c.Op)+len(`{"client":"","id":,"seen":}`)+2*len("18446744073709551615"))
	to = appendName(append(to, `{"client":`...), c.Client)
	to = strconv.AppendUint(append(to, `,"id":`...), c.ID, 10)
	to = strconv.AppendUint(append(to, `,"seen":`...), uint64(c.Seen), 10)
	to = appendName(append(to, `,"op":`...), string(c.Op.Op))
	for _, v := range []struct {
		name string
		kv.Value
	}{{`,"key":`, c.Op.Key}, {`,"value":`, c.Op.Value}, {`,"from":`, c.Op.From}, {`,"to":`, c.Op.To}} {
		if !v.IsZero() {
			to = append(append(to, v.name...), v.String()...)
		}
	}
	if c.Op.CreateIfNotExists {
		to = append(to, `,"create_if_not_exists":true`...)
	}
	return append(to, '}')
}

// appendName appends a string that is not long. Nearly all are plain, and each message has several.
func appendName(to []byte, name string) []byte {
	if !strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return append(append(append(to, '"'), name...), '"')
	}
	text, _ := encodeJSON(name) // every string has JSON
	return append(to, text...)
}

// command reads a command that stands flat among the fields.
func (f *fields) command() command { return f.operation(f.request()) }

// request reads the fields that name a command's request.
func (f *fields) request() command {
	return command{Client: f.id("client"), ID: f.number("id"), Seen: raft.Index(f.number("seen"))}
}

// operation completes a command with its operation.
func (f *fields) operation(c command) command {
	parse := kv.ParseValid
	if c.IsFormat2() {
		parse = kv.ParseFormat2
	}
	op, err := parseOperation(f.id("op"), f.object, parse)
	if err != nil && f.err == nil {
		f.err = err
	}
	c.Op = op
	return c
}

// parseCommand reads the fields that an operation needs, in a client's request as well as
// in a peer's message. Other fields are passed over.
func parseCommand(op string, o object) (kv.Command, error) {
	return parseOperation(op, o, kv.ParseValid)
}

// valueParser reads a key or a value from valid JSON.
type valueParser func(text []byte) (kv.Value, error)

func parseOperation(op string, o object, parse valueParser) (kv.Command, error) {
	c := kv.Command{Op: kv.Op(op)}
	var errs [4]error
	switch c.Op {
	case kv.Read, kv.Delete:
		c.Key, errs[0] = parse.field(o, "key")
	case kv.Write:
		c.Key, errs[0] = parse.field(o, "key")
		c.Value, errs[1] = parse.field(o, "value")
	case kv.CAS:
		c.Key, errs[0] = parse.field(o, "key")
		c.From, errs[1] = parse.field(o, "from")
		c.To, errs[2] = parse.field(o, "to")
		c.CreateIfNotExists, errs[3] = parseFlag(o, "create_if_not_exists")
	default:
		return kv.Command{}, fmt.Errorf("%q is no operation", op)
	}
	if err := errors.Join(errs[:]...); err != nil {
		return kv.Command{}, err
	}
	return c, nil
}

func (parse valueParser) field(o object, name string) (kv.Value, error) {
	text := o.find(name)
	if text == nil {
		return kv.Value{}, fmt.Errorf("field %q is missing", name)
	}
	v, err := parse(text)
	if err != nil {
		return kv.Value{}, fmt.Errorf("field %q: %w", name, err)
	}
	return v, nil
}

// parseFlag reads a flag that need not be there.
func parseFlag(o object, name string) (bool, error) {
	switch string(o.find(name)) {
	case "true":
		return true, nil
	case "false", "":
		return false, nil
	}
	return false, fmt.Errorf("field %q is neither true nor false", name)
}
