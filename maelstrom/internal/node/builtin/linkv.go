package builtin

import (
	"encoding/json"
	"fmt"

	"maelraft/kv"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/service"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// LinKV returns the service for lin-kv: linearizable registers with read, write, cas and delete.
func LinKV() service.Service[kv.Command, kv.Result] {
	return service.Service[kv.Command, kv.Result]{
		Name: "lin-kv",
		New:  func() service.Machine[kv.Command, kv.Result] { return kv.New() },
		Ops: map[string]service.Kind{
			"read": service.Read, "write": service.Write, "cas": service.Write, "delete": service.Write,
			"set_limit": service.Write,
		},
		Decode: func(r service.Request) (kv.Command, error) {
			return parseOperation(kv.Op(r.Type), r.Field, kv.ParseValid)
		},
		Reply:  replyKV,
		Codec:  driver.Codec[session.Command[kv.Command]]{Encode: encodeCommand, Decode: decodeCommand},
		Digest: kv.Digest,
	}
}

var linKVShortcuts = node.Shortcuts{
	UsualResults: []any{
		kv.Result{Status: kv.OK}, kv.Result{Status: kv.Mismatch}, kv.Result{Status: kv.KeyMissing},
	},
	CheckFields: checkKVFields,
	Fields:      kvFields,
}

// parseOperation reads the fields that an operation needs, from a request or from the log.
func parseOperation(
	op kv.Op, field func(string) json.RawMessage, parse func([]byte) (kv.Value, error),
) (c kv.Command, err error) {
	value := func(name string) (v kv.Value) {
		text := field(name)
		switch {
		case err != nil:
		case text == nil:
			err = fmt.Errorf("field %q is missing", name)
		default:
			if v, err = parse(text); err != nil {
				err = fmt.Errorf("field %q: %w", name, err)
			}
		}
		return v
	}
	if op == kv.SetLimit {
		c = kv.Command{Op: op, Value: value("bytes")}
		if err == nil && kv.New().Query(c).Status != kv.OK {
			err = fmt.Errorf("field %q is not an integer from 1 to %d", "bytes", kv.MaxLimit)
		}
		return c, err
	}
	c = kv.Command{Op: op, Key: value("key")}
	switch op {
	case kv.Read, kv.Delete:
	case kv.Write:
		c.Value = value("value")
	case kv.CAS:
		c.From, c.To = value("from"), value("to")
		create := string(field("create_if_not_exists"))
		c.CreateIfNotExists = create == "true"
		if create != "true" && create != "false" && create != "" {
			return c, fmt.Errorf("field %q is neither true nor false", "create_if_not_exists")
		}
	default:
		return c, fmt.Errorf("unknown operation %q", op)
	}
	return c, err
}

func replyKV(c kv.Command, r kv.Result) (any, error) {
	switch r.Status {
	case kv.OK:
		if c.Op == kv.Read {
			return service.RawField{Name: "value", JSON: r.Value.String()}, nil
		}
		return nil, nil
	case kv.KeyMissing:
		return nil, service.NewError(service.KeyDoesNotExist, "there is no such key")
	case kv.Mismatch:
		return nil, service.NewError(service.PreconditionFailed,
			"the present value is not the one given as from")
	case kv.Full:
		return nil, service.LimitError(
			"not executed: there is no room for more keys or larger values; delete some, or use set_limit")
	}
	return nil, service.NewError(service.MalformedRequest,
		"not executed: the operation is incomplete or unknown")
}
