package maelstrom

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/raft"
)

// Progress is checked only while the network does not change, and loses messages only on cut links.
// The limits are in hops (swarm.hop). They allow for a split vote, but not for a series of them.
const (
	startHops     = 30 // for a new cluster
	partitionHops = 40 // for a cluster that had settled before links were cut
	recoveryHops  = 60 // after random faults or a jump of the latency, on top of recoveryTime

	// recoveryTime allows for timeouts that the faults have driven to their upper bounds.
	recoveryTime = 15 * time.Second
	// settledHops bounds the election timeout of a cluster whose estimates have converged.
	settledHops = 8
	// servedInARow is how many requests of a type a node must serve, so that one lucky request
	// does not pass the check.
	servedInARow = 3
)

// hop returns the time for a message and a sync. On a fast network the timers set the pace instead.
func (s *swarm) hop() time.Duration {
	return max(s.latency()+s.SyncTime, raft.DefaultMinElectionTimeout/2)
}

func (s *swarm) recoveryLimit() time.Duration { return recoveryTime + recoveryHops*s.hop() }

// hasTightTimeouts reports whether a request may get only a part of Maelstrom's ten latencies. That
// is enough for one relay each way, but not always for two, or for a proxy.
func (s *swarm) hasTightTimeouts() bool {
	return s.ClientTimeout == 0 && 16*s.hop() > overlay.MinClientTimeout
}

// checkStart checks a new cluster, whose nodes have measured nothing. It leaves some seeds to hold
// their first election under the random faults.
func (s *swarm) checkStart(r *swarmRand) {
	if r.oneIn(4) {
		return
	}
	config := raft.Configuration{Voters: nodeIDs(s.names[:s.Voters])}
	p := s.drawPartition(r, config, s.names[0])
	defer s.cut(p.isCut)()
	var watchers sync.WaitGroup
	defer watchers.Wait()
	for _, node := range p.nodes {
		if s.Voters > 1 && config.Votes(raft.NodeID(node)) {
			watchers.Go(func() { s.checkFirstEstimate(node) })
		}
	}
	if p.name == noCut {
		s.checkFirstWrite(oneOf(r, s.names[:s.Voters]...))
	}
	s.checkServes("from the start with "+p.name, config, p.nodes, startHops*p.hop)
	s.checkMeasured(config, p.nodes)
}

// checkFirstWrite checks that a request which arrives before any peer's message waits for the first
// election. That need not hold if the write times out before the node knows the latency, or if its
// corrected timeout leaves no time for a retry, which takes four hops.
func (s *swarm) checkFirstWrite(node string) {
	isFast := s.Latency <= 25*time.Millisecond
	if !isFast && s.Latency != 200*time.Millisecond || s.SyncTime > 0 {
		return
	}
	if !s.serves(node, "write") {
		s.failProgress("%s does not serve its first request", node)
	}
}

// checkMeasured checks that the voters which serve have measured the network, through a relay too.
func (s *swarm) checkMeasured(config raft.Configuration, nodes []string) {
	for _, node := range nodes {
		status := s.process(node).status()
		if len(config.Voters) > 1 && config.Votes(status.ID) && status.MeasuredAt == 0 {
			s.failProgress("%s has measured no round trip", node)
		}
	}
}

// checkFirstEstimate checks that a voter's estimate starts from its first round trip.
func (s *swarm) checkFirstEstimate(node string) {
	p := s.process(node)
	s.eventually(node+" has measured a round trip", func() bool { return p.status().MeasuredAt > 0 })
	if trip := p.status().RoundTrip.Mean; !s.hasFailed() && trip < s.Latency {
		s.failProgress("%s estimates a round trip at %v, which is less than one hop", node, trip)
	}
}

// checkRecovery checks that the nodes serve after the random faults, and have the same state. It
// reads every key, so that a lost write shows in the history.
func (s *swarm) checkRecovery(*swarmRand) {
	s.checkServes("after the faults", s.settle(), s.names, s.recoveryLimit())
	s.eventually("the members' states are equal", func() bool {
		c, err := s.leader().node.Load().Compare(context.Background())
		return err == nil && (c.Verdict == backend.Same || len(c.Members) == 1)
	})
	var reads sync.WaitGroup
	for _, key := range slices.Sorted(maps.Keys(s.history)) {
		reads.Go(func() {
			s.eventually("the final read of "+key+" is served", func() bool {
				return isServed(s.execute("final", swarmOp{typ: "read", key: key}, s.leader().Name))
			})
		})
	}
	reads.Wait()
	if s.mayChange.Load() {
		// The leader may still hold that change, and the partitions are drawn for one membership.
		time.Sleep(catchUp)
	}
}

func (s *swarm) checkPartition(r *swarmRand) {
	config := s.settle()
	if s.hasFailed() {
		return
	}
	p := s.drawPartition(r, config, s.leader().Name)
	defer s.cut(p.isCut)()
	s.checkServes("with "+p.name, config, p.nodes, partitionHops*p.hop)
}

func (s *swarm) checkLatencyJump(*swarmRand) {
	config := s.settle()
	s.setLatency(s.FinalLatency)
	s.checkServes("after a jump of the latency", config, s.names, s.recoveryLimit())
}

