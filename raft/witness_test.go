package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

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
	c.until("a leader is elected", func() bool {
		return c.leader() != "" && len(c.machine["n2"]) == 16
	})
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
		saved := Saved{
			Term: 1, Lives: 1, LeaseFree: true,
			Snapshot: Snapshot{Index: 1, Term: 1, Config: old},
		}
		if i%2 == 0 {
			saved = Saved{
				Term: 1, Lives: 1, LeaseFree: true,
				Entries: []Entry{{Index: 1, Term: 1, Config: &old}},
			}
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
	c.until("n1 leads a later term", func() bool {
		s := c.nodes["n1"].Status()
		return s.Role == Leader && s.Term > 2
	})
}

func TestWitnessStaysWhenVotersAreReplaced(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3 n4, witnesses n4", Settings{})
	change := s.change(Replace, "n1", "n2", "n4")
	for range 3 {
		s.acknowledge("n2", "n3")
	}
	s.wantOutcome("the change", change, nil)
	s.wantConfig("afterward", "n1 n2 n4, witnesses n4")
}

// ErrOverloaded would invite the client to retry at the witness.
func TestWitnessIsNeverOverloaded(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3, witnesses n2", Settings{MaxRequestBytes: perRequest})
	first, second := s.read(), s.read()
	s.flush()
	s.wantOutcome("the first read", first, ErrNotServing)
	s.wantOutcome("the second read", second, ErrNotServing)
}

func TestWitnessThatIsNotNeededWaitsForTheHeartbeat(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3, witnesses n3", Settings{})
	s.wait(time.Millisecond)
	s.acknowledge("n3")
	s.propose()
	wantSentTo[core.AppendRequest](t, "a command", s.flush(), "n2")
	wantSentTo[core.AppendRequest](t, "its commit", s.acknowledge("n2"))
}

func TestWitnessThatIsNeededGetsOneRequestAtOnce(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3, witnesses n3", Settings{})
	s.elect()
	s.waitForReplies()
	s.wait(time.Millisecond)
	sent := s.receive("n3", core.AppendReply{Success: true, PrevIndex: 1, Match: 1})
	wantSentTo[core.AppendRequest](t, "without n2", sent, "n3")
	wantSentTo[core.AppendRequest](t, "before the reply", s.wait(time.Millisecond))
}

func TestOnlyAFutureWitnessIsProbed(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	s.change(AddVoter, "n4")
	s.flush()
	wantSentTo[core.AppendRequest](t, "for a future voter", s.wait(time.Millisecond))

	s = soloLeader(t, "n2 n3, outgoing n1 n2 n3", Settings{})
	change := &Change{Kind: AddWitness, Nodes: []NodeID{"n1"}}
	s.receive("n2", ProposeRequest{Config: 1, Commands: []Command{{Seq: 1, Change: change}}})
	wantSentTo[TimeoutNow](t, "after the leader's removal", s.acknowledge("n2", "n3"), "n2")
	wantSentTo[core.AppendRequest](t, "for the leader itself", s.wait(time.Millisecond))
}

func TestWitnessGetsNoEntryBeforeItsRoleIsCommitted(t *testing.T) {
	s := soloLeader(t, "n1 n2", Settings{})
	s.change(AddWitness, "n3")
	s.flush()
	s.receive("n3", core.AppendReply{Success: true})
	s.wantConfig("after its reply", "n1 n2, learners n3, witnesses n3")
	sent := s.receive("n3", core.AppendReply{PrevIndex: 3, Match: 1, MatchTerm: 1})
	if entries := firstSent[core.AppendRequest](t, sent).Entries; len(entries) > 0 {
		t.Errorf("the witness gets %+v", entries)
	}
}

func TestWitnessGetsAllCommittedEntries(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3 n4 n5, witnesses n2", Settings{})
	s.acknowledge("n2") // the request that has announced the commit of the no-op
	s.propose()
	s.flush()
	s.acknowledge("n3", "n4")
	sent := s.wait(s.node.Status().Heartbeat)
	sent = slices.DeleteFunc(sent, func(m Message) bool { return m.To != "n2" })
	if entries := firstSent[core.AppendRequest](t, sent).Entries; len(entries) != 1 {
		t.Errorf("the witness gets %+v, want the entry that n5 still lacks", entries)
	}
}

// witnessIsNeeded returns a leader that has just sent its no-op to the witness n3, because n2 does
// not reply.
func witnessIsNeeded(t *testing.T) *solo {
	s := newSolo(t, "n1", "n1 n2 n3, witnesses n3", Settings{})
	s.elect()
	s.waitForReplies()
	wantSentTo[core.AppendRequest](t, "without n2", s.replyLater(1), "n3")
	return s
}

// replyLater has n3 acknowledge an index after a millisecond.
func (s *solo) replyLater(match Index) []Message {
	s.wait(time.Millisecond)
	return s.receive("n3", core.AppendReply{Success: true, Match: match})
}

func TestWitnessGetsNoRequestForAnOldReply(t *testing.T) {
	s := witnessIsNeeded(t)
	s.propose()
	s.flush()
	wantSentTo[core.AppendRequest](t, "the reply of a busy witness", s.replyLater(0))
	wantSentTo[core.AppendRequest](t, "a duplicate", s.replyLater(1))
	wantSentTo[core.AppendRequest](t, "a reply with progress", s.replyLater(2), "n3")
}

func TestWitnessGetsLostEntriesAfterAHeartbeat(t *testing.T) {
	s := witnessIsNeeded(t)
	s.wait(s.node.Status().Heartbeat)
	wantSentTo[core.AppendRequest](t, "the reply of a busy witness", s.replyLater(0))
	wantSentTo[core.AppendRequest](t, "the reply to the heartbeat", s.replyLater(1), "n3")
}

// A witness that needs compacted entries is never paused, because it gets no entries.
func TestBusyWitnessThatNeedsASnapshot(t *testing.T) {
	s := witnessIsNeeded(t)
	s.receive("n3", core.AppendReply{PrevIndex: 1})
	s.replyLater(0)
	if sent := s.replyLater(0); len(sent) > 0 {
		t.Errorf("a further reply causes %+v", sent)
	}
}
