package raft

import (
	"fmt"
	"testing"
	"time"

	"maelraft/raft/internal/pace"
)

const (
	slowDelay = 300 * time.Millisecond
	oneTrip   = 2*delay + time.Millisecond
	// slowRoundTrip is the round trip from which a leader may be replaced.
	slowRoundTrip = 200 * time.Millisecond
)

// setRoundTrip replaces a node's estimate, as a message from a leader would.
func (c *cluster) setRoundTrip(id NodeID, mean, deviation time.Duration) {
	stamp := pace.Stamp{SentAt: c.now, RoundTrip: pace.RoundTrip{Mean: mean, Deviation: deviation}}
	fromLeader := pace.Message{Stamp: stamp, IsFromLeader: true}
	c.nodes[id].r.pacing.Receive(pace.Facts{Now: c.now}, fromLeader)
}

// reorder shows a node enough overtaken messages to conclude that the network reorders.
func (c *cluster) reorder(id NodeID) {
	for sentAt := time.Duration(10); sentAt > 0; sentAt-- {
		stamp := pace.Stamp{SentAt: sentAt * time.Microsecond}
		c.nodes[id].r.pacing.Receive(pace.Facts{}, pace.Message{Stamp: stamp})
	}
}

// slowDown raises the delay of some nodes in steps that cause no election timeout.
func (c *cluster) slowDown(to time.Duration, ids ...NodeID) {
	for step := range 10 {
		for _, id := range ids {
			c.extra[id] = to * time.Duration(step+1) / 10
		}
		c.run(100 * time.Millisecond)
	}
}

// slowestRequest returns the longest time that one of some reads and writes takes.
func (c *cluster) slowestRequest(at ...NodeID) (longest time.Duration) {
	c.Helper()
	for i := range 40 {
		id := at[i%len(at)]
		longest = max(longest, c.want("a command", nil, c.propose(id, "a", 5*time.Second)))
		c.run(50 * time.Millisecond)
		longest = max(longest, c.want("a read", nil, c.read(id, 5*time.Second)))
		c.run(time.Duration(i) * time.Millisecond)
	}
	return longest
}

// readEverywhere has all nodes read, so that they hear each other whatever their delays are.
func (c *cluster) readEverywhere() {
	for range 20 {
		for _, id := range c.ids {
			c.read(id, time.Second)
		}
		c.run(100 * time.Millisecond)
	}
}

// A slow follower stretches no timeout, and no request at another node waits for it.
func TestSlowFollower(t *testing.T) {
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			c := newCluster(t, size, size, Settings{})
			c.slowDown(slowDelay, "n2")
			c.readEverywhere()
			// With five nodes, a forwarded command also waits for another follower.
			if took := c.slowestRequest("n1", "n3"); took > oneTrip+time.Duration(size/5)*delay {
				t.Errorf("a request takes %v", took)
			}
			if got := c.nodes["n3"].r.ElectionTimeout; got != DefaultMinElectionTimeout {
				t.Errorf("the election timeout is %v", got)
			}
		})
	}
}

// A slow follower is asked to reply at regular intervals. Otherwise it would seem unresponsive for
// a round trip at a time, and lack entries when the quorum comes to need it.
func TestSlowFollowerStaysResponsive(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.extra["n2"] = slowDelay
	c.run(2*slowDelay + 2*oneTrip)
	leader := c.nodes["n1"].r
	c.until("n2 replies", func() bool { return !leader.IsSilent(leader.Progress("n2")) })
	for range 300 {
		c.propose("n1", "a", time.Second)
		if c.run(10 * time.Millisecond); leader.IsSilent(leader.Progress("n2")) {
			t.Fatalf("n2 is unresponsive at %v", c.now)
		}
	}
}

