package maelstrom

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"maelraft/raft"
)

// Each of these checks lets the nodes settle on a guess about speed, and then makes it wrong.

const (
	// slowDelay is the latency of a slow follower's links, and of a network before it recovers.
	slowDelay = 600 * time.Millisecond
	// failoverHops allows for one election, which takes four hops, but not for a second.
	failoverHops = 8
	// writeHops allows for the way to the leader, to a quorum and back, but not for a heartbeat.
	writeHops = 5
	// trials is how often a check is made whose outcome depends on random timeouts.
	trials = 6
)

// tryFor fails the seed if a condition holds in none of several trials, each in a settled cluster.
// A trial gets the leader, and one of the other voters.
func (s *swarm) tryFor(r *swarmRand, condition string, holds func(leader, follower string) bool) {
	for range trials {
		config, leader := s.settle(), s.leader().Name
		if s.hasFailed() || holds(leader, oneOf(r, s.votersExcept(config, leader)...)) {
			return
		}
	}
	s.failProgress("not true in %d trials: %s", trials, condition)
}

func (s *swarm) votersExcept(config raft.Configuration, node string) []string {
	return slices.DeleteFunc(slices.Clone(s.names), func(n string) bool {
		return n == node || !config.Votes(raft.NodeID(n))
	})
}

// checkGuesses makes one of the checks that fit the cluster.
func (s *swarm) checkGuesses(r *swarmRand) {
	config := s.settle()
	if s.hasFailed() || len(config.Voters) < 3 || slices.ContainsFunc(config.Voters, config.Witness) {
		return
	}
	isFast := s.latency()+s.SyncTime < slowDelay/10
	switch {
	case !isFast:
		s.checkLeaderFindsDetour(r)
	case r.oneIn(2):
		oneOf(r, s.checkReadsAfterSlowness, s.checkRemovalInSlowness)(r)
	case len(config.Voters) == 3:
		s.checkSlowFailover(r)
	default:
		s.checkLoneProposer(r)
	}
}

// checkLeaderFindsDetour leaves the leader one link. On a fast network an election may be quicker
// than the search for a relay.
func (s *swarm) checkLeaderFindsDetour(r *swarmRand) {
	s.tryFor(r, "a leader with a relay to its quorum stays", func(leader, relay string) bool {
		before := s.process(leader).status()
		defer s.cut(spare(relay, func(_, _ string) bool { return true }))()
		time.Sleep(partitionHops * s.hop())
		after := s.process(leader).status()
		return after.Role == raft.Leader && after.Term == before.Term
	})
}

// checkLoneProposer writes at a follower that gets no acknowledgements from the others.
func (s *swarm) checkLoneProposer(r *swarmRand) {
	s.setLatency(0)       // so that a wait for the next heartbeat shows
	time.Sleep(slowDelay) // that lets new messages overtake those in flight
	// Where messages overtake each other, as they do beside a detour, that wait is intended.
	s.eventually("the leader has noticed that messages arrive in order", func() bool {
		return !s.leader().status().Reorders
	})
	s.tryFor(r, "a node linked only to the leader writes at once", func(leader, node string) bool {
		defer s.cut(spare(leader, isolate(node)))()
		time.Sleep(r.upTo(s.hop()))
		limit := s.now() + writeHops*(s.SyncTime+swarmPipeDelay)
		return s.serves(node, "write") && s.now() <= limit
	})
}

// checkSlowFailover isolates the leader, so that the quorum suddenly needs a slow follower.
func (s *swarm) checkSlowFailover(r *swarmRand) {
	s.tryFor(r, "a failover with a slow follower takes one election", func(leader, slow string) bool {
		defer s.delay(slow, slowDelay)()
		time.Sleep(5*slowDelay + r.upTo(5*slowDelay))
		defer s.cut(isolate(leader))()
		time.Sleep(failoverHops * slowDelay)
		return s.leader().Name != leader && s.leader().status().Role == raft.Leader
	})
}

// checkReadsAfterSlowness isolates a follower while the estimates are too long for a retry.
func (s *swarm) checkReadsAfterSlowness(r *swarmRand) {
	config, speedUp := s.settleOnSlowNetwork()
	gone := oneOf(r, s.votersExcept(config, s.leader().Name)...)
	speedUp()
	defer s.cut(isolate(gone))()
	time.Sleep(slowDelay) // no message overtakes those that are still in flight
	var reads sync.WaitGroup
	for _, node := range s.votersExcept(config, gone) {
		reads.Go(func() {
			if !s.serves(node, "read") {
				s.failProgress("%s does not serve a read after the network has recovered", node)
			}
		})
	}
	reads.Wait()
}

// checkRemovalInSlowness makes a proxy whose last round trip may exceed the clients' timeout.
func (s *swarm) checkRemovalInSlowness(r *swarmRand) {
	config, speedUp := s.settleOnSlowNetwork()
	node := oneOf(r, s.votersExcept(config, s.leader().Name)...)
	s.eventually(node+" knows that it is removed", func() bool {
		fields := fmt.Sprintf(`"type":"remove","node":%q`, node)
		s.call(s.leader().Name, "operator", s.sequence.Add(1), fields, 0)
		return isProxy(s.process(node).status().Configuration, node)
	})
	time.Sleep(s.recoveryLimit()) // the leader stops sending to it
	speedUp()
	s.checkServes("after its removal", s.settle(), []string{node}, s.recoveryLimit())
}

func (s *swarm) settleOnSlowNetwork() (config raft.Configuration, speedUp func()) {
	before := s.latency()
	s.setLatency(slowDelay)
	time.Sleep(s.recoveryLimit())
	return s.settle(), func() { s.setLatency(before) }
}
