package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// Tests of the smaller extensions, such as lag, thrift and timing, and of their combinations.

// A node that responds is not necessarily caught up.
func TestResponsiveNodeMayLag(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n3")
	for range 10 {
		c.want("a command", nil, c.propose("n1", "a", time.Second))
		c.run(100 * time.Millisecond)
	}
	n1 := c.nodes["n1"].r
	n1.Progress("n3").HeardAt = n1.Now
	if !n1.lag.isCaughtUp("n2") || n1.lag.isCaughtUp("n3") {
		t.Errorf("caught up: n2 %v, n3 %v; want true, false",
			n1.lag.isCaughtUp("n2"), n1.lag.isCaughtUp("n3"))
	}
}

// A lagging node is noticed soon after the lag window has passed, whenever its lag starts.
func TestLagIsNoticedInTime(t *testing.T) {
	for phase := range time.Duration(15) {
		c := newCluster(t, 3, 3, Settings{})
		c.run(time.Second + phase*10*time.Millisecond)
		c.partition("n3")
		c.want("a command", nil, c.propose("n1", "a", time.Second))
		n1, began := c.nodes["n1"].r, c.now
		for n1.lag.isCaughtUp("n3") && c.now-began < time.Second {
			c.run(time.Millisecond)
			n1.Progress("n3").HeardAt = n1.Now
		}
		enough := max(n1.ElectionTimeout, n1.pacing.replyTimeout()) + n1.Heartbeat
		if took := c.now - began; took < enough-4*delay || took > enough*5/4+10*time.Millisecond {
			t.Errorf("noticed after %v, want about %v", took, enough)
		}
	}
}

// A follower whose reply is waived still replies if it rejects the request.
func TestRejectionIsNeverSuppressed(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	for _, request := range []core.AppendRequest{{}, {PrevIndex: 99, PrevTerm: 1}} {
		c.do("n2", func(n *Node) {
			_ = n.Step(c.now, Message{From: "n1", To: "n2", Term: 1, Body: request, Quiet: true})
		})
	}
	if m := last[core.AppendReply](c, "n2"); m.PrevIndex != 99 || m.Success {
		t.Errorf("the last reply is %+v, want a rejection", m)
	}
}

// Of five nodes, two followers acknowledge each command, and the others only occasionally. If one
// of the two fails, another replaces it within two heartbeats.
func TestThrift(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{NoEarlyCommit: true})
	c.run(5 * time.Second)
	before := c.sent["core.AppendReply"]
	for range 50 {
		c.want("a command", nil, c.propose("n1", "a", time.Second))
	}
	if n := c.sent["core.AppendReply"] - before; n > 150 {
		t.Errorf("%d answers for 50 commands", n)
	}
	for i := range 16 {
		dead := c.ids[1+i%4]
		for range 10 + i/4 { // vary the time since the spared followers last replied
			c.want("a command", nil, c.propose("n1", "a", time.Second))
		}
		c.partition(dead)
		if took := c.want("a command without "+string(dead), nil, c.propose("n1", "a", time.Second)); took > 2*c.nodes["n1"].Status().Heartbeat {
			t.Errorf("without %s a command takes %v", dead, took)
		}
		c.partition()
		c.run(time.Second)
	}
}

// Of three nodes, the spared follower gets its entries in batches. If it times out first it cannot
// win, and its pre-vote makes the other follower campaign at once.
func TestSparedFollowerGetsBatches(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	got := map[NodeID]int{}
	c.watch = func(m Message) {
		if m, ok := m.Body.(core.AppendRequest); !ok || len(m.Entries) == 0 {
			return
		}
		got[m.To]++
	}
	for range 50 {
		c.want("a command", nil, c.propose("n1", "a", time.Second))
	}
	if got["n2"] < 50 || got["n3"] > 50/2 {
		t.Errorf("50 commands in 500 ms are %d messages to n2, and %d to n3", got["n2"], got["n3"])
	}
	for i := range 20 {
		c.want("a command", nil, c.propose("n1", "a", time.Second))
		if took := c.want("a read", nil, c.read(c.ids[1+i%2], time.Second)); took > 2*delay+time.Millisecond {
			t.Errorf("a read at %s takes %v", c.ids[1+i%2], took)
		}
	}
	c.run(time.Second)
	for c.nodes["n3"].Status().Last == c.nodes["n2"].Status().Last {
		c.want("a command", nil, c.propose("n1", "a", time.Second))
	}
	c.partition("n1")
	asked, spared := c.nodes["n2"].r, c.nodes["n3"].r
	if asked.Log.Last() < spared.Log.Last() {
		asked, spared = spared, asked // the ranks may change while the cluster is idle
	}
	c.run(spared.ElectionTimeout)
	asked.ElectionAt, spared.ElectionAt = c.now+time.Hour, c.now
	if took := c.until("the other leads", func() bool { return c.leads(asked.ID) }); took > 6*delay {
		t.Errorf("%s leads after %v", asked.ID, took)
	}
}

