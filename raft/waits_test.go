package raft

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// adoptRoundTrip gives a node the timeouts for a round trip.
func (c *cluster) adoptRoundTrip(id NodeID, mean time.Duration) {
	c.setRoundTrip(id, mean, 0)
	c.nodes[id].r.pacing.setTimeouts()
}

// isolatedLeader returns a cluster whose leader n1 receives nothing from now on.
func isolatedLeader(t *testing.T, members int) *cluster {
	c := newCluster(t, members+1, members, Settings{})
	c.partition("n1")
	c.network = nil
	return c
}

// A wait ends at the same time whether or not the timeouts grow during it.
func TestLongerTimeoutProlongsNoWait(t *testing.T) {
	// sends returns a condition that holds once n1 has sent a certain request.
	sends := func(c *cluster, is func(Message) bool) func() bool {
		var sent bool
		c.watch = func(m Message) { sent = sent || m.From == "n1" && is(m) }
		return func() bool { return sent }
	}
	// Each row starts a wait, and returns its node and its end.
	for name, start := range map[string]func(*testing.T) (*cluster, NodeID, func() bool){
		"for the leader": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 3)
			return c, "n2", func() bool { return !c.nodes["n2"].Status().HasLeader }
		},
		"for the result of an election": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := leaderless(t, 3)
			c.inject("n2", "n3", 2, sameLog)
			return c, "n3", func() bool { return !c.nodes["n3"].r.awaitsElectionOfOther("n1") }
		},
		"for a quorum": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 3)
			return c, "n1", func() bool { return !c.leads("n1") }
		},
		"before a heartbeat": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 3)
			c.until("a heartbeat", sends(c, func(Message) bool { return true }))
			return c, "n1", sends(c, func(Message) bool { return true })
		},
		"before a heartbeat needs a reply": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := newCluster(t, 3, 3, Settings{})
			c.until("n3 is asked", sends(c, func(m Message) bool { return m.To == "n3" && !m.Quiet }))
			r := c.nodes["n1"].r
			return c, "n1", func() bool {
				return r.pacing.needsReply(r.Progress("n3"), core.AppendRequest{})
			}
		},
		"for a new leader's first replies": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := newCluster(t, 3, 3, Settings{})
			c.change("n1", time.Second, Lead, "n2")
			c.until("n2 leads", func() bool { return c.leads("n2") })
			return c, "n2", func() bool { return !c.nodes["n2"].r.lag.isNewLeader() }
		},
		"before the log is sampled": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 3)
			l := &c.nodes["n1"].r.lag
			isSampled := func() bool { return l.samples[lagSamples-1] == c.nodes["n1"].r.Log.Last() }
			c.propose("n1", "a", time.Second)
			c.until("a sample", isSampled)
			c.propose("n1", "b", time.Second)
			return c, "n1", isSampled
		},
		"for the voters before a change": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 3)
			c.change("n1", time.Second, Remove, "n3")
			return c, "n1", func() bool { return !c.nodes["n1"].r.membership.isPollingVoters() }
		},
		"before a witness is probed again": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 2)
			c.change("n1", time.Second, AddWitness, "n3")
			isProbe := func(m Message) bool { return m.To == "n3" }
			c.until("a probe", sends(c, isProbe))
			return c, "n1", sends(c, isProbe)
		},
		"before a read is retried": func(t *testing.T) (*cluster, NodeID, func() bool) {
			c := isolatedLeader(t, 3)
			c.read("n1", time.Minute)
			return c, "n1", sends(c, func(m Message) bool { _, ok := m.Body.(ReadRequest); return ok })
		},
	} {
		t.Run(name, func(t *testing.T) {
			length := func(grows bool) time.Duration {
				c, id, isOver := start(t)
				if c.run(time.Millisecond); isOver() {
					t.Fatal("the node does not wait")
				}
				if grows {
					c.adoptRoundTrip(id, 2*time.Second)
				}
				return c.until("the wait ends", isOver)
			}
			if usual, got := length(false), length(true); got != usual {
				t.Errorf("the wait has taken %v, and otherwise takes %v", got, usual)
			}
		})
	}
}

func TestLongerTimeoutRevivesNoLeader(t *testing.T) {
	c := leaderless(t, 3)
	if c.adoptRoundTrip("n2", 2*time.Second); c.nodes["n2"].Status().HasLeader {
		t.Error("n2 has a leader again")
	}
}

func TestLongerTimeoutRevivesNoFollower(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n3")
	c.run(time.Second)
	c.adoptRoundTrip("n1", 2*time.Second)
	if leader := c.nodes["n1"].r; leader.lag.isCaughtUp("n3") || !leader.lag.isCaughtUp("n2") {
		t.Errorf("n2 counts as caught up: %t, n3: %t",
			leader.lag.isCaughtUp("n2"), leader.lag.isCaughtUp("n3"))
	}
}

