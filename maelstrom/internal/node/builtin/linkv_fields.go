package builtin

import (
	"fmt"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/strict"
	"maelraft/kv"
)

// kvFields are those of all requests of lin-kv.
var kvFields = strict.Named("key", "value", "from", "to", "create_if_not_exists", "bytes")

// checkKVFields refuses a write of lin-kv that sets a field which its operation would ignore.
func checkKVFields(body jsonl.Object) error {
	op := kv.Op(body.Type())
	if op == kv.SetLimit {
		return strict.Only(body, kvFields, "bytes")
	}
	if op != kv.CAS {
		if name := conditionIn(body); name != "" {
			return fmt.Errorf("not executed: %s has no field %q; only cas has a condition", op, name)
		}
	}
	if op != kv.Write && !isUnset(body.Get("value")) {
		return fmt.Errorf(`not executed: %s has no field "value"; use cas with from and to`, op)
	}
	return strict.Only(body, kvFields, "key", "value", "from", "to", "create_if_not_exists")
}

// conditionIn returns a field of cas that a request has set, or "".
func conditionIn(body jsonl.Object) string {
	from := body.Get("from")
	to := body.Get("to")
	// A client that sends its whole struct sends both. Without to, a from of 0 is a condition.
	isAlone := from != nil && to == nil && string(from) != "null"
	// Such a client also has the same default in both, unless it is zero.
	isDefault := isUnset(from) && isUnset(to) && isMinusOne(from) == isMinusOne(to)
	create := body.Get("create_if_not_exists")
	switch {
	case isAlone, !isDefault && !isZero(from):
		return "from"
	case !isDefault:
		return "to"
	case !isZero(create):
		return "create_if_not_exists"
	}
	return ""
}

// isUnset reports whether a value is what a typed client sends in a field that it does not use.
func isUnset(value []byte) bool { return isZero(value) || isMinusOne(value) }

func isZero(value []byte) bool { return value == nil || strict.IsZero(value) }

func isMinusOne(value []byte) bool { return string(value) == "-1" }
