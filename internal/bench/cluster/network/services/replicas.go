package services

import (
	"encoding/json"
	"math/rand/v2"
)

// replicas implements lww-kv: two replicas, each of which stamps its writes with its own logical
// clock. On each request, one replica may merge its state into the other, and a random one serves
// the request. The higher stamp wins, so an acknowledged write can lose to an earlier write from
// the replica with the faster clock. With quirks the replicas never merge, because Maelstrom
// discards the result of each merge.
type replicas struct {
	kv
	quirks bool
	clocks [2]int
	keys   map[string]copies
	differ map[string]bool // the keys that may have two values
}

// copies is what the replicas hold of a key.
type copies struct {
	of     [2]stamped
	writes int
}

// stamped is a value with its timestamp. nth is 0 if there is no value.
type stamped struct {
	stamp int
	nth   int // position among the writes to its key, from 1
	value json.RawMessage
}

// size returns an upper bound on the memory of both copies, since a merge can copy the larger
// value.
func (c copies) size(key string) int {
	if c.writes == 0 {
		return 0
	}
	return len(key) + 2*max(len(c.of[0].value), len(c.of[1].value)) + entryBytes
}

func newReplicas(o Options) *replicas {
	return &replicas{
		max: o.MaxBytes, formatFrom: displayed,
		quirks: o.Quirks, keys: map[string]copies{}, differ: map[string]bool{},
	}
}

func (s *replicas) answer(_ string, r request, draws *rand.Rand) answer {
	if !s.quirks {
		s.merge(draws.IntN(2), draws.IntN(2))
	}
	replica, key := draws.IntN(2), canonical(r.value("key"))
	old := s.keys[key].of[replica]
	a, value := s.apply(r, old.value)
	if value == nil {
		a.age = s.keys[key].writes - old.nth
	} else if !s.store(replica, key, value) {
		return s.full()
	}
	return a
}

// merge merges the state of source into dest. On equal stamps, source wins.
func (s *replicas) merge(source, dest int) {
	s.clocks[dest] = max(s.clocks[source], s.clocks[dest])
	for key := range s.differ {
		c := s.keys[key]
		from, to := c.of[source], c.of[dest]
		sourceWins := from.nth > 0 && from.stamp >= to.stamp
		if to.nth == 0 || sourceWins {
			c.of[dest] = from
			s.keys[key] = c
		}
		if c.of[0].nth == c.of[1].nth {
			delete(s.differ, key)
		}
	}
}

// store writes a value at a replica. It returns false if the store is full.
func (s *replicas) store(replica int, key string, value json.RawMessage) bool {
	c := s.keys[key]
	before := c.size(key)
	c.writes++
	c.of[replica] = stamped{s.clocks[replica], c.writes, value}
	if !s.take(c.size(key) - before) {
		return false
	}
	s.clocks[replica]++
	s.keys[key], s.differ[key] = c, true
	return true
}