// When the quorum needs the slow follower, it sets the pace, and the leader stays.
func TestSlowFollowerIsNeeded(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.slowDown(slowDelay, "n2")
	c.run(5 * time.Second)
	c.partition("n3")
	c.watch = func(m Message) {
		if _, ok := m.Body.(PreVoteRequest); ok && m.From == "n2" {
			t.Error("n2 has timed out")
		}
	}
	c.run(400 * time.Millisecond)
	if got := c.nodes["n1"].r.ElectionTimeout; got < 2*slowDelay {
		t.Errorf("the election timeout is %v", got)
	}
	c.want("a command", nil, c.propose("n1", "a", 2*slowDelay+oneTrip))
	c.run(time.Second)
	if s := c.nodes["n1"].Status(); s.Term != 1 || s.Role != Leader {
		t.Errorf("n1 is %s in term %d", s.Role, s.Term)
	}
}

// A follower that receives nothing still sends requests, but the leader must not rely on it.
func TestDeafFollowerIsAskedLast(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	c.cut[[2]NodeID{"n1", "n2"}], c.cut[[2]NodeID{"n3", "n2"}] = true, true
	c.run(time.Second)
	for range 20 {
		c.do("n2", func(n *Node) { n.r.Send("n1", ReadRequest{}) })
		c.run(delay + time.Millisecond)
		if took := c.want("a command", nil, c.propose("n1", "a", time.Second)); took > oneTrip {
			t.Fatalf("a command takes %v", took)
		}
	}
}

// If the leader is lost, a quorum that needs the slow follower adapts its timeouts and elects one.
func TestElectionNeedsSlowFollower(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.want("a transfer", nil, c.change("n1", time.Second, Lead, "n3")) // n1 has measured n3
	c.slowDown(slowDelay, "n2")
	c.readEverywhere()
	c.run(time.Second)
	c.partition("n3")
	c.run(time.Second)
	if got := c.nodes["n1"].r.ElectionTimeout; got < 2*slowDelay {
		t.Errorf("the election timeout is %v", got)
	}
	took := c.until("another node leads", func() bool { return c.leader("n3") != "" })
	if took > 4*time.Second {
		t.Errorf("the election takes %v", took)
	}
}

// A fast node that can send but not receive is of no use. It neither makes a needed peer slow, nor
// keeps the others from campaigning.
func TestDeafNodeBesideSlowFollower(t *testing.T) {
	for _, deaf := range []NodeID{"n1", "n3"} {
		c := newCluster(t, 3, 3, Settings{})
		c.slowDown(100*time.Millisecond, "n2")
		c.readEverywhere()
		sound := NodeID("n1")
		if deaf == "n1" {
			sound = "n3"
		}
		// n2 misses an entry, so only the sound node can be elected.
		c.partition("n2")
		c.want("a command", nil, c.propose("n1", "a", time.Second))
		c.partition("n1")
		c.cut[[2]NodeID{"n2", "n3"}] = true
		c.until("n1 steps down", func() bool { return !c.leads("n1") })
		c.partition()
		for _, id := range c.ids {
			c.cut[[2]NodeID{id, deaf}] = true
		}
		c.want("a command beside the deaf "+string(deaf), nil, c.propose(sound, "b", 5*time.Second))
	}
}

// A follower asks a peer again once it has recovered. The leader avoids it for some time longer.
func TestSlowFollowerRecovers(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.slowDown(slowDelay, "n2")
	c.readEverywhere()
	c.extra["n2"] = 0
	readFor := func(d time.Duration) {
		for end := c.now + d; c.now < end; c.run(40 * time.Millisecond) {
			c.want("a read", nil, c.read("n3", time.Second))
		}
	}
	leader, follower := c.nodes["n1"].r, c.nodes["n3"].r
	if readFor(5 * time.Second); follower.pacing.isSlow("n2") || !leader.pacing.isSlow("n2") {
		t.Errorf("n3 avoids n2: %t; n1 avoids it: %t",
			follower.pacing.isSlow("n2"), leader.pacing.isSlow("n2"))
	}
	if readFor(10 * time.Second); leader.pacing.isSlow("n2") {
		t.Error("the leader still avoids n2")
	}
}

// timelessPacer gives timeouts of zero.
type timelessPacer struct{ pace.Pacer }

func (timelessPacer) Timeouts() pace.Timeouts { return pace.Timeouts{} }

