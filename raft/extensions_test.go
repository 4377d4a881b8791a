package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// Tests of the smaller extensions: transfer, lease, lag, early commit, thrift, timing and witness.

// A leadership transfer finishes before any election timeout (thesis §3.10).
func TestTransfer(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.want("a transfer to n2", nil, c.change("n3", time.Second, Lead, "n2"))
	if took := c.until("n2 leads", func() bool { return c.leads("n2") }); took > 0 || c.nodes["n2"].Status().Term != 2 {
		t.Errorf("n2 leads %v later in term %d", took, c.nodes["n2"].Status().Term)
	}
	c.want("a transfer to any other node", nil, c.change("n2", time.Second, Lead))
	if c.leads("n2") {
		t.Error("n2 still leads")
	}
}

// A transfer to an unresponsive or lagging node is rejected, and the leader stays.
func TestTransferToIneligibleTarget(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{})
	c.partition("n3")
	c.run(time.Second)
	c.want("a transfer to an unreachable node", ErrUnreachable, c.change("n1", time.Second, Lead, "n3"))
	c.want("a transfer to a non-member", ErrNoVoter, c.change("n1", time.Second, Lead, "n4"))
	c.want("a command", nil, c.propose("n1", "a", time.Second))
	if s := c.nodes["n1"].Status(); s.Role != Leader || s.Term != 1 {
		t.Errorf("n1 is %v in term %d", s.Role, s.Term)
	}
}

// A leader appends nothing during a transfer, or its target might never catch up.
func TestTransferHoldsCommandsBack(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.cut[[2]NodeID{"n1", "n2"}] = true
	c.propose("n1", "a", time.Second)
	c.change("n1", 5*time.Second, Lead, "n2")
	c.until("n1 starts the transfer", func() bool { return c.nodes["n1"].r.transfer.target == "n2" })
	last := c.nodes["n1"].Status().Last
	end := c.propose("n3", "b", 10*time.Second)
	c.run(3 * delay)
	if n := c.nodes["n1"].Status().Last; n != last {
		t.Errorf("n1 appended %d entries during the transfer", n-last)
	}
	c.partition()
	c.want("the command", nil, end)
}

// If the target becomes unreachable, the leader steps down and the transfer fails.
func TestTransferToALostNode(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.partition("n2")
	end := c.change("n1", 5*time.Second, Lead, "n2")
	c.want("a command", nil, c.propose("n1", "a", 2*time.Second))
	c.want("the transfer", ErrUnreachable, end)
}

// A transfer does not wait for a change of members at the same node.
func TestTransferDuringMembershipChange(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{})
	c.partition("n4")
	c.change("n1", 5*time.Second, AddVoter, "n4")
	c.run(time.Second)
	c.want("another change", ErrChanging, c.change("n1", time.Second, Remove, "n2"))
	c.want("a transfer", nil, c.change("n1", time.Second, Lead))
}

// While a lease holds, no other node leads, and reads need no messages (thesis §6.4.1).
func TestLease(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	if took := c.want("a read", nil, c.read("n1", time.Second)); took > 0 {
		t.Errorf("a read takes %v", took)
	}
	c.partition("n1")
	for c.leader("n1") == "" {
		c.run(time.Millisecond)
		if v := c.nodes["n1"].View(); c.leader("n1") != "" && c.now < v.LeasedUntil {
			t.Fatalf("another leader %v before the lease ends", v.LeasedUntil-c.now)
		}
	}
	c.want("a read after the lease", ErrUnavailable, c.read("n1", 10*time.Millisecond))
}

// The lease expires before the followers' promises do, by the allowed clock drift. A restarted
// follower keeps any promise that it may have made.
func TestPromises(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	n1, n2 := c.nodes["n1"].View(), c.nodes["n2"].r
	if margin := n2.lease.boundUntil - n1.LeasedUntil; margin < 20*time.Millisecond {
		t.Errorf("the lease ends %v before the promise", margin)
	}
	c.start("n2")
	c.inject("n3", "n2", 1, PreVoteRequest{7, core.VoteRequest{LastIndex: 99, LastTerm: 1}})
	if m := last[PreVoteReply](c, "n2"); m != (PreVoteReply{BegunAt: 7}) {
		t.Errorf("the restarted follower replied %+v, want a denial", m)
	}
}