// A follower does not reply to a request that carries only the commit index.
func TestCommitsNeedNoAnswer(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	c.run(time.Second)
	before := c.sent["core.AppendReply"]
	for range 50 {
		c.want("a command", nil, c.propose("n2", "a", time.Second))
	}
	if n := c.sent["core.AppendReply"] - before; n > 70 {
		t.Errorf("%d answers for 50 commands", n)
	}
}

// When delays vary, half as many followers again are asked. When messages are reordered too, each
// request repeats the unacknowledged entries.
func TestVaryingDelays(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.run(time.Second)
	n1 := c.nodes["n1"].r
	asked := func() (n int) {
		for _, id := range c.ids[1:] {
			if !n1.pacing.isSpared(id) {
				n++
			}
		}
		return n
	}
	steady := asked()
	c.setRoundTrip("n1", 2*delay, 2*delay)
	if varying := asked(); steady != 2 || varying != 3 {
		t.Errorf("asked: %d, and with varying delays %d", steady, varying)
	}
	c.reorder("n1")
	lost := c.propose("n1", "a", time.Second)
	c.network = nil
	if took := c.want("the next command", nil, c.propose("n1", "b", time.Second)); took > 2*delay+time.Millisecond {
		t.Errorf("after a lost one a command takes %v", took)
	}
	c.want("the lost command", nil, lost)
}

// The election timeout adapts to the network, and followers adopt the leader's estimate.
func TestTiming(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.run(3 * time.Second)
	for _, id := range c.ids {
		s := c.nodes[id].Status()
		if trip := s.RoundTrip.Mean; trip < 2*delay || trip > 2*delay+2*time.Millisecond || s.ElectionTimeout != 2*DefaultMinElectionTimeout {
			t.Errorf("%s: round trip %v, timeout %v", id, trip, s.ElectionTimeout)
		}
	}
	r := c.nodes["n1"].r
	c.setRoundTrip("n1", 400*time.Millisecond, 0)
	r.pacing.setTimeouts()
	if r.ElectionTimeout < 400*time.Millisecond || r.Heartbeat < 100*time.Millisecond {
		t.Errorf("round trips of 400 ms, and a timeout of %v", r.ElectionTimeout)
	}
	c.setRoundTrip("n1", 2*delay, 0)
	for i := range 100 { // these messages were delayed by a process pause
		late := Stamp{SentAt: 1, Echo: r.Now - 3*time.Second}
		r.observe(&Message{From: c.ids[1+i%2], Term: 1, Stamp: late})
		r.Now += time.Millisecond
	}
	if r.ElectionTimeout > 2*DefaultMinElectionTimeout {
		t.Errorf("after messages that took three seconds, the timeout is %v", r.ElectionTimeout)
	}
}

// A node that does not know whether its latest configuration is committed may campaign if it was a
// voter before. A learner was not, and a witness would lead without the commands.
func TestOnlyFormerVotersCampaign(t *testing.T) {
	for _, kind := range []ChangeKind{AddLearner, AddWitness} {
		c := newCluster(t, 4, 2, Settings{NoEarlyCommit: true})
		c.want("n3", nil, c.change("n1", 5*time.Second, kind, "n3"))
		if kind == AddWitness { // a witness gets uncommitted entries only if a voter is down
			c.partition("n2")
			c.run(time.Second)
		}
		c.changeAlone([]NodeID{"n3"}, AddLearner, "n4")
		config := func(id NodeID) Index { return c.nodes[id].Status().Configuration.Index }
		c.until("n3 has another configuration", func() bool { return config("n3") == config("n1") })
		c.partition("n1")
		if c.nodes["n3"].Status().Commit >= config("n3") {
			t.Error("n3 knows that it is committed")
		}
		c.watch = func(m Message) {
			if _, ok := m.Body.(core.VoteRequest); ok && m.From == "n3" {
				t.Fatalf("n3 campaigns after %s", kind)
			}
			// Both voters grant every pre-vote, so only n3 itself can keep it from campaigning.
			if request, ok := m.Body.(PreVoteRequest); ok && m.From == "n3" {
				granted := PreVoteReply{request.BegunAt, true}
				reply := core.Message{From: m.To, To: "n3", Term: m.Term, Body: granted}
				c.network = append(c.network, delivery{c.now + delay, Message{Message: reply}})
			}
		}
		c.run(time.Second)
	}
}

