package txn_test

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/workload"
	"maelraft/internal/bench/workload/benchtest"
)

// state holds the value of each key: a list, or a register as a list of one element.
type state map[int][]int

// apply runs a micro-operation and returns it with its result.
func (s state) apply(m isolation.MicroOp, registers bool) isolation.MicroOp {
	value, _ := m.Value.(int)
	switch list := s[m.Key]; {
	case m.F == isolation.Append:
		s[m.Key] = append(slices.Clip(list), value)
	case m.F == isolation.Write:
		s[m.Key] = []int{value}
	case len(list) == 0:
	case registers:
		m.Value = list[0]
	default:
		m.Value = list
	}
	return m
}

func writes(m isolation.MicroOp) bool { return m.F != isolation.Read }

func parse(body []byte) ([]isolation.MicroOp, error) {
	var request struct{ Txn []isolation.MicroOp }
	err := json.Unmarshal(body, &request)
	return request.Txn, err
}

// storeNode is a correct node. It keeps the whole state under one key of lin-kv and replaces it
// with cas.
type storeNode struct {
	*benchtest.Peer
	registers bool
}

func (k storeNode) Receive(string, any) {}

func (k storeNode) Answer(_ string, body []byte) (workload.Fields, error) {
	for {
		ops, err := parse(body)
		if err != nil {
			return nil, err
		}
		var stored struct{ Value json.RawMessage }
		err = k.Ask("lin-kv", workload.Fields{"type": "read", "key": "state"}, &stored)
		if isCode(err, 20) {
			stored.Value, err = json.RawMessage("{}"), nil
		}
		s := state{}
		if err := errors.Join(err, json.Unmarshal(stored.Value, &s)); err != nil {
			return nil, err
		}
		for i, m := range ops {
			ops[i] = s.apply(m, k.registers)
		}
		if !slices.ContainsFunc(ops, writes) {
			return workload.Fields{"txn": ops}, nil
		}
		err = k.Ask("lin-kv", workload.Fields{
			"type": "cas", "key": "state", "from": stored.Value, "to": s, "create_if_not_exists": true,
		}, &stored)
		if !isCode(err, 22) {
			return workload.Fields{"txn": ops}, err
		}
	}
}

func isCode(err error, code int) bool {
	var refusal *workload.Refusal
	return errors.As(err, &refusal) && refusal.Code == code
}

// gossiper is a node that provides read committed for registers. It replies from its local state
// and periodically sends that state to its peers. The last write wins.
type gossiper struct {
	*benchtest.Peer
	mu    sync.Mutex
	clock int
	known map[int]entry
}

type entry struct {
	value, time int
	node        string
}

func newGossiper(p *benchtest.Peer) benchtest.Process {
	g := &gossiper{Peer: p, known: map[int]entry{}}
	p.Every(100*time.Millisecond, func() {
		g.mu.Lock()
		known := maps.Clone(g.known)
		g.mu.Unlock()
		for _, other := range p.Others {
			p.Send(other, known)
		}
	})
	return g
}

func (g *gossiper) Answer(_ string, body []byte) (workload.Fields, error) {
	ops, err := parse(body)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.clock++
	for i, m := range ops {
		e, known := g.known[m.Key]
		if value, write := m.Value.(int); write {
			g.known[m.Key] = entry{value, g.clock, g.Name}
		} else if known {
			ops[i].Value = e.value
		}
	}
	return workload.Fields{"txn": ops}, err
}

func (g *gossiper) Receive(_ string, message any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for key, e := range message.(map[int]entry) {
		g.clock = max(g.clock, e.time)
		mine := g.known[key]
		if e.time > mine.time || e.time == mine.time && e.node > mine.node {
			g.known[key] = e
		}
	}
}

// defects are typical bugs of a node.
type defects struct {
	alone              bool // nodes do not replicate
	interleaves        bool // other transactions run between two micro-operations
	appliesOneByOne    bool // writes are buffered, then applied one by one
	keepsAbortedWrites bool // an aborted transaction keeps its writes
	rewritesLists      bool // a whole list is read, extended and written back
	lags               bool // n1 serves reads from a copy that is refreshed periodically
	snapshots          bool // only the written keys are checked for conflicts
}

// store holds the state of all nodes in one place, so it is correct unless it has defects.
type store struct {
	defects
	registers bool
	mu        sync.Mutex
	state     state
	copied    state
	count     int
}

func newCluster(d defects, registers bool) *benchtest.Cluster {
	members, s := map[string]benchtest.Node{}, (*store)(nil)
	for _, name := range []string{"n0", "n1"} {
		if s == nil || d.alone {
			s = &store{defects: d, registers: registers, state: state{}}
		}
		mine := s
		members[name] = func(_ string, body []byte) (workload.Fields, error) {
			ops, err := parse(body)
			if err != nil {
				return nil, err
			}
			return mine.answer(name, ops)
		}
	}
	return &benchtest.Cluster{Members: members}
}

func (s *store) answer(node string, ops []isolation.MicroOp) (workload.Fields, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.count++; s.count%20 == 0 {
		s.copied = maps.Clone(s.state)
	}
	refused := s.count%10 == 0 && slices.ContainsFunc(ops, writes)
	old, now := maps.Clone(s.state), s.state
	switch {
	case s.lags && node == "n1" && !slices.ContainsFunc(ops, writes):
		now = s.copied
	case s.snapshots || s.appliesOneByOne, refused && !s.keepsAbortedWrites:
		now = maps.Clone(s.state)
	}
	for i, m := range ops {
		if s.interleaves {
			s.pause()
		}
		if s.rewritesLists && writes(m) {
			list := slices.Clone(now[m.Key])
			s.pause()
			now[m.Key] = list
		}
		ops[i] = now.apply(m, s.registers)
	}
	if s.snapshots {
		s.pause()
	}
	if refused || s.snapshots && s.changed(ops, old) {
		return nil, &workload.Refusal{Code: 30, Text: "conflict"}
	}
	if s.snapshots || s.appliesOneByOne {
		s.install(ops)
	}
	return workload.Fields{"txn": ops}, nil
}

// changed reports whether a key that ops write has changed since the snapshot old.
func (s *store) changed(ops []isolation.MicroOp, old state) bool {
	return slices.ContainsFunc(ops, func(m isolation.MicroOp) bool {
		return writes(m) && !slices.Equal(s.state[m.Key], old[m.Key])
	})
}

func (s *store) install(ops []isolation.MicroOp) {
	for _, m := range ops {
		if writes(m) {
			if s.appliesOneByOne {
				s.pause()
			}
			s.state.apply(m, s.registers)
		}
	}
}

// pause lets other transactions run. The caller holds the lock.
func (s *store) pause() {
	s.mu.Unlock()
	time.Sleep(time.Millisecond)
	s.mu.Lock()
}