// A leader has no lease during a transfer, because the target does not wait for promises to expire.
func TestNoLeaseInATransfer(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{Leases: true})
	c.partition("n2")
	c.do("n1", func(n *Node) {
		if !n.r.holdsLease() {
			t.Fatal("there is no lease")
		}
		n.Change(c.now, Change{Kind: Lead, Nodes: []NodeID{"n2"}}, c.now+time.Second)
		n.Take(c.now)
		if n.r.holdsLease() {
			t.Error("there still is a lease")
		}
	})
}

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
	if !n1.isCaughtUp("n2") || n1.isCaughtUp("n3") {
		t.Errorf("caught up: n2 %v, n3 %v; want true, false", n1.isCaughtUp("n2"), n1.isCaughtUp("n3"))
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
		for n1.isCaughtUp("n3") && c.now-began < time.Second {
			c.run(time.Millisecond)
			n1.Progress("n3").HeardAt = n1.Now
		}
		enough := max(n1.ElectionTimeout, n1.replyTimeout()) + n1.Heartbeat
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
			_ = n.Step(c.now, Message{Message: core.Message{From: "n1", To: "n2", Term: 1, Body: request}, Quiet: true})
		})
	}
	if m := last[core.AppendReply](c, "n2"); m.PrevIndex != 99 || m.Success {
		t.Errorf("the last reply is %+v, want a rejection", m)
	}
}

// A follower learns that its own command is committed no later than the leader does. It has to wait
// for the leader's commit index only with leases, or without early commit if the two are not a
// majority.
func TestEarlyCommit(t *testing.T) {
	for _, test := range []struct {
		nodes    int
		settings Settings
		delays   time.Duration
	}{
		{3, Settings{}, 2},
		{3, Settings{NoEarlyCommit: true}, 2},
		{3, Settings{Leases: true}, 4},
		{5, Settings{}, 3},
		{5, Settings{NoEarlyCommit: true}, 4},
	} {
		c := newCluster(t, test.nodes, test.nodes, test.settings)
		took := c.want("a command", nil, c.propose("n2", "a", time.Second))
		if took != test.delays*delay {
			t.Errorf("%d nodes, %+v: a command took %v", test.nodes, test.settings, took)
		}
	}
}

// If a follower has committed an entry because the leader reported it as synced, a read at any node
// sees that entry, even if the leader no longer receives messages from that follower.
func TestReadsSeeWhatOthersHaveCommitted(t *testing.T) {
	for _, at := range []NodeID{"n1", "n3"} {
		c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
		done := c.propose("n2", "a", time.Second)
		c.run(delay)
		c.cut[[2]NodeID{"n2", "n1"}] = true
		c.want("a command", nil, done)
		if index := c.nodes["n2"].Status().Commit; c.nodes["n1"].Status().Commit >= index {
			t.Fatal("the leader has committed the entry too")
		}
		// n3 confirms the term, but its acknowledgements are lost: the leader still cannot commit.
		c.network = nil
		c.watch = func(m Message) {
			_, acknowledges := m.Body.(core.AppendReply)
			c.cut[[2]NodeID{"n3", "n1"}] = acknowledges
		}
		_, err := c.result(c.read(at, 80*time.Millisecond))
		if err == nil && !slices.Contains(c.machine[at], "a") {
			t.Errorf("a read at %s misses a write that the leader has not committed", at)
		}
		c.watch, c.cut[[2]NodeID{"n3", "n1"}] = nil, false
		c.want("a read at "+string(at), nil, c.read(at, time.Second))
		if !slices.Contains(c.machine[at], "a") {
			t.Errorf("a read at %s misses the write", at)
		}
	}
}

// A former leader that restarts with other settings does not change early commit for its old term.
func TestSettingsOfAFormerLeader(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{NoEarlyCommit: true})
	c.inject("n1", "n2", 1, ReadRequest{Round: 1}) // this message has EarlyCommit set
	if c.nodes["n2"].r.earlyCommit.isOn {
		t.Error("n2 counts a copy that need not be on disk")
	}
}

