package services

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
)

// states is a store that keeps its most recent states: one for lin-kv, 32 for seq-kv. Each write
// creates a new state. A client may be served from any state that is not older than the last one it
// saw. All clients therefore see the same order of writes, each at its own pace.
type states struct {
	kv
	quirks bool
	keep   int                  // how many states
	last   int                  // the number of the newest
	seen   map[string]int       // by client, the last state that it read or created
	keys   map[string][]version // the versions that the kept states contain, oldest first
	wrote  []string             // the key that created each state, indexed by state modulo keep

	view func(client, key string) View // nil means Random
}

// version is the value of a key from one state until that of the next version.
type version struct {
	state int
	nth   int // position among the writes to its key, from 1
	value json.RawMessage
}

func newStates(keep int, o Options) *states {
	return &states{
		max: o.MaxBytes, creates: true, formatFrom: printed,
		quirks: o.Quirks, keep: keep, wrote: make([]string, keep),
		seen: map[string]int{}, keys: map[string][]version{},
	}
}

func (s *states) answer(client string, r request, draws *rand.Rand) answer {
	key := canonical(r.value("key"))
	drawn, newest := s.draw(client, key, r, draws), s.at(key, s.last)
	old := s.at(key, s.last-(s.last-drawn)%s.keep) // the remainder matters with quirks only
	a, value := s.apply(r, old.value)
	if value == nil || equal(value, old.value) {
		s.seen[client] = drawn
		a.age = newest.nth - old.nth
		return a
	}
	// A change must apply to the newest state, or there would be two orders of writes.
	a, value = s.apply(r, newest.value)
	if value != nil && !s.take(size(key, value)) {
		return s.full()
	}
	s.add(key, value)
	s.seen[client] = s.last
	return a
}

// draw returns the number of a state that the client may see. With quirks, it may return a state
// that is no longer kept, as Maelstrom does. The client then reads a newer state but is recorded at
// the older number, so a later read can go back in time.
func (s *states) draw(client, key string, r request, draws *rand.Rand) int {
	oldest := s.seen[client]
	if !s.quirks {
		oldest = max(oldest, s.last-s.keep+1)
	}
	view := Random
	if s.view != nil && oldest < s.last {
		view = s.view(client, key)
	}
	switch {
	case view == Random:
		return oldest + draws.IntN(s.last-oldest+1)
	case view == Oldest && !s.changesNewest(key, r): // a cas must be able to take a free lock
		return oldest
	}
	return s.last
}

// changesNewest reports whether a request would change the newest state.
func (s *states) changesNewest(key string, r request) bool {
	newest := s.at(key, s.last).value
	_, value := s.apply(r, newest)
	return value != nil && !equal(value, newest)
}

// at returns the version of a key in a state. It is empty if there is none.
func (s *states) at(key string, state int) (v version) {
	for _, next := range s.keys[key] {
		if next.state <= state {
			v = next
		}
	}
	return v
}

// size returns the memory of a version in bytes.
func size(key string, value json.RawMessage) int { return len(key) + len(value) + entryBytes }

// add creates a new state in which key has the given value. A nil value leaves the key unchanged.
func (s *states) add(key string, value json.RawMessage) {
	s.last++
	s.wrote[s.last%s.keep] = key
	if value != nil {
		v := version{state: s.last, nth: s.at(key, s.last).nth + 1, value: value}
		s.keys[key] = append(s.keys[key], v)
	}
	s.forget(s.wrote[(s.last+1)%s.keep])
}

// forget deletes the versions of key that no kept state contains.
func (s *states) forget(key string) {
	for len(s.keys[key]) > 1 && s.keys[key][1].state <= s.last-s.keep+1 {
		s.bytes -= size(key, s.keys[key][0].value)
		s.keys[key] = slices.Delete(s.keys[key], 0, 1)
	}
}
