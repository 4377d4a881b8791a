package sim_test

import (
	"fmt"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/sim"
)

// A responsive node is not necessarily caught up. In these tests a node rejoins far behind and
// catches up slowly: tiny snapshot chunks simulate a large state. Clients must not have to wait for
// that node, whatever admin requests arrive meanwhile.

// slowCatchUpCluster returns a cluster in which catching up takes seconds, with four clients that
// write at the leader. The function pause returns the longest gap between two successful writes
// since its previous call.
func slowCatchUpCluster(t *testing.T, seed uint64, members, nodes, chunk int) (c *sim.Cluster[op, result], pause func() time.Duration) {
	t.Helper()
	settings := raft.Settings{
		SnapshotEntries: 100, TrailingBytes: 300, ChunkBytes: max(chunk/30, 1),
	}
	for i := range members {
		settings.Members = append(settings.Members, raft.NodeID(fmt.Sprint("n", i+1)))
	}
	settings.StreamSnapshots = true
	c = sim.New(seed, nodes, settings, newRegisters)
	c.Network = sim.Network{Latency: 10 * time.Millisecond, Distribution: sim.Distribution(seed % 3)}
	untilWritten(t, c, "n1")
	ops, last, longest := 1<<20, c.Now(), time.Duration(0)
	var client func()
	client = func() {
		ops++
		c.Propose(c.Leader(), op{id: ops, key: ops % 7, kind: "write", to: ops}, time.Minute, func(o sim.Outcome[result]) {
			if o.Err == nil {
				longest, last = max(longest, c.Now()-last), c.Now()
			}
			c.After(5*time.Millisecond, client)
		})
	}
	for range 4 {
		client()
	}
	return c, func() time.Duration {
		d := max(longest, c.Now()-last)
		longest = 0
		return d
	}
}

// wantNoPause checks that a gap between writes is at most an election timeout plus two round trips.
func wantNoPause(t *testing.T, c *sim.Cluster[op, result], pause time.Duration, when string) {
	t.Helper()
	if s := c.Node(c.Leader()).Status(); pause > s.ElectionTimeout+2*s.RoundTrip.Mean || c.Err() != nil {
		t.Errorf("no write for %v %s (election timeout %v): %v", pause, when, s.ElectionTimeout, c.Err())
	}
}

// isolateAndHeal isolates a node for five seconds, during which writes must continue.
func isolateAndHeal(t *testing.T, c *sim.Cluster[op, result], id raft.NodeID, pause func() time.Duration) {
	t.Helper()
	_ = c.Run(time.Second)
	c.Isolate(id)
	_ = c.Run(5 * time.Second)
	wantNoPause(t, c, pause(), "while "+string(id)+" was isolated")
	c.Heal()
}

// follower returns the first node that does not lead.
func follower(c *sim.Cluster[op, result]) raft.NodeID {
	if c.Leader() == c.IDs[0] {
		return c.IDs[1]
	}
	return c.IDs[0]
}

// With two data nodes and a witness, clients do not wait for a data node that rejoins: the witness
// counts toward the quorum until that node has caught up.
func TestRejoiningNodeDoesNotBlockWrites(t *testing.T) {
	for seed := range short.Runs[uint64](6) {
		c, pause := slowCatchUpCluster(t, seed, 2, 3, 200)
		if err := change(t, c, "n1", raft.AddWitness, "n3"); err != nil {
			t.Fatal(err)
		}
		lagging := follower(c)
		isolateAndHeal(t, c, lagging, pause)
		_ = c.Run(300 * time.Millisecond)
		if c.Node(lagging).View().Applied+50 > c.Node(c.Leader()).View().Commit {
			t.Fatal("the node caught up too quickly for this test")
		}
		_ = c.Run(10 * time.Second)
		wantNoPause(t, c, pause(), "after the node rejoined")
	}
}

