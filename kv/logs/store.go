package logs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"maelraft/kv"
	"maelraft/kv/internal/state"
)

// Store is the state. It is not safe for concurrent use.
type Store struct {
	logs      map[string][]kv.Value
	committed map[string]int64
	size      int
	limit     int // of size
}

// New returns an empty store.
func New() *Store { return newStore(MaxBytes) }

func newStore(limit int) *Store {
	return &Store{logs: map[string][]kv.Value{}, committed: map[string]int64{}, limit: limit}
}

// Charged returns the size that counts toward the limit.
func (s *Store) Charged() int64 { return int64(s.size) }

// Limit returns the size beyond which the store refuses to grow.
func (s *Store) Limit() int64 { return int64(s.limit) }

// Apply executes a command.
func (s *Store) Apply(c Command) Result {
	switch c.Op {
	case Send:
		return s.send(c.Key, c.Message)
	case Commit:
		return s.commit(c.Offsets)
	}
	return s.Query(c)
}

// Query answers Poll and ListCommitted. Any other command is kv.Invalid.
func (s *Store) Query(c Command) Result {
	switch c.Op {
	case Poll:
		return s.poll(c.Offsets)
	case ListCommitted:
		return s.listCommitted(c.Keys)
	}
	return Result{Status: kv.Invalid}
}

func (s *Store) send(key string, message kv.Value) Result {
	if message.IsZero() || !utf8.ValidString(key) {
		return Result{Status: kv.Invalid}
	}
	log, exists := s.logs[key]
	growth := state.Size(message)
	if !exists {
		growth += keySize(key)
	}
	if !s.reserve(growth) {
		return Result{Status: kv.Full}
	}
	s.logs[key] = append(log, message)
	return Result{Status: kv.OK, Offset: int64(len(log))}
}

func (s *Store) commit(offsets map[string]int64) Result {
	if !areValid(offsets) {
		return Result{Status: kv.Invalid}
	}
	growth := 0
	for key := range offsets {
		if _, exists := s.committed[key]; !exists {
			growth += keySize(key)
		}
	}
	if !s.reserve(growth) {
		return Result{Status: kv.Full}
	}
	for key, offset := range offsets {
		s.committed[key] = max(s.committed[key], offset)
	}
	return Result{Status: kv.OK}
}

func (s *Store) poll(offsets map[string]int64) Result {
	if !areValid(offsets) {
		return Result{Status: kv.Invalid}
	}
	polled, size := map[string][]Message{}, 0
	// The keys are sorted so that the limit cuts off the same messages on every replica.
	for _, key := range slices.Sorted(maps.Keys(offsets)) {
		log := s.logs[key]
		for offset := offsets[key]; offset < int64(len(log)); offset++ {
			if size >= MaxPollBytes || len(polled[key]) == MaxPollMessages {
				break
			}
			polled[key] = append(polled[key], Message{offset, log[offset]})
			size += state.Size(log[offset])
		}
	}
	return Result{Status: kv.OK, Messages: polled}
}

func (s *Store) listCommitted(keys []string) Result {
	offsets := map[string]int64{}
	for _, key := range keys {
		if offset, exists := s.committed[key]; exists {
			offsets[key] = offset
		}
	}
	return Result{Status: kv.OK, Offsets: offsets}
}

// reserve adds bytes to the size of the store, or reports that they do not fit.
func (s *Store) reserve(bytes int) bool {
	if s.size+bytes > s.limit {
		return false
	}
	s.size += bytes
	return true
}

func keySize(key string) int { return len(key) + state.Overhead }

func areValid(offsets map[string]int64) bool {
	for key, offset := range offsets {
		if offset < 0 || !utf8.ValidString(key) {
			return false
		}
	}
	return true
}

// contents is the form of a snapshot.
type contents struct {
	Logs      map[string][]kv.Value `json:"logs"`
	Committed map[string]int64      `json:"committed"`
}

// Snapshot returns the logs and the committed offsets as JSON, sorted by key.
func (s *Store) Snapshot() []byte { return state.Marshal(contents{s.logs, s.committed}) }

// Restore replaces the state by one that Snapshot returned. On an error nothing changes.
func (s *Store) Restore(snapshot []byte) error {
	var saved contents
	if err := json.Unmarshal(snapshot, &saved); err != nil {
		return fmt.Errorf("logs: snapshot: %w", err)
	}
	// Anything that send or commit rejects fails the comparison below.
	restored := newStore(s.limit)
	for key, log := range saved.Logs {
		for _, message := range log {
			restored.send(key, message)
		}
	}
	restored.commit(saved.Committed)
	if !bytes.Equal(restored.Snapshot(), snapshot) {
		return fmt.Errorf("logs: snapshot: %w", state.ErrForm)
	}
	*s = *restored
	return nil
}
