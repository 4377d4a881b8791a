package search

import (
	"math/rand/v2"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// The shares of the clusters whose calm phase has each feature.
const (
	// In a bare majority every node is needed, so no node can make up for another's mistake.
	shareBareMajority = 0.75
	// An idle leader costs many heartbeats, and its mistakes seldom depend on the earlier faults.
	shareIdle = 0.125
	// A write commits an entry of the leader's term, without which a read may wait forever.
	shareReadFirst = 0.25
	// The faults seldom leave a leader whose requests have all been lost for a while.
	shareOutage = 0.25
)

// The limits of an outage.
const (
	maxOutageWrites = 5
	maxOutageWakes  = 40
)

// settle ends the cluster of a number with a calm phase.
func (s *search) settle(c *virtual.Cluster, number int) error {
	random := rand.New(rand.NewPCG(s.Seed, uint64(number)))
	calm := s.drawCalm(random, c.Nodes())
	if random.Float64() < shareOutage && !s.NoRequests {
		writes, duration := 1+random.IntN(maxOutageWrites), random.Int64N(s.timeout+1)
		if err := playOutage(c, writes, duration); err != nil {
			return err
		}
	}
	return c.Settle(calm)
}

// playOutage gives the latest leader some writes, and then runs only its timers for a duration.
// The calm phase loses all that it sends, so it must send that again.
func playOutage(c *virtual.Cluster, writes int, duration int64) error {
	var latest *virtual.Message
	for _, m := range c.Messages() {
		if m.Raft.Kind == raftmsg.AppendEntries && (latest == nil || m.Raft.Term > latest.Raft.Term) {
			latest = m
		}
	}
	if latest == nil {
		return nil
	}
	value, end := 0, c.Now()+duration
	for _, a := range c.Actions() {
		value = max(value, a.Value)
	}
	for i := range writes + maxOutageWakes {
		a := virtual.Action{Do: virtual.Write, Node: latest.Src, Value: value + 1 + i}
		if i >= writes {
			a = virtual.Action{Do: virtual.Wake, Node: latest.Src}
		}
		if _, err := c.Do(a); err != nil {
			return err
		}
		if i >= writes && c.Now() >= end {
			return nil
		}
	}
	return nil
}

func (s *search) drawCalm(random *rand.Rand, nodes []string) virtual.Calm {
	calm := virtual.Calm{
		Running: slices.Clone(nodes), Timeout: s.timeout, Idle: random.Float64() < shareIdle,
	}
	if random.Float64() < shareBareMajority {
		running := calm.Running
		random.Shuffle(len(nodes), func(i, j int) { running[i], running[j] = running[j], running[i] })
		calm.Running = slices.Sorted(slices.Values(running[:len(nodes)/2+1]))
	}
	repeats := []virtual.Outdated{"", "", virtual.OutdatedVotes, virtual.OutdatedAppends}
	calm.Repeat = repeats[random.IntN(len(repeats))]
	if !s.NoRequests {
		calm.Requests = []virtual.Kind{virtual.Write, virtual.Read}
		if random.Float64() < shareReadFirst {
			slices.Reverse(calm.Requests)
		}
	}
	return calm
}

// simplifications each take one feature from a calm phase, and report whether it had that. A story
// keeps only the features that its stall needs, so each of those points to the cause.
var simplifications = []func(calm *virtual.Calm, nodes []string) bool{
	func(calm *virtual.Calm, _ []string) (had bool) {
		had, calm.Repeat = calm.Repeat != "", ""
		return had
	},
	func(calm *virtual.Calm, nodes []string) (had bool) {
		had, calm.Running = len(calm.Running) < len(nodes), nodes
		return had
	},
}
