package kv

import (
	"iter"
	"strconv"
	"strings"
)

// Store holds all keys with their values. Apply never returns an error: a command that cannot be
// executed changes nothing, and its Result says why. A Store is not safe for concurrent use.
type Store struct {
	values *table // by the key's canonical form
	size   int64  // the sum of sizeOf over all keys
	limit  int64  // the maximum size
}

// MaxBytes limits the size of a store, and so of its snapshots, until a SetLimit command sets
// another limit. The limit applies when a value is written, because it would be too late to refuse
// a snapshot when it must be stored or sent. Each value is charged for its longest permitted
// spelling, so about 512 MiB of canonical values fit.
const MaxBytes = 640 << 20

// MaxLimit is the highest limit that SetLimit accepts.
const MaxLimit int64 = 32 << 30

// perKey is the overhead charged for each key. It decides which writes are refused, so it is part
// of the replicated behavior and must not change.
const perKey = 128

// New returns an empty store.
func New() *Store { return &Store{values: newTable(), limit: MaxBytes} }

// sizeOf returns the size charged for a key and its value, or 0 for the zero Value. It is at least
// their size in a snapshot. It does not depend on the spelling, so equal stores have equal free
// space.
func sizeOf(key string, v Value) int64 {
	if v.IsZero() {
		return 0
	}
	return int64(perKey + len(key) + longest(len(v.canon)))
}

// Apply executes a command.
func (s *Store) Apply(c Command) Result { return s.apply(c, s.limit) }

func (s *Store) apply(c Command, limit int64) Result {
	result, change, growth := s.decide(c, limit)
	if change.limit > 0 {
		s.limit = change.limit
	}
	if change.affectsKey() {
		s.values.set(c.Key.canon, change.value) // a zero value deletes the key
		s.size += growth
	}
	return result
}

// Query returns what Apply would return, and changes nothing. For a read, that is the value. For
// any other command, it shows whether the command would succeed now.
func (s *Store) Query(c Command) Result {
	result, _, _ := s.decide(c, s.limit)
	return result
}

// effect is what a command does to the store. At most one field is set, and the zero effect changes
// nothing.
type effect struct {
	value   Value // the key's next value
	deletes bool  // the key is deleted
	limit   int64 // the store's next limit
}

func (e effect) affectsKey() bool { return e.deletes || !e.value.IsZero() }

// decide returns the result of c, its effect, and by how much that makes the store grow.
func (s *Store) decide(c Command, limit int64) (result Result, change effect, growth int64) {
	if !c.complete() {
		return Result{Status: Invalid}, effect{}, 0
	}
	present := s.values.get(c.Key.canon)
	result, change = execute(c, present)
	if change.affectsKey() {
		growth = sizeOf(c.Key.canon, change.value) - sizeOf(c.Key.canon, present)
	}
	if growth > 0 && s.size+growth > limit {
		return Result{Status: Full}, effect{}, 0
	}
	return result, change, growth
}

// execute returns the result and the effect of a complete command. The present value of its key is
// borrowed, and zero if the key does not exist.
func execute(c Command, present Value) (Result, effect) {
	exists := !present.IsZero()
	switch c.Op {
	case Read:
		if !exists {
			return Result{Status: KeyMissing}, effect{}
		}
		return Result{Status: OK, Value: own(present)}, effect{}
	case Write:
		return Result{Status: OK}, effect{value: c.Value}
	case CAS:
		if !exists && !c.CreateIfNotExists {
			return Result{Status: KeyMissing}, effect{}
		}
		if exists && !present.Equal(c.From) {
			return Result{Status: Mismatch}, effect{}
		}
		return Result{Status: OK}, effect{value: c.To}
	case Delete:
		if !exists {
			return Result{Status: KeyMissing}, effect{}
		}
		return Result{Status: OK}, effect{deletes: true}
	case SetLimit:
		limit, _ := parseLimit(c.Value.canon)
		return Result{Status: OK}, effect{limit: limit}
	default:
		return Result{Status: Invalid}, effect{}
	}
}

// parseLimit reads the canonical form of a limit, and reports whether it is valid.
func parseLimit(text string) (limit int64, ok bool) {
	limit, _ = strconv.ParseInt(text, 10, 64)
	return limit, limit > 0 && limit <= MaxLimit && strconv.FormatInt(limit, 10) == text
}

// Len returns the number of keys.
func (s *Store) Len() int { return s.values.len }

// Limit returns the size beyond which the store refuses to grow.
func (s *Store) Limit() int64 { return s.limit }

// Charged returns the size that counts toward the limit. It is above a limit that was lowered
// too far.
func (s *Store) Charged() int64 { return s.size }

// All yields the canonical form of each key, in ascending order, with its value. The store must not
// change meanwhile.
func (s *Store) All() iter.Seq2[string, Value] {
	return func(yield func(string, Value) bool) {
		s.values.all(func(key string, v Value) bool { return yield(strings.Clone(key), own(v)) })
	}
}

// Hash is equal for stores with equal keys and values, however these are spelled. It takes time
// linear in Len, and depends neither on insertion order nor on the process. Like Digest, it does
// not resist deliberate collisions.
func (s *Store) Hash() uint64 {
	var h uint64
	for key, value := range s.values.all {
		h ^= fnv1a(key, value.canon) // no key occurs twice, so nothing cancels out
	}
	return h
}