// The leader is being removed, and one voter is left. A read at a learner sees every command that
// this voter has completed, even if the leader has no acknowledgement from it.
func TestReadWithOneVoterLeft(t *testing.T) {
	c := newCluster(t, 3, 2, Settings{NoEarlyCommit: true})
	c.want("a learner", nil, c.change("n1", time.Second, AddLearner, "n3"))
	c.run(100 * time.Millisecond)
	c.change("n1", 5*time.Second, Remove, "n1")
	c.until("n1 has appended that", func() bool {
		config := c.nodes["n1"].Status().Configuration
		return !config.Member("n1")
	})
	c.watch = func(m Message) { // late or lost
		_, news := m.Body.(core.AppendRequest)
		_, answer := m.Body.(core.AppendReply)
		c.cut[[2]NodeID{m.From, m.To}] = news && m.To == "n3" || answer && m.From == "n2"
	}
	c.network = slices.DeleteFunc(c.network, func(m delivery) bool { return m.To == "n3" })
	c.want("a command", nil, c.propose("n2", "a", time.Second))
	end := c.read("n3", time.Second)
	c.run(4 * delay)
	if _, ended := end(); ended && !slices.Contains(c.machine["n3"], "a") {
		t.Error("a read at n3 does not see what n2 has answered")
	}
	c.watch = nil
	clear(c.cut)
	c.want("a read", nil, end)
	if !slices.Contains(c.machine["n3"], "a") {
		t.Error("the read at n3 misses the command")
	}
}

// A learner that was partitioned during its removal learns of it afterward. It cannot campaign,
// but it still sends pre-vote requests, and the replies tell it.
func TestRemovedLearner(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{})
	c.want("a learner", nil, c.change("n1", 5*time.Second, AddLearner, "n4"))
	c.run(time.Second)
	c.partition("n4")
	c.want("it is removed", nil, c.change("n1", 5*time.Second, Remove, "n4"))
	c.run(5 * time.Second)
	c.partition()
	c.until("it knows that it is no member", func() bool {
		return !c.nodes["n4"].r.membership.serves()
	})
}

// Followers that the quorum does not need still reply often enough to count as alive.
func TestSparedFollowersReply(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	for range 20 {
		c.run(100 * time.Millisecond)
		leader := c.nodes["n1"].r
		for _, p := range leader.Peers() {
			if leader.IsSilent(p) {
				t.Fatalf("%s has not replied since %v", p.ID, p.HeardAt)
			}
		}
	}
}

// The caller sleeps until the time that Tick returns.
func TestTickIsDueBeforeHeartbeatsAndDeadlines(t *testing.T) {
	leader, reader := soloLeader(t, "n1 n2 n3", Settings{}), soloFollower(t, "n1 n2 n3", Settings{})
	reader.read()
	for _, s := range []*solo{leader, reader} {
		if pause := s.node.Tick(s.now) - s.now; pause <= 0 || pause > s.node.Status().Heartbeat {
			t.Errorf("the next tick of a %s is due in %v", s.node.Status().Role, pause)
		}
	}
}

func TestEachRequestEndsAtItsOwnDeadline(t *testing.T) {
	for name, submit := range map[string]func(*solo, time.Duration) Ticket{
		"read":    func(s *solo, d time.Duration) Ticket { return s.node.Read(s.now, 0, d) },
		"command": func(s *solo, d time.Duration) Ticket { return s.node.Propose(s.now, nil, d) },
	} {
		s := newSolo(t, "n2", "n1 n2 n3", Settings{})
		var tickets []Ticket
		for i := range time.Duration(3) {
			tickets = append(tickets, submit(s, s.now+(i+1)*delay))
		}
		for _, ticket := range tickets {
			s.wantPending("a "+name+" before its deadline", ticket)
			s.wait(delay)
			s.wantOutcome("a "+name+" at its deadline", ticket, ErrUnavailable)
		}
	}
}
