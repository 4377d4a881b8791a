package txn

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"maelraft/kv"
	"maelraft/kv/internal/state"
)

// Store is the state. It is not safe for concurrent use.
type Store struct {
	lists map[string]list // by the canonical form of the key
	size  int
	limit int // of size
}

// list is what a key holds. A list in the store has at least one element.
type list struct {
	key      kv.Value
	elements []kv.Value
	size     int // of the elements
}

// New returns an empty store.
func New() *Store { return newStore(MaxBytes) }

func newStore(limit int) *Store { return &Store{lists: map[string]list{}, limit: limit} }

// Charged returns the size that counts toward the limit.
func (s *Store) Charged() int64 { return int64(s.size) }

// Limit returns the size beyond which the store refuses to grow.
func (s *Store) Limit() int64 { return int64(s.limit) }

// Apply executes a transaction: all of it, or nothing.
func (s *Store) Apply(c Command) Result {
	t := s.begin()
	result := t.run(c.Ops)
	if result.Status == kv.OK {
		maps.Copy(s.lists, t.changed)
		s.size = t.size
	}
	return result
}

// Query returns what Apply would return, and changes nothing.
func (s *Store) Query(c Command) Result { return s.begin().run(c.Ops) }

// transaction holds the effects of micro-operations until Apply commits them.
type transaction struct {
	store     *Store
	changed   map[string]list
	size      int // of the store with the changes
	reads     [][]kv.Value
	readBytes int
}

func (s *Store) begin() *transaction {
	return &transaction{store: s, changed: map[string]list{}, size: s.size}
}

func (t *transaction) run(ops []MicroOp) Result {
	for _, op := range ops {
		if status := t.step(op); status != kv.OK {
			return Result{Status: status}
		}
	}
	if t.size > t.store.limit {
		return Result{Status: kv.Full}
	}
	return Result{Status: kv.OK, Reads: t.reads}
}

func (t *transaction) step(op MicroOp) kv.Status {
	if op.Key.IsZero() {
		return kv.Invalid
	}
	switch op.Op {
	case Read:
		return t.read(op.Key)
	case Write, Append:
		return t.write(op)
	default:
		return kv.Invalid
	}
}

// get returns the list of a key, with the changes of the transaction.
func (t *transaction) get(key kv.Value) (present list, exists bool) {
	if present, exists = t.changed[key.Canonical()]; !exists {
		present, exists = t.store.lists[key.Canonical()]
	}
	return present, exists
}

func (t *transaction) read(key kv.Value) kv.Status {
	present, _ := t.get(key)
	if t.readBytes += present.size; t.readBytes > MaxReadBytes {
		return ReadsTooLarge
	}
	t.reads = append(t.reads, slices.Clone(present.elements))
	return kv.OK
}

// write executes a Write or an Append.
func (t *transaction) write(op MicroOp) kv.Status {
	if op.Value.IsZero() {
		return kv.Invalid
	}
	present, exists := t.get(op.Key)
	next := present
	if op.Op == Write || !exists {
		next = list{key: op.Key}
	}
	// This may write to the spare capacity of the store's slice, which the store does not see.
	next.elements = append(next.elements, op.Value)
	if next.size += state.Size(op.Value); next.size > MaxReadBytes {
		return ListTooLarge
	}
	t.changed[op.Key.Canonical()] = next
	t.size += next.size - present.size
	if !exists {
		t.size += state.Size(op.Key)
	}
	return kv.OK
}

// savedList is the form of a list in a snapshot.
type savedList struct {
	Key      kv.Value   `json:"key"`
	Elements []kv.Value `json:"list"`
}

// Snapshot returns the keys and their lists as a JSON array, sorted by canonical key.
func (s *Store) Snapshot() []byte {
	saved := make([]savedList, 0, len(s.lists))
	for _, key := range slices.Sorted(maps.Keys(s.lists)) {
		saved = append(saved, savedList{s.lists[key].key, s.lists[key].elements})
	}
	return state.Marshal(saved)
}

// Restore replaces the state by one that Snapshot returned. On an error nothing changes.
func (s *Store) Restore(snapshot []byte) error {
	var saved []savedList
	if err := json.Unmarshal(snapshot, &saved); err != nil {
		return fmt.Errorf("txn: snapshot: %w", err)
	}
	restored := newStore(s.limit)
	for _, l := range saved {
		var c Command
		for _, element := range l.Elements {
			c.Ops = append(c.Ops, MicroOp{Append, l.Key, element})
		}
		restored.Apply(c) // a list that is rejected fails the comparison below
	}
	if !bytes.Equal(restored.Snapshot(), snapshot) {
		return fmt.Errorf("txn: snapshot: %w", state.ErrForm)
	}
	*s = *restored
	return nil
}
