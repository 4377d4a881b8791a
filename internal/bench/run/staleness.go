package run

import (
	"sync"
	"time"

	"maelraft/internal/bench/cluster/network/services"
	"maelraft/internal/bench/history"
)

// maxStale limits the old states that a node gets for a key until it next serves a client, so that
// it can wait for a lock or a value.
const maxStale = 8

// staleness selects the states of seq-kv at the end of a challenge: the oldest while a client
// waits for a reply, and otherwise the newest, so that a node that polls catches up.
type staleness struct {
	from time.Duration

	mu      sync.Mutex
	waiting int                       // operations in progress
	stale   map[string]map[string]int // counts toward maxStale, by node and key
}

func newStaleness(from time.Duration) *staleness {
	return &staleness{from: from, stale: map[string]map[string]int{}}
}

// observe follows the operations of the clients.
func (s *staleness) observe(e history.Event) {
	if s.from == 0 || e.Process == history.Nemesis {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if e.Type == history.Invocation {
		s.waiting++
		return
	}
	s.waiting--
	if e.Type == string(history.OK) {
		delete(s.stale, e.Node)
	}
}

// view selects the state for a request to seq-kv.
func (s *staleness) view(now time.Duration, node, key string) services.View {
	if s.from == 0 || now < s.from {
		return services.Random
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting == 0 || s.stale[node][key] == maxStale {
		return services.Newest
	}
	if s.stale[node] == nil {
		s.stale[node] = map[string]int{}
	}
	s.stale[node][key]++
	return services.Oldest
}
