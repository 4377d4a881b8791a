// Package set is a grow-only set of JSON values, the state machine of the workloads g-set and
// broadcast. This package is for maelraft's own use.
package set

import (
	"bytes"
	"encoding/json"
	"fmt"

	"maelraft/kv"
	"maelraft/kv/internal/state"
)

// MaxBytes limits the size of a set, all of which must fit into the reply to a read. An element
// counts for its canonical form plus 64 bytes.
const MaxBytes = 8 << 20

// The operations.
const (
	Add  kv.Op = "add" // Element
	Read kv.Op = "read"
)

// Command is an operation on the set.
type Command struct {
	Op      kv.Op    `json:"op"`
	Element kv.Value `json:"element,omitzero"`
}

// Result is the outcome of a Command. Unless its Status is kv.OK, the set has not changed.
type Result struct {
	Status kv.Status `json:"status"` // kv.OK, kv.Invalid or kv.Full
	// Elements is the result of a read, in the order of insertion. It is not nil for an empty set.
	Elements []kv.Value `json:"elements,omitzero"`
}

// Set is the state. Of equal values it keeps the spelling that came first. It is not safe for
// concurrent use.
type Set struct {
	elements []kv.Value
	contains map[string]bool // by canonical form
	size     int
}

// New returns an empty set.
func New() *Set { return &Set{elements: []kv.Value{}, contains: map[string]bool{}} }

// Charged returns the size that counts toward the limit.
func (s *Set) Charged() int64 { return int64(s.size) }

// Limit returns the size beyond which the set refuses to grow.
func (s *Set) Limit() int64 { return MaxBytes }

// Apply executes a command.
func (s *Set) Apply(c Command) Result {
	if c.Op == Add {
		return Result{Status: s.add(c.Element)}
	}
	return s.Query(c)
}

func (s *Set) add(element kv.Value) kv.Status {
	switch {
	case element.IsZero():
		return kv.Invalid
	case s.contains[element.Canonical()]:
		return kv.OK
	case s.size+state.Size(element) > MaxBytes:
		return kv.Full
	}
	s.elements = append(s.elements, element)
	s.contains[element.Canonical()] = true
	s.size += state.Size(element)
	return kv.OK
}

// Query answers a read. Any other command is kv.Invalid.
func (s *Set) Query(c Command) Result {
	if c.Op != Read {
		return Result{Status: kv.Invalid}
	}
	return Result{Status: kv.OK, Elements: append([]kv.Value{}, s.elements...)}
}

// Snapshot returns the elements as a JSON array.
func (s *Set) Snapshot() []byte { return state.Marshal(s.elements) }

// Restore replaces the state by one that Snapshot returned. On an error nothing changes.
func (s *Set) Restore(snapshot []byte) error {
	var elements []kv.Value
	if err := json.Unmarshal(snapshot, &elements); err != nil {
		return fmt.Errorf("set: snapshot: %w", err)
	}
	restored := New()
	for _, element := range elements {
		restored.add(element) // a duplicate or an excess element fails the comparison below
	}
	if !bytes.Equal(restored.Snapshot(), snapshot) {
		return fmt.Errorf("set: snapshot: %w", state.ErrForm)
	}
	*s = *restored
	return nil
}