// Without early commit, a leader sends entries while it syncs them. With early commit, followers
// count its copy, so it syncs first.
func TestAppendsBeforeTheSync(t *testing.T) {
	for _, alone := range []bool{false, true} {
		c := newCluster(t, 3, 3, Settings{NoEarlyCommit: alone})
		n1 := c.nodes["n1"]
		n1.Propose(c.now, []byte("a"), c.now+time.Second)
		if b := n1.Take(c.now); len(b.Messages) == 0 || b.SendFirst != alone {
			t.Errorf("NoEarlyCommit %v: SendFirst is %v", alone, b.SendFirst)
		}
	}
}

// A follower counts its own copy of an entry only when that is on disk.
func TestEarlyCommitAfterTheSync(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	i := c.nodes["n2"].Status().Last + 1
	e := Entry{Index: i, Term: 1, Command: []byte("x"), Request: core.RequestID{Node: "n2", Seq: 1}}
	c.do("n2", func(n *Node) {
		_ = n.Step(c.now, Message{Message: core.Message{From: "n1", To: "n2", Term: 1, Body: core.AppendRequest{PrevIndex: i - 1, PrevTerm: 1, Entries: []Entry{e}}}, EarlyCommit: true})
		_ = n.Step(c.now, Message{Message: core.Message{From: "n3", To: "n2", Term: 1, Body: core.AppendReply{Success: true, Match: i}}})
		if n.Status().Commit == i {
			t.Error("the entry is committed before the sync")
		}
	})
	if c.nodes["n2"].Status().Commit != i {
		t.Error("the entry is not committed after the sync")
	}
}

// An acknowledgement from an earlier term says nothing about the current leader's log.
func TestOldAcknowledgement(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.do("n2", func(n *Node) {
		_ = n.Step(c.now, Message{Message: core.Message{From: "n5", To: "n2", Term: 0, Body: core.AppendReply{Success: true, Match: 100}}})
	})
	if c.nodes["n2"].r.earlyCommit.match["n5"] == 100 {
		t.Error("the stale acknowledgement was counted")
	}
}

