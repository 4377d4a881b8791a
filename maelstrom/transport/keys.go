package transport

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strconv"

	"maelraft/internal/base/jsonl"
)

// Every test numbers its keys from 0. In the cluster, its keys get the number of the test as a
// prefix, so that it neither finds those of an earlier test nor touches those of other users.

// NewTest returns a random name for a test. It is a number, small enough that the prefixed keys
// remain exact in every language.
func NewTest() string { return strconv.Itoa(100_000_000 + rand.IntN(800_000_000)) }

// hasKeys reports whether a request has one of the fields that renameKeys edits.
func hasKeys(request jsonl.Object) bool {
	fields := []string{"key", "keys", "offsets", "msgs", "txn"}
	return slices.ContainsFunc(fields, func(name string) bool { return request.Get(name) != nil })
}

// renameKeys replaces each key of a request or a reply by the result of rename.
func renameKeys(body jsonl.Object, rename func(key []byte) []byte) jsonl.Object {
	if key := body.Get("key"); key != nil {
		body = split(body.With("key", rename(key)))
	}
	for _, name := range []string{"offsets", "msgs"} {
		var byKey map[string]json.RawMessage
		if json.Unmarshal(body.Get(name), &byKey) != nil || byKey == nil {
			continue
		}
		renamed := map[string]json.RawMessage{}
		for key, value := range byKey {
			key, _ = jsonl.Unquote(rename(jsonl.AppendString(nil, key)))
			renamed[key] = value
		}
		body = setJSON(body, name, renamed)
	}
	var keys []json.RawMessage
	if json.Unmarshal(body.Get("keys"), &keys) == nil && keys != nil {
		for i := range keys {
			keys[i] = rename(keys[i])
		}
		body = setJSON(body, "keys", keys)
	}
	var txn [][]json.RawMessage // ["append", key, value], ...
	if json.Unmarshal(body.Get("txn"), &txn) == nil && txn != nil {
		for _, operation := range txn {
			if len(operation) > 1 {
				operation[1] = rename(operation[1])
			}
		}
		body = setJSON(body, "txn", txn)
	}
	return body
}

func setJSON(body jsonl.Object, name string, value any) jsonl.Object {
	text, _ := jsonl.Marshal(value) // it has just been read from JSON
	return split(body.With(name, text))
}

// split splits a text that is known to be a JSON object.
func split(valid []byte) jsonl.Object {
	object, _ := jsonl.Split(valid)
	return object
}

// toCluster returns the function that adds a test's prefix to a key. fromCluster removes it.
func toCluster(test string) func(key []byte) []byte {
	return func(key []byte) []byte {
		return editKey(key, func(k []byte) []byte { return append([]byte(test), k...) })
	}
}

func fromCluster(test string) func(key []byte) []byte {
	return func(key []byte) []byte {
		return editKey(key, func(k []byte) []byte { return bytes.TrimPrefix(k, []byte(test)) })
	}
}

// editKey edits a non-negative integer, or the content of a string. Other keys stay unchanged.
func editKey(key []byte, edit func([]byte) []byte) []byte {
	if inside, isString := bytes.CutPrefix(key, []byte{'"'}); isString {
		return append([]byte{'"'}, edit(inside)...)
	}
	if _, err := strconv.ParseUint(string(key), 10, 63); err == nil {
		return edit(key)
	}
	return key
}