// The witness also counts if a data node receives heartbeats but never catches up, because its link
// drops large messages. That is equivalent to losing the node, which a witness exists to tolerate.
func TestWitnessCountsWhereHeartbeatsAloneGetThrough(t *testing.T) {
	c, pause := slowCatchUpCluster(t, 1, 2, 3, 200)
	if err := change(t, c, "n1", raft.AddWitness, "n3"); err != nil {
		t.Fatal(err)
	}
	cutOff := follower(c)
	c.Loses = func(m raft.Message) bool {
		append, ok := m.Body.(core.AppendRequest)
		_, chunk := m.Body.(raft.InstallSnapshot)
		return m.To == cutOff && (chunk || ok && len(append.Entries) > 0)
	}
	_ = c.Run(10 * time.Second)
	wantNoPause(t, c, pause(), "while heartbeats alone got through to "+string(cutOff))
}

// A learner that was caught up, but fell behind during a partition, is not promoted until it has
// caught up again. Otherwise all writes would wait for it.
func TestStaleLearnerGetsNoVote(t *testing.T) {
	for seed := range short.Runs[uint64](6) {
		c, pause := slowCatchUpCluster(t, seed, 1, 2, 2000)
		if err := change(t, c, "n1", raft.AddLearner, "n2"); err != nil {
			t.Fatal(err)
		}
		_ = c.Run(time.Second)
		isolateAndHeal(t, c, "n2", pause)
		if err := change(t, c, "n1", raft.Promote, "n2"); err != nil {
			t.Errorf("seed %d: promotion failed: %v", seed, err)
		}
		_ = c.Run(time.Second)
		wantNoPause(t, c, pause(), "while it became a voter")
	}
}

// The cluster neither removes a healthy node nor transfers leadership if it would then have to wait
// for a node that is catching up.
func TestAdminRequestsWaitForCatchUp(t *testing.T) {
	for seed := range short.Runs[uint64](6) {
		c, pause := slowCatchUpCluster(t, seed, 3, 3, 200)
		lagging, healthy := follower(c), c.IDs[2]
		if healthy == c.Leader() {
			healthy = c.IDs[1]
		}
		isolateAndHeal(t, c, lagging, pause)
		_ = c.Run(200 * time.Millisecond)
		c.Transfer(c.Leader(), lagging, time.Second, func(o sim.Outcome[result]) {
			if o.Err != raft.ErrUnreachable {
				t.Errorf("seed %d: transfer to a node that lacks the state: %v", seed, o.Err)
			}
		})
		if err := change(t, c, "n1", raft.Remove, healthy); err != nil {
			t.Errorf("seed %d: removing %s failed: %v", seed, healthy, err)
		}
		wantNoPause(t, c, pause(), "after the node rejoined")
	}
}

// A new voter with an empty log catches up at any network latency, even an almost constant one,
// both when idle and under load.
func TestNewVotersCatchUpAtAnyDelay(t *testing.T) {
	latencies := []time.Duration{60, 100, 200, 300, 500}
	rows := uint64(len(latencies))
	for seed := range rows * short.Runs[uint64](10) {
		latency := latencies[seed%rows]
		c := clusterWithSpares(t, seed, 3, nil)
		c.Network = sim.Network{Latency: latency * time.Millisecond, Spikes: 1, Spike: 2 * time.Millisecond}
		ops := 1 << 20
		var client func()
		client = func() {
			ops++
			c.Propose("n2", op{id: ops, kind: "write"}, 5*time.Second, func(sim.Outcome[result]) { c.After(5*time.Millisecond, client) })
		}
		for range 30 * (seed % 2) {
			client()
		}
		_ = c.Run(10 * time.Second)
		if err := change(t, c, "n1", raft.AddVoter, "n4"); err != nil || c.Err() != nil {
			t.Errorf("%v ms one way, %d clients: %v, %v", int64(latency), 30*(seed%2), err, c.Err())
		}
	}
}