// lastingPartition is a partition in which progress is checked.
type lastingPartition struct {
	name  string
	isCut grudge
	nodes []string      // those that must serve
	hop   time.Duration // between a leader and its quorum
}

const noCut = "no link cut"

// drawPartition returns a partition in which one member, the hub, is linked to a quorum and to the
// nodes that must serve. So each reaches any other by at most one relay.
func (s *swarm) drawPartition(
	r *swarmRand, config raft.Configuration, leader string,
) lastingPartition {
	others := slices.DeleteFunc(slices.Clone(s.names), func(n string) bool { return n == leader })
	followers := slices.DeleteFunc(slices.Clone(others), func(n string) bool {
		return isProxy(config, n)
	})
	isFollower := func(id raft.NodeID) bool { return slices.Contains(followers, id.Name()) }
	node, hub := oneOf(r, others...), oneOf(r, append(followers, leader)...)
	direct := func(name string, isCut grudge, nodes []string) lastingPartition {
		return lastingPartition{name, isCut, nodes, s.hop()}
	}
	aroundHub := func(name string, isCut grudge) lastingPartition {
		p := direct(name, spare(hub, isCut), s.names)
		if hub != leader { // the leader may stay, with its quorum behind the hub
			p.hop *= 2
			if s.hasTightTimeouts() {
				p.nodes = []string{hub}
			}
		}
		return p
	}
	switch kind := r.below(6); {
	case kind == 0:
		return direct("a node linked only to the leader", spare(leader, isolate(node)), s.names)
	case kind == 1 && len(followers) > 1:
		return direct("one link of the leader cut", separate(leader, node), s.names)
	case kind == 2:
		return aroundHub("a star", func(_, _ string) bool { return true })
	case kind == 3:
		return aroundHub("random links cut", func(_, _ string) bool { return !r.oneIn(3) })
	case kind == 4 && config.Quorum(isFollower):
		return direct("the leader isolated", isolate(leader), others)
	}
	return direct(noCut, func(_, _ string) bool { return false }, s.names)
}

func isProxy(config raft.Configuration, name string) bool {
	return !config.Member(raft.NodeID(name)) || config.Witness(raft.NodeID(name))
}

// settle waits until the members follow one leader, have its log, and have timeouts that fit the
// latency. It returns their configuration.
func (s *swarm) settle() (config raft.Configuration) {
	s.eventually("the members have one leader, its log, and fitting timeouts", func() bool {
		leader := s.leader().status()
		config = leader.Configuration
		members := config.Members()
		return leader.Role == raft.Leader && !slices.ContainsFunc(members, func(id raft.NodeID) bool {
			member := s.process(id.Name()).status()
			if member.Leader != leader.ID || member.Commit < leader.Last {
				return true
			}
			return len(config.Voters) > 1 && member.ElectionTimeout > settledHops*s.hop()
		})
	})
	return config
}

func (s *swarm) eventually(condition string, holds func() bool) {
	limit := 4 * s.recoveryLimit() // an estimate falls more slowly than it rises
	for start := s.now(); !s.hasFailed() && !holds(); time.Sleep(s.hop()) {
		if s.now()-start > limit {
			s.failProgress("not true within %v: %s", limit, condition)
		}
	}
}

// checkServes checks that each of the nodes begins to serve reads and writes within limit.
func (s *swarm) checkServes(
	when string, config raft.Configuration, nodes []string, limit time.Duration,
) {
	s.record("CHECK that %v serve %s within %v", nodes, when, limit)
	var probes sync.WaitGroup
	for _, node := range nodes {
		limit := limit
		if isProxy(config, node) {
			if s.hasTightTimeouts() {
				continue
			}
			// A proxy may spend one request on each node that it cannot reach.
			limit += time.Duration(s.Nodes) * max(s.ClientTimeout, overlay.MinClientTimeout)
		}
		for _, typ := range []string{"read", "write"} {
			probes.Go(func() {
				if s.timeToServe(node, typ, limit) > limit {
					s.failProgress("%s does not serve %ss %s within %v", node, typ, when, limit)
				}
			})
		}
	}
	probes.Wait()
}

// timeToServe returns the time until the reply to the first of servedInARow served requests. It
// gives up when that must exceed limit.
func (s *swarm) timeToServe(node, typ string, limit time.Duration) (took time.Duration) {
	start := s.now()
	for served := 0; served < servedInARow && took <= limit; time.Sleep(s.hop()) {
		if served++; !s.serves(node, typ) {
			served = 0
		}
		if served <= 1 {
			took = s.now() - start
		}
	}
	return took
}

// serves sends one request for a new key.
func (s *swarm) serves(node, typ string) bool {
	return isServed(s.execute("probe", swarmOp{typ: typ, key: s.newKey(), to: "once"}, node))
}

func (s *swarm) failProgress(format string, args ...any) {
	for _, name := range s.names {
		n := s.process(name).status()
		s.record("STATUS %s %v term=%d leader=%s last=%d commit=%d timeout=%v trip=%v members=%v", name,
			n.Role, n.Term, n.Leader, n.Last, n.Commit, n.ElectionTimeout, n.RoundTrip, n.Configuration)
	}
	s.fail("no progress: %s", fmt.Sprintf(format, args...))
}
