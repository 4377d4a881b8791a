package kv

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Store is the state: all keys with their values. It never fails: what cannot be executed gets a
// Result that says so, and changes nothing. It is not safe for concurrent use; whoever replicates
// it calls it from one place.
type Store struct {
	values *table // by the key's canonical form
	size   int    // the sum of what sizeOf says
	limit  int    // of size
}

// MaxBytes is more than a snapshot can have in bytes: whoever keeps and sends it must not find it
// too long when it is too late. As a value counts for the longest spelling of it that is kept, half
// a gigabyte fits of those that are written as short as can be.
const MaxBytes = 640 << 20

// perKey is what a key counts for besides its text and its value's. In memory even the shortest
// takes about twice as much: a place in the map, of which there are two while a snapshot is
// written, and one in the list that sorts them.
const perKey = 128

// New returns an empty store.
func New() *Store { return &Store{values: newTable(), limit: MaxBytes} }

// sizeOf returns no less than what a key and its value take in a snapshot, and a good part of what
// they take in memory. It is the same for all spellings: stores that hold the same have the same
// room.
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

// growth is by how much the store grows when a key gets a value.
func (s *Store) growth(key string, v Value) int {
	n := sizeOf(key, v)
	if present, exists := s.values.get(key); exists {
		n -= sizeOf(key, present)
	}
	return n
}

// Query answers as Apply would, and changes nothing. For a read that is all there is to it. A cas
// learns whether it would match at this moment; a complete write always would be OK.
func (s *Store) Query(c Command) Result {
	result, _ := s.decide(c)
	return result
}

// decide returns the answer to c and the new value of its key, which is zero if it gets none.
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

// execute is decide for a store that has room for everything.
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

// Len is the number of keys.
func (s *Store) Len() int { return s.values.len }

// Hash is equal for stores that hold equal values under equal keys, however these were written. It
// takes time linear in Len and depends neither on order nor on the process. Like Digest, it
// recognises mistakes and not malice.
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

// Capture notes the state as it is now, and returns a function that appends the snapshot of it. To
// note it takes the same short time however many keys there are; to write it may be left to another
// goroutine, while the store goes on.
func (s *Store) Capture() func(to []byte) []byte {
	captured := s.values.capture()
	return func(to []byte) []byte { return appendSnapshot(to, captured) }
}

func appendSnapshot(to []byte, captured *table) []byte {
	// To let this or the text grow would take five times as much.
	keys := make([]string, 0, captured.len)
	size := len("[]")
	for _, p := range captured.parts {
		for key, value := range p.values {
			keys = append(keys, key)
			size += written(key, value)
		}
	}
	slices.Sort(keys)
	// What slices.Grow gets is cleared in one piece, and a garbage collection that begins then has
	// everybody wait for it.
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

// written is what a key and its value take in a snapshot.
func written(key string, v Value) int { return len("[,],") + len(key) + len(v.raw) }

// errForm says that a snapshot is none of ours.
var errForm = errors.New("kv: snapshot: not in the form that Snapshot writes")

// Restore replaces the whole state by the one that Snapshot wrote, in this release or an earlier
// one. Anything else is refused, and the state then stays as it was. The text is not kept.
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
	if _, err := text.Token(); err != nil || size != len(snapshot) { // there is nothing else
		return errForm
	}
	s.values, s.size = restored.values, restored.size
	return nil
}
