package history

import (
	"fmt"
	"strings"

	"github.com/tidwall/gjson"
)

// This file defines the values that the checkers can represent. encoding/json rejects a value of
// the wrong type, but it skips null, which leaves a 0 or an empty string that the file does not
// have.

// shape reports whether a value has all that its checker needs. It may accept a value that the
// decoder of the operation rejects.
type shape func(gjson.Result) bool

func isAnything(gjson.Result) bool { return true }
func isGiven(v gjson.Result) bool  { return v.Type != gjson.Null }
func isNumber(v gjson.Result) bool { return v.Type == gjson.Number }

func isBounded(v gjson.Result) bool {
	return isNumber(v) && -maxInteger < v.Int() && v.Int() < maxInteger
}

// listOf is the shape of a list whose elements have one shape. A value that is no list fits too.
func listOf(element shape) shape {
	return func(v gjson.Result) bool {
		fits := true
		if v.IsArray() {
			v.ForEach(func(_, e gjson.Result) bool {
				fits = element(e)
				return fits
			})
		}
		return fits
	}
}

func hasNoNullElement(v gjson.Result) bool {
	return !strings.Contains(v.Raw, "null") || listOf(isGiven)(v) // most long lists need no parsing
}

// tupleOf is the shape of a list with one element for each shape.
func tupleOf(elements ...shape) shape {
	return func(v gjson.Result) bool {
		n, fits := 0, v.IsArray()
		v.ForEach(func(_, e gjson.Result) bool {
			fits = fits && n < len(elements) && elements[n](e)
			n++
			return fits
		})
		return fits && n == len(elements)
	}
}

// transactionOf is the shape of a transaction, given that of a written value.
func transactionOf(written shape) shape {
	isRead := tupleOf(isAnything, isGiven, hasNoNullElement)
	isWrite := tupleOf(isAnything, isGiven, written)
	return listOf(func(v gjson.Result) bool {
		if strings.HasPrefix(v.Raw, `["r",`) { // the usual spelling
			return isRead(v)
		}
		if isWrite(v) {
			return true
		}
		return v.Get("0").Str == "r" && isRead(v)
	})
}

// signature describes the values of a function.
type signature struct {
	argument shape // of an invocation
	// result is the shape of a successful completion. If it is nil, the completion repeats the
	// argument or has null.
	result shape
	// wrongReply is the shape of a reply that breaks the protocol, but that Maelstrom and the
	// lenient bench record as a success. It may be nil.
	wrongReply shape
	rule       string // what the shapes require
}

var (
	isPair   = tupleOf(isAnything, isAnything)
	isKeyed  = tupleOf(isGiven, isAnything)
	isProper = transactionOf(isNumber)

	addSignature = signature{
		argument: isBounded,
		rule:     fmt.Sprintf("expected a whole number of a magnitude below %d", maxInteger),
	}
	counterSignatures = map[string]signature{
		"add":  addSignature,
		"read": {argument: isAnything, result: isGiven, rule: "expected a whole number"},
	}
	transactionSignatures = map[string]signature{"txn": {
		argument:   isProper,
		result:     func(v gjson.Result) bool { return isGiven(v) && isProper(v) },
		wrongReply: transactionOf(hasNoNullElement),
		rule:       "expected micro-operations with keys, and whole numbers in writes and lists",
	}}
)

// signatures has the functions, by workload, whose decoders could misread a value.
var signatures = map[string]map[string]signature{
	"broadcast":  {"broadcast": addSignature},
	"g-set":      {"add": addSignature},
	"g-counter":  counterSignatures,
	"pn-counter": counterSignatures,
	listAppend:   transactionSignatures,
	rwRegister:   transactionSignatures,
	registers: {
		"read":  {argument: isKeyed, result: isKeyed, rule: "expected [key value]"},
		"write": {argument: isKeyed, rule: "expected [key value]"},
		"cas":   {argument: tupleOf(isGiven, isPair), rule: "expected [key [from to]]"},
	},
	"kafka": {
		"assign": {argument: hasNoNullElement, rule: "expected a list of keys"},
		"send": {
			argument: listOf(tupleOf(isAnything, isGiven,
				func(message gjson.Result) bool { return !isPair(message) })),
			result: listOf(tupleOf(isAnything, isGiven, isKeyed)),
			rule: "expected a key, and [offset message] if and only if the send has " +
				"succeeded",
		},
	},
}
