package builtin

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"

	"maelraft/internal/base/jsonl"
	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/session"
)

// lin-kv has its own codec because its format is older than the default one, and is in the logs and
// messages of released versions:
//
//	{"client":"c5","id":9,"seen":4,"op":"cas","key":1,"from":2,"to":3}
//
// The command set_limit is in brackets:
//
//	[{"client":"c5","id":9,"seen":4,"op":"set_limit","bytes":4000000000}]

type kvCommand = session.Command[kv.Command]

func encodeCommand(c kvCommand) ([]byte, error) {
	const namesAndNumbers = 64
	text := make([]byte, 0, len(c.Client)+kv.Size(c.Op)+namesAndNumbers)
	text = jsonl.AppendString(append(text, `{"client":`...), c.Client)
	text = strconv.AppendUint(append(text, `,"id":`...), c.ID, 10)
	text = strconv.AppendUint(append(text, `,"seen":`...), uint64(c.Seen), 10)
	text = jsonl.AppendString(append(text, `,"op":`...), string(c.Op.Op))
	appendValue := func(prefix string, v kv.Value) {
		if !v.IsZero() {
			text = append(append(text, prefix...), v.String()...)
		}
	}
	if c.Op.Op == kv.SetLimit {
		appendValue(`,"bytes":`, c.Op.Value)
		return slices.Concat([]byte("["), text, []byte("}]")), nil
	}
	appendValue(`,"key":`, c.Op.Key)
	appendValue(`,"value":`, c.Op.Value)
	appendValue(`,"from":`, c.Op.From)
	appendValue(`,"to":`, c.Op.To)
	if c.Op.CreateIfNotExists {
		text = append(text, `,"create_if_not_exists":true`...)
	}
	return append(text, '}'), nil
}

func decodeCommand(text []byte) (kvCommand, error) {
	if c, ok := decodeUsual(text); ok {
		return c, nil
	}
	return decodeAny(text)
}

// decodeAny reads a command however it is spelled. Maelstrom's network may reorder its fields.
func decodeAny(text []byte) (kvCommand, error) {
	if bytes.HasPrefix(text, []byte("[")) && bytes.HasSuffix(text, []byte("]")) {
		text = text[1 : len(text)-1]
	}
	fields, err := jsonl.ParseObject(text)
	if err != nil {
		return kvCommand{}, err
	}
	c, err := decodeSession(fields)
	if err == nil {
		c.Op, err = decodeOperation(fields, c)
	}
	return c, err
}

// decodeSession reads the fields that identify a command's request.
func decodeSession(fields jsonl.Object) (kvCommand, error) {
	f := jsonl.Fields{Object: fields}
	c := kvCommand{Client: f.Name("client"), ID: f.Uint("id"), Seen: raft.Index(f.Uint("seen"))}
	return c, f.Err
}

// decodeOperation reads the operation of a command, by the rules of the release that wrote it.
func decodeOperation(fields jsonl.Object, c kvCommand) (kv.Command, error) {
	parse := kv.ParseValid
	if c.IsFormat2() {
		parse = kv.ParseFormat2
	}
	op, _ := fields.String("op")
	field := func(name string) json.RawMessage { return fields.Get(name) }
	return parseOperation(kv.Op(op), field, parse)
}