// With a timeout of zero, the core would panic or send heartbeats without end.
func TestTimeoutsArePositive(t *testing.T) {
	r := newCluster(t, 3, 3, Settings{}).nodes["n1"].r
	r.pacing.Pacer = timelessPacer{r.pacing.Pacer}
	if r.pacing.setTimeouts(); r.ElectionTimeout <= 0 || r.Heartbeat <= 0 {
		t.Errorf("election timeout %v, heartbeat %v", r.ElectionTimeout, r.Heartbeat)
	}
}

// The late messages of a slow follower do not delay the election of the next leader.
func TestFailoverBesideSlowFollower(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.slowDown(time.Second, "n2")
	c.readEverywhere()
	c.run(3 * time.Second) // the followers have not heard each other for some time
	c.partition("n1")
	c.run(DefaultMinElectionTimeout + delay)
	for _, id := range c.ids[2:] { // a message from n2 arrives before any pre-vote has ended
		late := Stamp{SentAt: c.now - time.Second, Echo: c.now - 2*time.Second}
		c.nodes[id].r.observe(&Message{From: "n2", Term: 1, Stamp: late})
	}
	took := c.until("another node leads", func() bool { return c.leader("n1") != "" })
	if took > DefaultMinElectionTimeout+2*oneTrip {
		t.Errorf("%s leads after %v", c.leader("n1"), took)
	}

	r := c.nodes["n4"].r
	r.startPreVote()
	if r.yieldTo("n2"); r.preVote.granted == nil {
		t.Error("n4 yields to the slow node")
	}
}

// A transfer without a target goes to a fast node, even if a slow one is caught up.
func TestTransferAvoidsSlowFollower(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.slowDown(30*time.Millisecond, "n2")
	c.run(time.Second)
	c.want("a transfer", nil, c.change("n1", time.Second, Lead))
	if leader := c.leader(); leader != "n3" {
		t.Errorf("%s leads", leader)
	}
}

// slowDownLeader raises the delay of n1 so gradually that no follower times out, until its round
// trips are almost too long.
func (c *cluster) slowDownLeader() {
	c.Helper()
	for c.extra["n1"] < slowRoundTrip/2-3*delay {
		c.extra["n1"] += time.Millisecond
		c.run(50 * time.Millisecond)
	}
	if c.leader() != "n1" {
		c.Fatal("n1 has timed out")
	}
}

// awaitSuccessor raises the delay of n1 further, and returns the time until another node leads. It
// calls load several times during the delay of a message, and ends the test after limit.
func (c *cluster) awaitSuccessor(limit time.Duration, load func()) time.Duration {
	c.Helper()
	const step = delay / 2
	start := c.now
	for c.leader("n1") == "" {
		c.extra["n1"] = min(c.extra["n1"]+step/10, slowDelay)
		load()
		if c.run(step); c.now-start > limit {
			c.Fatalf("n1 leads %d nodes for more than %v; leases %t",
				len(c.ids), limit, c.config.Leases)
		}
	}
	return c.now - start
}

// The followers replace a slow leader, also if it holds a lease, and drop its long timeouts.
func TestSlowLeader(t *testing.T) {
	for _, settings := range []Settings{{}, {Leases: true}} {
		c := newCluster(t, 3, 3, settings)
		c.slowDownLeader()
		if took := c.awaitSuccessor(4*time.Second, func() {}); took < time.Second {
			t.Fatalf("leases %t: n1 leads for %v", settings.Leases, took)
		}
		if got := c.nodes[c.leader("n1")].r.ElectionTimeout; got > slowDelay {
			t.Errorf("leases %t: the election timeout is %v", settings.Leases, got)
		}
		c.readEverywhere()
		if took := c.slowestRequest("n2", "n3"); took > 2*oneTrip {
			t.Errorf("leases %t: a request takes %v", settings.Leases, took)
		}
	}
}

