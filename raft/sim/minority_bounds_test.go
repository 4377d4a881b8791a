package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"maelraft/raft"
	"maelraft/raft/sim"
)

// The bounds of TestFaultyMinority. Times are slack over the twin run, whose minority is dead.
const (
	// A typical request may take one more round trip: which nodes lead and reply differs between
	// the runs, and forwarding a request costs that much.
	medianRoundTrips = 1
	// A follower that is slower by less than this is not worth avoiding. The least fault that is
	// drawn, a sync of 20 ms, is twice as long.
	medianSlack = 10 * time.Millisecond
	// An unlucky request asks a node that has just become slow, waits for at most an election
	// timeout, and repeats its two round trips with another node.
	tailTimeouts, tailRoundTrips = 1, 2
	// With a sound majority, no request has a reason to fail.
	extraFailures = 0
	// A node campaigns after one to two election timeouts, so two failovers differ by up to one.
	// A split vote costs two more, and a round trip each for the pre-vote and the vote.
	failoverTimeouts, failoverRoundTrips = 3, 2

	// A slow leader may stay while it is fast enough to serve: no request fails, and the median
	// takes at most half of the client's timeout. Otherwise it has handoverGrace to notice that
	// from a few slow requests, and to transfer its leadership.
	tolerableMedian = requestTimeout / 2
	handoverGrace   = 5 * time.Second

	// Data crosses a link once, and may do so again after a timeout or a change of leader. The
	// third share is for the small commands that messages repeat by design.
	trafficFactor = 3
	// Service over a thin link resumes once the missed data has crossed it, at worst twice. The
	// slack is for an election, a restart's lease promise of a second, and a client's timeout.
	transferFactor, resumptionSlack = 2, 3 * time.Second
)

// electionTimeout approximates the adaptive timeout of a sound cluster.
func (p plan) electionTimeout() time.Duration {
	return max(raft.DefaultMinElectionTimeout, 2*p.roundTrip())
}

// neededBytes returns what the busiest link has to carry: each command once, in an entry or in a
// snapshot, a message for each request, and the heartbeats at their highest rate.
func neededBytes(written, requests int, span time.Duration) int {
	heartbeats := int(span / (raft.DefaultMinElectionTimeout / 3))
	return written + (requests+heartbeats)*sim.MessageBytes
}

// latencies are the times that requests took.
type latencies []time.Duration

func (l latencies) percentile(n int) time.Duration {
	if len(l) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(l))[(len(l)-1)*n/100]
}

func (l latencies) String() string {
	return fmt.Sprintf("%d, median %v, p99 %v", len(l), inMillis(l.percentile(50)),
		inMillis(l.percentile(99)))
}

func inMillis(d time.Duration) time.Duration { return d.Round(time.Millisecond) }

// figures are the measurements of a trial. A time is zero if it was not measured.
type figures struct {
	reads, writes latencies
	failed        int
	minorityLeads bool // at the start or the end of the last window
	failover      time.Duration
	resumption    time.Duration // of service over a thin link
	busiest       string        // the link that was sent the most
	sent, needed  int           // bytes on that link
	damage        []string      // what was damaged, and how the nodes took it
}

func (f figures) String() string {
	if len(f.damage) > 0 {
		return strings.Join(f.damage, "; ")
	}
	return fmt.Sprintf("reads %v; writes %v; %d failed; minority leads %t; failover %v; "+
		"resumption %v; %s sent %d bytes, %d needed", f.reads, f.writes, f.failed, f.minorityLeads,
		inMillis(f.failover), inMillis(f.resumption), f.busiest, f.sent, f.needed)
}

// finding is a failed check.
type finding struct{ check, detail string }

type findings []finding

// atMost adds a finding if a figure exceeds its bound.
func atMost[N int | time.Duration](f *findings, check string, got, bound N) {
	if got > bound {
		*f = append(*f, finding{check, fmt.Sprintf("%v exceeds %v", got, bound)})
	}
}

// checkTraffic checks the bounds that need no twin.
func (f *findings) checkTraffic(t *trial) {
	atMost(f, "bytes", t.sent, trafficFactor*t.needed)
	if t.scenario == thinMajority {
		missed := time.Duration(t.missedCommands() * t.size)
		transfer := missed * time.Second / time.Duration(t.faults[0].Bandwidth)
		atMost(f, "resumption", t.resumption, transferFactor*transfer+resumptionSlack)
	}
}

// checkService compares the service at the sound nodes with that in the twin run.
func (f *findings) checkService(t, twin *trial) {
	trip, timeout := t.roundTrip(), t.electionTimeout()
	if t.scenario == slowLeader && t.minorityLeads {
		atMost(f, "handover (read median)", t.reads.percentile(50), tolerableMedian)
		atMost(f, "handover (write median)", t.writes.percentile(50), tolerableMedian)
		atMost(f, "handover (failed requests)", t.failed, twin.failed+extraFailures)
		return
	}
	median, tail := medianRoundTrips*trip+medianSlack, tailTimeouts*timeout+tailRoundTrips*trip
	atMost(f, "read median", t.reads.percentile(50), twin.reads.percentile(50)+median)
	atMost(f, "write median", t.writes.percentile(50), twin.writes.percentile(50)+median)
	atMost(f, "read p99", t.reads.percentile(99), twin.reads.percentile(99)+tail)
	atMost(f, "write p99", t.writes.percentile(99), twin.writes.percentile(99)+tail)
	atMost(f, "failed requests", t.failed, twin.failed+extraFailures)
	slack := failoverTimeouts*timeout + failoverRoundTrips*trip
	atMost(f, "failover", t.failover, twin.failover+slack)
}