// An overtaken message has an older estimate, so the timeout rises and falls with each message.
func TestSwingingTimeoutsShortenNoWait(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n3")
	c.run(time.Second)
	for range 100 {
		for _, id := range []NodeID{"n1", "n2"} {
			c.adoptRoundTrip(id, 200*time.Millisecond)
			c.adoptRoundTrip(id, 2*delay)
		}
	}
	if !c.nodes["n2"].Status().HasLeader {
		t.Error("n2 has lost its leader")
	}
	if silence := c.now - c.nodes["n1"].r.Progress("n3").HeardAt; silence > 2*time.Second {
		t.Errorf("n3 seems to have been silent for %v", silence)
	}
}

// afterFirstVotes returns a new cluster in which n2 and n3 have voted for n1, which is cut off.
func afterFirstVotes(t *testing.T) *cluster {
	c := newCluster(t, 3, 3, Settings{})
	c.network = nil
	for _, id := range c.ids {
		c.disks[id] = &disk{}
		c.start(id)
	}
	c.run(time.Millisecond)
	c.partition("n1")
	c.until("n3 has voted", func() bool { return c.nodes["n3"].r.VotedFor == "n1" })
	return c
}

// In the first election, the voters' timeouts are a guess. On a slow network it is far too short.
func TestFirstRoundTripCorrectsTheWaitAfterAVote(t *testing.T) {
	c := afterFirstVotes(t)
	r, votedAt := c.nodes["n3"].r, c.now
	measure := func(trip time.Duration) {
		stamp := Stamp{SentAt: 1, Echo: r.Now - trip}
		r.observe(&Message{From: "n2", Stamp: stamp})
	}
	c.cut[[2]NodeID{"n2", "n3"}] = true
	c.run(time.Second)
	measure(900 * time.Millisecond)
	want := votedAt + r.ElectionTimeout
	if measure(10 * time.Millisecond); r.preVote.decidedBy != want || want <= c.now {
		t.Errorf("at %v, n3 waits until %v, want %v", c.now, r.preVote.decidedBy, want)
	}
}

func TestLostFirstCandidateCostsOneTimeout(t *testing.T) {
	c := afterFirstVotes(t)
	took := c.until("another node leads", func() bool { return c.leader("n1") != "" })
	if took > 2*DefaultMinElectionTimeout+2*oneTrip {
		t.Errorf("the election has taken %v", took)
	}
}

// Three nodes are 100 ms apart. A follower is slow for a while, and then the leader is. The two
// followers may split their first vote, while the slow node's round trips raise their timeouts.
func TestFastMajorityRecoversFromASplitVote(t *testing.T) {
	const hop, slowness = 100 * time.Millisecond, 600 * time.Millisecond
	var failovers []time.Duration
	splits := 0
	for seed := range uint64(20) {
		c, random := newCluster(t, 3, 3, Settings{}), rand.New(rand.NewPCG(seed, 1))
		c.network = nil
		for i, id := range c.ids {
			c.extra[id], c.disks[id] = (hop-delay)/2, &disk{}
			c.startWithSeed(id, 10*seed+uint64(i))
		}
		var writes []func() (Outcome, bool) // at the followers
		load := func(d time.Duration) {
			for range d / time.Millisecond {
				for _, id := range c.ids {
					switch random.IntN(200) {
					case 0:
						c.read(id, 850*time.Millisecond)
					case 1:
						if write := c.propose(id, "a", 850*time.Millisecond); id != "n1" {
							writes = append(writes, write)
						}
					}
				}
				c.run(time.Millisecond)
			}
		}
		load(2 * time.Second)
		c.extra["n2"] += slowness
		load(2500 * time.Millisecond)
		c.extra["n2"] -= slowness
		load(1500 * time.Millisecond)
		if !c.leads("n1") {
			t.Fatalf("seed %d: n1 does not lead", seed)
		}

		c.extra["n1"] += slowness
		struck, term := c.now, c.nodes["n1"].Status().Term
		hasSucceeded := func(write func() (Outcome, bool)) bool {
			o, ended := write()
			return ended && o.Err == nil
		}
		for writes = nil; !slices.ContainsFunc(writes, hasSucceeded) && c.now < struck+time.Minute; {
			load(10 * time.Millisecond)
		}
		failovers = append(failovers, c.now-struck)
		if c.nodes["n2"].Status().Term > term+1 {
			splits++
		}
	}
	if splits == 0 || slices.Max(failovers) > 3*time.Second {
		t.Errorf("with %d split votes, the first writes have taken %v", splits, failovers)
	}
}