// They also replace it if their logs grow while each request for a vote is in flight.
func TestSlowLeaderUnderLoad(t *testing.T) {
	for _, size := range []int{3, 5} {
		c := newCluster(t, size, size, Settings{})
		c.slowDownLeader()
		took := c.awaitSuccessor(3*time.Second, func() { c.propose("n2", "a", time.Second) })
		if sent := c.sent["raft.PreVoteRequest"]; sent > 3*size*size {
			t.Errorf("%d nodes: n1 leads for %v and %d pre-vote requests", size, took, sent)
		}
	}
}

// The round trips from a time when a follower was slow do not keep a slow leader in place.
func TestSlowLeaderAfterSlowFollower(t *testing.T) {
	const late = 2 * time.Second
	for _, pause := range []time.Duration{0, late, 15 * time.Second} {
		c := newCluster(t, 3, 3, Settings{MinElectionTimeout: time.Second})
		c.extra["n3"] = late
		c.readEverywhere()
		c.run(3 * time.Second)
		c.extra["n3"] = 0
		c.run(pause)
		c.extra["n1"] = slowDelay
		stillLate := max(0, late-pause) // so long do the follower's delayed messages arrive
		t.Logf("after a pause of %v", pause)
		c.awaitSuccessor(stillLate+4*time.Second, func() { c.propose("n1", "a", time.Second) })
	}
}

// Followers whose last round trips were slow measure each other anew when the leader becomes slow.
func TestSlowLeaderAfterSlowSamples(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.slowDownLeader()
	for _, pair := range [][2]NodeID{{"n2", "n3"}, {"n3", "n2"}} {
		r := c.nodes[pair[0]].r // they have not heard each other yet
		old := r.pacing.facts()
		for range 16 {
			old.Now = c.now - 2*time.Second
			stamp := pace.Stamp{SentAt: 1, Echo: old.Now - time.Second}
			r.pacing.Receive(old, pace.Message{From: pace.ID(pair[1]), Stamp: stamp})
		}
	}
	c.awaitSuccessor(4*time.Second, func() {})
}

// Followers that are near each other, but no majority, seldom measure each other in the long run.
func TestFastMinorityProbesRarely(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{MinElectionTimeout: time.Second})
	c.slowDown(slowDelay, "n1", "n4", "n5")
	c.run(30 * time.Second)
	pings := 0
	c.watch = func(m Message) {
		if _, ok := m.Body.(ReadRequest); ok && m.From == "n2" && m.To == "n3" {
			pings++
		}
	}
	c.run(10 * time.Second)
	if pings < 1 || pings > 2 || c.leader() != "n1" {
		t.Errorf("%d pings in two intervals, and %s leads", pings, c.leader())
	}
}

// A leader stays if it is fast enough to serve, or if no other would be much faster.
func TestTolerableLeaderStays(t *testing.T) {
	for _, slow := range []map[NodeID]time.Duration{
		{"n1": slowRoundTrip / 3},
		{"n1": slowDelay / 2, "n2": slowDelay / 4, "n3": slowDelay / 4},
	} {
		c := newCluster(t, 3, 3, Settings{})
		for id, extra := range slow {
			c.extra[id] = extra / 10
		}
		for range 9 {
			c.run(300 * time.Millisecond)
			for id, extra := range slow {
				c.extra[id] += extra / 10
			}
		}
		c.run(20 * time.Second)
		clear(c.sent)
		c.run(10 * time.Second)
		if s := c.nodes["n1"].Status(); s.Term != 1 || s.Role != Leader {
			t.Errorf("%v: n1 is %s in term %d", slow, s.Role, s.Term)
		}
		if pings := c.sent["raft.ReadRequest"]; pings > 6 {
			t.Errorf("%v: %d pings in ten seconds", slow, pings)
		}
	}
}

// If every leader is slow, as under too much load, each one gets more time than the last.
func TestSlowLeadersAreReplacedLessOften(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	var lasted []time.Duration
	for range 2 {
		leader := c.leader()
		clear(c.extra)
		c.run(2 * time.Second)
		c.slowDown(slowDelay, leader)
		isReplaced := func() bool { return c.leader() != leader }
		lasted = append(lasted, c.until("it is replaced", isReplaced))
	}
	if lasted[1] < lasted[0]+2*time.Second {
		t.Errorf("the leaders have lasted %v", lasted)
	}
}