// A transfer without a target changes the leader once, even if the node that receives the request
// has lost contact with the leader.
func TestAnyOtherLeader(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.cut[[2]NodeID{"n1", "n2"}] = true
	c.until("n2 misses the leader", func() bool { return !c.nodes["n2"].Status().HasLeader })
	end := c.change("n2", 5*time.Second, Lead)
	c.run(100 * time.Millisecond)
	clear(c.cut)
	c.want("another leader", nil, end)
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
			if !n1.isSpared(id) {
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
	if r.setTimeouts(); r.ElectionTimeout < 400*time.Millisecond || r.Heartbeat < 100*time.Millisecond {
		t.Errorf("round trips of 400 ms, and a timeout of %v", r.ElectionTimeout)
	}
	c.setRoundTrip("n1", 2*delay, 0)
	for i := range 100 { // these messages were delayed by a process pause
		late := Stamp{SentAt: 1, Echo: r.Now - 3*time.Second}
		r.observe(&Message{Message: core.Message{From: c.ids[1+i%2], Term: 1}, Stamp: late})
		r.Now += time.Millisecond
	}
	if r.ElectionTimeout > 2*DefaultMinElectionTimeout {
		t.Errorf("after messages that took three seconds, the timeout is %v", r.ElectionTimeout)
	}
}

// A witness votes and has neither commands nor state. Its copy counts when another voter is
// missing.
func TestWitness(t *testing.T) {
	c := newCluster(t, 3, 2, small)
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n3"))
	c.fill(15)
	c.run(time.Second)
	for _, e := range c.nodes["n3"].View().Log {
		if len(e.Command) > 0 {
			t.Errorf("the witness has the command %q", e.Command)
		}
	}
	c.want("a request to it", ErrNotServing, c.propose("n3", "a", time.Second))
	c.partition("n2")
	c.want("a command without n2", nil, c.propose("n1", "b", 5*time.Second))
	c.partition("n1")
	c.run(5 * time.Second)
	if leader := c.leader("n1"); leader != "" {
		t.Errorf("%s leads without the command that n1 and the witness have committed", leader)
	}
	c.partition()
	c.until("a leader is elected", func() bool { return c.leader() != "" && len(c.machine["n2"]) == 16 })
	c.want("a command with all", nil, c.propose("n2", "c", 10*time.Second))
	c.want("the witness goes", nil, c.change("n1", 5*time.Second, Remove, "n3"))
	c.want("and comes back as a voter", ErrWitness, c.change("n1", 5*time.Second, AddVoter, "n3"))
}

// While all full nodes are caught up, a witness has no entry that one of them lacks, so it never
// has to deny them its vote.
func TestWitnessVotesForTheOther(t *testing.T) {
	c := newCluster(t, 3, 2, Settings{})
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n3"))
	c.run(time.Second)
	c.cut[[2]NodeID{"n1", "n2"}] = true
	c.propose("n1", "a", time.Second)
	c.run(20 * time.Millisecond)
	c.partition("n1")
	c.until("n2 leads", func() bool { return c.leads("n2") })
}

// A witness has only entries that all caught-up voters have, so it can vote for any of them. Here
// the leader fails with a command that no other node has, and two full nodes continue with the
// witness.
func TestWitnessDoesNotOutvoteTheState(t *testing.T) {
	c := newCluster(t, 5, 4, Settings{})
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n5"))
	c.partition("n3", "n4")
	c.run(2 * time.Second)
	c.cut[[2]NodeID{"n1", "n2"}] = true
	c.propose("n1", "a", time.Second)
	c.run(20 * time.Millisecond)
	c.partition("n1", "n3")
	c.until("another leads", func() bool { return c.leader("n1", "n3") != "" })
	c.want("a command", nil, c.propose("n2", "b", 5*time.Second))
}

// Two full nodes and a witness survive the loss of one full node and a crash of the other during a
// write, because the witness gets no entry before the leader has synced it.
func TestWitnessWithLeaderCrash(t *testing.T) {
	c := newCluster(t, 3, 2, Settings{NoEarlyCommit: true})
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n3"))
	c.partition("n2")
	c.want("a command without n2", nil, c.propose("n1", "a", 5*time.Second))
	c.run(time.Second)
	n1 := c.nodes["n1"]
	n1.Propose(c.now, []byte("b"), c.now+time.Second)
	if b := n1.Take(c.now); b.SendFirst { // the leader sends, and crashes before its sync
		for _, m := range b.Messages {
			c.send(m)
		}
	}
	c.start("n1")
	c.until("n1 leads again", func() bool { return c.leads("n1") })
}

// With more than three voters, any one may fail at any time, because a witness gets no entry unless
// its copy commits it. Here the leader fails after it has briefly reached only the witness.
func TestWitnessWithPartition(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{})
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n4"))
	c.run(time.Second)
	c.partition("n1", "n4")
	c.propose("n1", "a", time.Second)
	c.until("n1 steps down", func() bool { return !c.leads("n1") })
	c.partition("n1")
	c.until("another one leads", func() bool { return c.leader("n1") != "" })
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

// Only one of five voters may be a witness. So each committed command is on another node that can
// lead, even if the leader has long been cut off from one voter, has lost another, and then fails.
func TestOneWitness(t *testing.T) {
	c := newCluster(t, 5, 3, Settings{})
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n4"))
	if _, err := c.result(c.change("n1", 5*time.Second, AddWitness, "n5")); err != nil {
		c.want("a voter instead", nil, c.change("n1", 5*time.Second, AddVoter, "n5"))
	}
	write := func() {
		for range 20 {
			c.want("a command", nil, c.propose("n1", "a", 5*time.Second))
			c.run(50 * time.Millisecond)
		}
	}
	lose := func(a, b NodeID) { c.cut[[2]NodeID{a, b}], c.cut[[2]NodeID{b, a}] = true, true }
	lose("n1", "n2")
	write()
	for _, id := range c.ids {
		lose("n3", id)
	}
	write()
	c.partition("n1", "n3")
	c.until("another leads", func() bool { return c.leader("n1", "n3") != "" })
	c.want("a command", nil, c.propose("n5", "b", 5*time.Second))
}

// A cluster that an earlier release gave two witnesses still works, and can be reduced to one.
func TestTwoWitnessesFromEarlierRelease(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	old := Configuration{Index: 1, Voters: c.ids, Witnesses: c.ids[3:]}
	for i, id := range c.ids {
		saved := Saved{HardState: HardState{Term: 1}, Lives: 1, LeaseFree: true, Snapshot: Snapshot{Index: 1, Term: 1, Config: old}}
		if i%2 == 0 {
			saved = Saved{HardState: HardState{Term: 1}, Lives: 1, LeaseFree: true, Entries: []Entry{{Index: 1, Term: 1, Config: &old}}}
		}
		c.disks[id] = &disk{saved}
		c.start(id)
	}
	c.until("a leader is elected", func() bool { return c.leader() != "" })
	c.want("a command", nil, c.propose("n1", "a", 5*time.Second))
	c.want("one witness goes", nil, c.change("n1", 5*time.Second, Remove, "n5"))
	c.want("and does not come back", ErrTooFewVoters, c.change("n1", 5*time.Second, AddWitness, "n5"))
}

// A node that rejoins as a witness must not conclude from a log without commands that its own
// commands were never executed.
func TestCommandOfFormerVoter(t *testing.T) {
	c := newCluster(t, 4, 4, Settings{})
	for _, id := range c.ids[:3] {
		c.cut[[2]NodeID{id, "n4"}] = true // n4 can send but not receive
	}
	end := c.propose("n4", "a", time.Minute)
	c.until("it is executed", func() bool { return len(c.machine["n1"]) == 1 })
	c.want("n2 leads", nil, c.change("n1", 5*time.Second, Lead, "n2"))
	c.want("n4 goes", nil, c.change("n2", 5*time.Second, Remove, "n4"))
	c.change("n2", 5*time.Second, AddWitness, "n4")
	c.run(100 * time.Millisecond)
	c.partition()
	c.want("the command", ErrUnknown, end)
}

// A follower acknowledges to proposers only entries that it has from the current leader.
func TestAcknowledgeLeadersLog(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.partition("n2")
	end := c.nodes["n2"].Status().Last
	e := Entry{Index: end + 1, Term: 1, Command: []byte("x"), Request: core.RequestID{Node: "n4", Seq: 1}}
	c.inject("n1", "n2", 1, core.AppendRequest{PrevIndex: end, PrevTerm: 1, Entries: []Entry{e}})
	c.inject("n5", "n2", 1, core.AppendReply{Success: true, Match: end + 1})
	c.watch = func(m Message) {
		if _, ok := m.Body.(core.AppendReply); ok && m.To == "n4" {
			t.Error("n2 acknowledged an entry that this leader may not have")
		}
	}
	c.inject("n3", "n2", 2, core.AppendRequest{PrevIndex: end, PrevTerm: 1})
	if match := c.nodes["n2"].r.earlyCommit.match; len(match) > 0 {
		t.Errorf("acknowledgements of the old term still count: %v", match)
	}
}

// A new leader does not treat nodes as lagging before they can have replied. Here only the witness
// receives its messages before it fails, and the other full node must still be able to lead.
func TestWitnessOfANewLeader(t *testing.T) {
	c := newCluster(t, 3, 2, Settings{})
	c.want("a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n3"))
	c.run(time.Second)
	c.cut[[2]NodeID{"n2", "n1"}] = true
	c.change("n1", time.Second, Lead, "n2")
	c.until("n2 leads", func() bool { return c.leads("n2") })
	c.run(2 * time.Millisecond)
	c.partition("n2")
	c.until("n1 leads a later term", func() bool { s := c.nodes["n1"].Status(); return s.Role == Leader && s.Term > 2 })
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
	c.until("it knows that it is no member", func() bool { return !c.nodes["n4"].r.serves() })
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
