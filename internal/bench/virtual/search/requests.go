package search

import (
	"math/rand/v2"

	"maelraft/internal/bench/virtual"
)

// A script fixes where and when a client looks at a key. This file varies how it looks, and which
// value is 0. If the node and the moment were drawn too, few clusters would reach a script's aim.

// maxZero is the highest number of the value that clients send as 0. Most clusters get that far.
const maxZero = 4

// drawZero returns the number of the value that the clients of a cluster send as 0, which a node
// may mistake for no value. It has a random stream of its own, so it changes no other choice.
func drawZero(seed uint64, number int) int {
	return 1 + rand.New(rand.NewPCG(^seed, uint64(number))).IntN(maxZero)
}

// withZero replaces the cluster's chosen value with 0. All values still differ.
func (s *scheduler) withZero(a virtual.Action) virtual.Action {
	if a.Value == s.zero {
		a.Value = 0
	}
	if a.From == s.zero {
		a.From = 0
	}
	return a
}

// An update is a confirmed write that has replaced the value of key 0.
type update struct{ stale, current int }

// A probe is a request whose answer shows whether a node knows of an update.
type probe int

const (
	probeRead probe = iota
	// probeAccepted is a cas that must not be refused. A refusal reads the store, so it needs the
	// same care as a read.
	probeAccepted
	// probeRefused is a cas that must not succeed.
	probeRefused
)

// ask sends a node a probe.
func (s *script) ask(node string, p probe, u update) {
	a := newRead(node, 0)
	if p != probeRead {
		s.written++
		a.Do, a.From, a.Value = virtual.CAS, u.current, s.written
	}
	if p == probeRefused {
		a.From = u.stale
	}
	s.act(a)
}

// storeValue returns a leader, and a value of key 0 that all nodes have applied.
func (s *script) storeValue() (leader string, value int) {
	leader = s.leader()
	write := s.newWrite(leader, 0)
	s.serve(write)
	s.heartbeat(leader)
	return leader, write.Value
}

// replace has a leader confirm a write of key 0, whose value has been stale so far.
func (s *script) replace(leader string, stale int) update {
	write := s.newWrite(leader, 0)
	s.serve(write)
	return update{stale, write.Value}
}
