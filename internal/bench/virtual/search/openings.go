package search

import (
	"slices"

	"maelraft/internal/bench/virtual"
)

// Random faults seldom expose certain bugs, so some clusters begin with a script:
//
//   - For clients: a leader is deposed just after its followers have confirmed it. It gets a read
//     or a cas, and replies from before the election. That exposes a late reply that confirms a
//     read, a lease during which followers vote, and a cas that is refused without a majority.
//     Often a follower has first got no reply to a write that it has forwarded, and a client has
//     overwritten the value, which exposes a write that is forwarded twice.
//   - For followers: one that has not heard of a confirmed write gets a read, a cas that must
//     succeed, and one that must be refused. An earlier read of its own may still wait, or a leader
//     may just have been elected. That exposes a read that does not wait for its read index, or
//     uses an old one.
//   - For snapshots: a follower misses a burst of writes. That exposes a snapshot that is not
//     stored, or rolls the log back.
//   - The counter: a follower misses cas requests that give another result if they are applied
//     twice. That exposes a snapshot whose data is newer than its index.
//   - For leases, if the clocks drift: the followers of a leader with a slow clock replace it as
//     early as they can. That exposes a lease whose margin is too small.
//
// Some stages of the course end with the clusters of the tables, in which each request and reply
// reaches each role with each kind of term. They have no random moves.

// An opening is what a cluster's number fixes about it. Openings go by number and not by chance, so
// that the short searches of the course have their share of each.
type opening struct {
	nodes  int                // or 0 for the size that the profile draws
	script func(*script) bool // or nil; it reports whether random moves should follow
	// endsAbruptly leaves out the calm phase.
	endsAbruptly bool
	// extraActions is added to clusterLength.
	extraActions int
	// hasOneSlowClock makes all other clocks fast, if the search has drift.
	hasOneSlowClock bool
}

// steeredEvery is the distance between the clusters that begin with the script for snapshots, for
// clients, or for followers. The other openings are half as frequent.
const steeredEvery = 8

// The clusters with the script for clients take these sizes and first requests in turn. The lengths
// have no common factor, so each size meets each request.
var (
	clientSizes = []int{3, 3, 5, 3, 3, 4}
	firstProbes = []probe{probeRead, probeAccepted, probeRead, probeRefused, probeAccepted}
)

// These scripts get three nodes, which need the fewest messages for each entry.
var (
	snapshotOpening = opening{nodes: 3, script: (*script).playSnapshots}
	counterOpening  = opening{nodes: 3, script: (*script).playCounter}
)

const (
	// snapshotTermsLength is the number of clusters in which each receiver of a snapshot meets each
	// sender twice, with the counters that snapshotTableOpening puts between them.
	snapshotTermsLength = 100
	// raceRounds is how often each of the snapshotRaces is played after those.
	raceRounds = 3
)

// Length returns the number of clusters in a search without a finding, except those for retries.
func (c Config) Length() int {
	switch {
	case !c.Tables:
		return c.Clusters
	case c.Snapshots:
		return c.Clusters + len(cells) + snapshotTermsLength + raceRounds*len(snapshotRaces) +
			rollbackRounds*len(snapshotRollbacks)
	}
	return c.Clusters + len(cells)
}

// isForRetries reports whether a cluster is one of those for retries, which follow all others.
func (c Config) isForRetries(number int) bool { return c.Retries && number > c.Length() }

// opening returns the opening of a cluster.
func (c Config) opening(number int) opening {
	switch place, extra := number%steeredEvery, number-c.Clusters-1; {
	case c.isForRetries(number):
		return retryOpening(number - c.Length() - 1)
	case c.Tables && extra >= len(cells):
		return snapshotTableOpening(extra - len(cells)).needingSnapshot()
	case c.Tables && extra >= 0:
		return opening{nodes: 3, script: cells[extra].play, endsAbruptly: true}
	case c.Drift > 0 && !c.NoRequests && place == 3:
		return leaseOpening
	case !c.Snapshots:
		return usualOpening(number, !c.NoRequests)
	case place%4 == 0: // compaction must not break what worked without it
		return usualOpening(number/4, true)
	case place == 7: // a bug that both scripts find gets the simpler story of the other one
		return counterOpening
	}
	return snapshotOpening
}

// snapshotTableOpening spends eight of ten clusters on the table of terms, and ends with the races
// and the rollbacks.
func snapshotTableOpening(number int) opening {
	round, place := number/10, number%10
	switch {
	case number >= snapshotTermsLength+raceRounds*len(snapshotRaces):
		return opening{nodes: 3, script: inTurn(snapshotRollbacks, number)}
	case number >= snapshotTermsLength:
		return opening{nodes: 3, script: inTurn(snapshotRaces, number)}
	case place == 8:
		return opening{nodes: 3, script: (*script).playRestoredCounter}
	case place == 9:
		return opening{nodes: 5, script: (*script).playRelayedCounter}
	}
	play := func(s *script) bool { return s.playSnapshotTerms(8*round + place) }
	return opening{nodes: 3, script: play}
}

// needingSnapshot returns an opening that has reached its situation only if the laggard has got a
// snapshot.
func (o opening) needingSnapshot() opening {
	play := o.script
	o.script = func(s *script) bool {
		goesOn := play(s)
		if !slices.ContainsFunc(s.snapshots(), (*virtual.Message).Delivered) {
			s.isUnreached = true
		}
		return goesOn
	}
	return o
}

func usualOpening(number int, hasClients bool) opening {
	round, place := number/steeredEvery, number%steeredEvery
	switch {
	case place == 6 && round%2 == 0:
		return opening{nodes: 4} // some wrong formulas for a majority are right for odd sizes
	case !hasClients:
		return opening{}
	case place == 6:
		return counterOpening
	case place == 4:
		play := func(s *script) bool { return s.playClients(inTurn(firstProbes, round)) }
		return opening{nodes: inTurn(clientSizes, round), script: play}
	case place == 2:
		return opening{script: inTurn(followerScripts, round)}
	case place == 0:
		return snapshotOpening
	}
	return opening{}
}

func inTurn[T any](all []T, round int) T { return all[round%len(all)] }
