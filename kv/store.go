package kv

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Store holds all keys with their values. Apply never returns an error: a command that cannot be
// executed changes nothing, and its Result says why. A Store is not safe for concurrent use.
type Store struct {
	values *table // by the key's canonical form
	size   int    // the sum of sizeOf over all keys
	limit  int    // the maximum size
}

// MaxBytes limits the size of a store, and so of its snapshots. The limit applies when a value is
// written, because it would be too late to refuse a snapshot when it must be stored or sent. Each
// value is charged for its longest permitted spelling, so about 512 MiB of canonical values fit.
const MaxBytes = 640 << 20

// perKey is the overhead charged for each key. In memory even the shortest key takes about twice as
// much: a map slot, a second one while a snapshot is written, and a slot in the sorted key list.
const perKey = 128

// New returns an empty store.
func New() *Store { return &Store{values: newTable(), limit: MaxBytes} }

// sizeOf returns the size charged for a key and its value: at least their size in a snapshot, and a
// large part of their size in memory. It does not depend on the spelling, so equal stores have
// equal free space.
func sizeOf(key string, v Value) int {
	return perKey + len(key) + longest(len(v.canon))
}

// Apply executes a command.
func (s *Store) Apply(c Command) Result {
	result, next := s.decide(c)
	switch {
	case !next.IsZero():
		s.set(c.Key.canon, next)
	case c.Op == Delete && result.Status == OK:
		s.delete(c.Key.canon)
	}
	return result
}

func (s *Store) set(key string, v Value) {
	s.size += s.growth(key, v)
	s.values.set(key, v)
}

func (s *Store) delete(key string) {
	present, _ := s.values.get(key)
	s.size -= sizeOf(key, present)
	s.values.delete(key)
}

// growth returns by how much the store's size changes if a key is set to a value.
func (s *Store) growth(key string, v Value) int {
	n := sizeOf(key, v)
	if present, exists := s.values.get(key); exists {
		n -= sizeOf(key, present)
	}
	return n
}

// Query returns what Apply would return, and changes nothing. For a read, that is the value. For
// any other command, it shows whether the command would succeed now.
func (s *Store) Query(c Command) Result {
	result, _ := s.decide(c)
	return result
}

// decide returns the result of c and the new value of its key, or the zero Value if it sets none.
func (s *Store) decide(c Command) (Result, Value) {
	result, next := s.execute(c)
	if next.IsZero() {
		return result, next
	}
	if n := s.growth(c.Key.canon, next); n > 0 && s.size+n > s.limit {
		return Result{Status: Full}, Value{}
	}
	return result, next
}

// execute is decide without the size limit.
func (s *Store) execute(c Command) (Result, Value) {
	if !c.complete() {
		return Result{Status: Invalid}, Value{}
	}
	present, exists := s.values.get(c.Key.canon)
	switch {
	case c.Op == Write:
		return Result{Status: OK}, c.Value
	case c.Op == CAS && !exists && c.CreateIfNotExists:
		return Result{Status: OK}, c.To
	case !exists:
		return Result{Status: KeyMissing}, Value{}
	case c.Op == Read:
		return Result{Status: OK, Value: present}, Value{}
	case c.Op == Delete:
		return Result{Status: OK}, Value{}
	case !present.Equal(c.From):
		return Result{Status: Mismatch}, Value{}
	default:
		return Result{Status: OK}, c.To
	}
}

// Len returns the number of keys.
func (s *Store) Len() int { return s.values.len }

// Hash is equal for stores with equal keys and values, however these are spelled. It takes time
// linear in Len, and depends neither on insertion order nor on the process. Like Digest, it does
// not resist deliberate collisions.
func (s *Store) Hash() uint64 {
	var h uint64
	for _, p := range s.values.parts {
		for key, value := range p.values {
			h ^= fnv1a(key, value.canon) // no key occurs twice, so nothing cancels out
		}
	}
	return h
}

// Snapshot returns the whole state as one JSON text, an array of pairs [key, value] sorted by
// canonical key. Values are as they were written, keys are canonical. The same state gives the same
// bytes; the caller owns them.
func (s *Store) Snapshot() []byte { return s.Capture()(nil) }

// Capture freezes the current state in constant time, and returns a function that appends its
// snapshot. Another goroutine may call that function while the store continues to change.
func (s *Store) Capture() func(to []byte) []byte {
	captured := s.values.capture()
	return func(to []byte) []byte { return appendSnapshot(to, captured) }
}

func appendSnapshot(to []byte, captured *table) []byte {
	// Both slices are allocated at their final size: growing them would allocate five times as
	// much.
	keys := make([]string, 0, captured.len)
	size := len("[]")
	for _, p := range captured.parts {
		for key, value := range p.values {
			keys = append(keys, key)
			size += encodedSize(key, value)
		}
	}
	slices.Sort(keys)
	// This avoids slices.Grow, which clears its memory without preemption. A garbage collection
	// that started meanwhile would stall every goroutine.
	to = append(append(make([]byte, 0, len(to)+size), to...), '[')
	for i, key := range keys {
		if i > 0 {
			to = append(to, ',')
		}
		value, _ := captured.get(key)
		to = append(append(to, '['), key...)
		to = append(append(to, ','), value.raw...)
		to = append(to, ']')
	}
	return append(to, ']')
}

// encodedSize returns the size of a key and its value in a snapshot.
func encodedSize(key string, v Value) int { return len("[,],") + len(key) + len(v.raw) }

// errForm means that a snapshot was not written by Snapshot.
var errForm = errors.New("kv: snapshot: not in the form that Snapshot writes")

// Restore replaces the whole state with one that Snapshot wrote, in this release or an earlier one.
// For any other input it returns an error and leaves the state unchanged. It does not retain the
// bytes.
func (s *Store) Restore(snapshot []byte) error {
	err := s.restore(snapshot, parsePair)
	if err != nil && s.restore(snapshot, parsePairFormat2) == nil {
		return nil
	}
	return err
}

// parsePair reads a key and its value as Snapshot writes them.
func parsePair(keyText, valueText []byte) (key, value Value, err error) {
	key, keyErr := ParseValue(keyText)
	value, valueErr := ParseValue(valueText)
	if err := errors.Join(keyErr, valueErr); err != nil {
		return key, value, err
	}
	if key.canon != string(keyText) || value.raw != string(valueText) {
		return key, value, errSpelling
	}
	return key, value, nil
}

var errSpelling = errors.New("not spelled as Snapshot writes it")

func (s *Store) restore(snapshot []byte, parse func(key, value []byte) (Value, Value, error)) error {
	text := json.NewDecoder(bytes.NewReader(snapshot))
	if begin, err := text.Token(); err != nil || begin != json.Delim('[') {
		return errForm
	}
	restored, last, size := New(), "", len("[]")
	for pair := [2]json.RawMessage{}; text.More(); {
		if err := text.Decode(&pair); err != nil {
			return fmt.Errorf("kv: snapshot: %w", err)
		}
		key, value, err := parse(pair[0], pair[1])
		if err != nil {
			return fmt.Errorf("kv: snapshot: entry %d: %w", restored.Len(), err)
		}
		before := restored.Len()
		restored.set(key.canon, value)
		if string(pair[0]) <= last || restored.Len() == before { // out of order, or a key twice
			return errForm
		}
		last, size = string(pair[0]), size+len("[,],")+len(pair[0])+len(pair[1])
	}
	if restored.Len() > 0 {
		size -= len(",")
	}
	if _, err := text.Token(); err != nil || size != len(snapshot) { // no extra bytes anywhere
		return errForm
	}
	s.values, s.size = restored.values, restored.size
	return nil
}
