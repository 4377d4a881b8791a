// Package state has what the state machines under kv share: the size by which they limit their
// values, and the JSON form of their snapshots.
package state

import (
	"bytes"
	"encoding/json"
	"errors"

	"maelraft/kv"
)

// Overhead is what each stored value or key counts for besides its text, in bytes.
const Overhead = 64

// Size returns the bytes that a value counts for. It depends on the canonical form only, so
// replicas agree on what fits even if the network has rewritten the JSON. The text of the value is
// at most a quarter longer than its size.
func Size(v kv.Value) int { return len(v.Canonical()) + Overhead }

// Marshal returns the JSON of a state, with sorted map keys and values as they were written.
func Marshal(state any) []byte {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(state); err != nil {
		panic(err) // states consist of strings, integers and valid JSON
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n"))
}

// ErrForm is the error for JSON that differs from the snapshot of the state that it describes.
var ErrForm = errors.New("not in the form that Snapshot writes")
