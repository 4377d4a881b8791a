package raft

import (
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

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
		_ = n.Step(c.now, Message{
			From: "n1", To: "n2", Term: 1,
			Body: core.AppendRequest{PrevIndex: i - 1, PrevTerm: 1, Entries: []Entry{e}}, EarlyCommit: true,
		})
		_ = n.Step(c.now, Message{
			From: "n3", To: "n2", Term: 1,
			Body: core.AppendReply{Success: true, Match: i},
		})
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
		_ = n.Step(c.now, Message{
			From: "n5", To: "n2", Term: 0,
			Body: core.AppendReply{Success: true, Match: 100},
		})
	})
	if c.nodes["n2"].r.earlyCommit.match["n5"] == 100 {
		t.Error("the stale acknowledgement was counted")
	}
}

// A follower acknowledges to proposers only entries that it has from the current leader.
func TestAcknowledgeLeadersLog(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	c.partition("n2")
	end := c.nodes["n2"].Status().Last
	e := Entry{
		Index: end + 1, Term: 1, Command: []byte("x"),
		Request: core.RequestID{Node: "n4", Seq: 1},
	}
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

// The Match of a rejection is only a hint where to retry.
func TestRejectionCommitsNothingEarly(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3 n4 n5", Settings{})
	s.receive("n1", s.nextEntry("n2"))
	s.receive("n3", core.AppendReply{PrevIndex: 4, Match: 3, MatchTerm: 1})
	s.wantCommit("after a rejection", 2)
	s.acknowledge("n3")
	s.wantCommit("after an acknowledgement", 3)
}

// Neither the setting nor the sync of an earlier leader says what the current one has on disk.
func TestEarlierLeaderCommitsNothingEarly(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{NoEarlyCommit: true})
	late := s.message("n3", core.AppendRequest{})
	late.Term, late.EarlyCommit = 1, true
	s.step(s.message("n1", s.nextEntry("n2")))
	s.deliver(late)
	s.wantCommit("after early commit in term 1", 2)

	late.EarlyCommit, late.Told = false, 3
	s.deliver(late)
	s.wantCommit("after a sync in term 1", 2)

	report := s.message("n1", core.AppendRequest{})
	report.Told = 3
	s.deliver(report)
	s.wantCommit("after a sync in term 2", 3)
}

// The proposer would count the follower's stale entries as copies of the leader's.
func TestStaleTailIsNotAcknowledgedToProposers(t *testing.T) {
	s := newSolo(t, "n2", "n1 n2 n3 n4 n5", Settings{}, Entry{Index: 2, Term: 1})
	e := Entry{Index: 3, Term: 2, Request: core.RequestID{Node: "n3", Seq: 1}}
	request := core.AppendRequest{PrevIndex: 2, PrevTerm: 2, Entries: []Entry{e}}
	for range 2 { // the first request turns early commit on
		wantSentTo[core.AppendReply](t, "a rejected request", s.receiveIn(2, "n1", request), "n1")
	}
}

// A proposer gets an acknowledgement once, and only if it needs that to commit.
func TestAcknowledgementsToProposers(t *testing.T) {
	const five = "n1 n2 n3 n4 n5"
	for _, test := range []struct {
		name, config string
		isOff, quiet bool
		want         []NodeID
	}{
		{name: "four voters", config: "n1 n2 n3 n4", want: []NodeID{"n1", "n3"}},
		{name: "three voters", config: "n1 n2 n3", want: []NodeID{"n1"}},
		{name: "no early commit", config: five, isOff: true, want: []NodeID{"n1"}},
		{name: "a spared follower", config: five, quiet: true},
	} {
		s := soloFollower(t, test.config, Settings{NoEarlyCommit: test.isOff})
		m := s.message("n1", s.nextEntry("n3"))
		m.Quiet = test.quiet
		wantSentTo[core.AppendReply](t, test.name, s.deliver(m), test.want...)
		wantSentTo[core.AppendReply](t, test.name+", repeated", s.receive("n1", m.Body), "n1")
	}
}

// A leader reports its sync only for a proposer whose copy then completes a quorum.
func TestSyncIsReportedToProposers(t *testing.T) {
	for _, test := range []struct {
		config   string
		settings Settings
		want     bool
	}{
		{"n1 n2 n3", Settings{NoEarlyCommit: true}, true},
		{"n1 n2 n3", Settings{}, false},
		{"n1 n2 n3", Settings{Leases: true}, false},
		{"n1 n2 n3 n4", Settings{NoEarlyCommit: true}, false},
		{"n1, learners n2", Settings{NoEarlyCommit: true}, false},
	} {
		s := soloLeader(t, test.config, test.settings)
		sent := s.receive("n2", ProposeRequest{Config: 1, Commands: []Command{{Seq: 1}}})
		if slices.ContainsFunc(sent, func(m Message) bool { return m.Told == 3 }) != test.want {
			t.Errorf("%+v: the leader sends %+v", test, sent)
		}
	}
}

// Without early commit, a batch waits for its sync unless it only replicates a leader's commands.
func TestBatchesThatWaitForTheSync(t *testing.T) {
	off := Settings{NoEarlyCommit: true, NoThrift: true}
	// A probe for a witness is the only AppendRequest that can outlast its leader within a batch.
	probing := func(t *testing.T) *solo {
		s := soloLeader(t, "n1 n2 n3", off)
		s.change(AddWitness, "n4")
		s.flush()
		s.tick(time.Millisecond)
		return s
	}
	for name, prepare := range map[string]func(*testing.T) *solo{
		"a configuration": func(t *testing.T) *solo {
			s := soloLeader(t, "n1 n2 n3", off)
			s.change(AddLearner, "n4")
			return s
		},
		"a reply": func(t *testing.T) *solo {
			s := soloLeader(t, "n1 n2 n3", off)
			s.propose()
			s.step(s.message("n2", ReadRequest{}))
			return s
		},
		"a new run": func(t *testing.T) *solo {
			forgotten := core.RequestID{Node: "n1", Seq: 5 * ticketsPerRun}
			s := newSolo(t, "n1", "n1 n2 n3", off, Entry{Index: 2, Term: 1, Request: forgotten})
			s.elect()
			s.step(s.message("n2", core.AppendReply{Success: true, Match: 3}))
			return s
		},
		"the lease marker": func(t *testing.T) *solo {
			s := soloFollower(t, "n1 n2 n3", off)
			s.receivePromise(2, "n1", soloTimeout/4)
			s.receive("n1", TimeoutNow{})
			s.receive("n1", core.VoteReply{Granted: true})
			s.tick(soloTimeout / 2)
			return s
		},
		"a former leader": func(t *testing.T) *solo {
			s := probing(t)
			s.tick(2 * soloTimeout)
			s.wantRole("without a quorum", Follower)
			return s
		},
		"a new term": func(t *testing.T) *solo {
			// Vote requests or a reply would hold the batch back too. So the next leader makes n1
			// the only member, and waives the reply.
			s := probing(t)
			alone := InstallSnapshot{Index: 9, Term: 3, Config: *configFromText(9, "n1")}
			m := s.message("n2", alone)
			m.Term, m.Quiet = 3, true
			s.step(m)
			s.tick(soloTimeout)
			s.wantRole("as the only voter", Leader)
			return s
		},
	} {
		t.Run(name, func(t *testing.T) {
			if b := prepare(t).take(); b.SendFirst || len(b.Messages) == 0 {
				t.Errorf("the batch is %+v, want messages after the sync", b)
			}
		})
	}
}

func TestHeartbeatToAWitnessNeedsNoSync(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3, witnesses n3", Settings{NoEarlyCommit: true})
	s.propose()
	s.tick(s.node.Status().Heartbeat)
	b := s.take()
	wantSentTo[core.AppendRequest](t, "with the heartbeat", b.Messages, "n2", "n3")
	if !b.SendFirst {
		t.Error("the command for n2 waits for the sync")
	}
}

// The follower's own settings do not say whether the leader has synced its copy.
func TestRestartedFollowerAwaitsTheLeadersSetting(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{NoEarlyCommit: true})
	s.receive("n1", s.nextEntry("n1"))
	s.settings.NoEarlyCommit = false
	s.restart()
	s.receive("n1", InstallSnapshot{Index: 1, Term: 1, Config: *s.config()})
	s.wantCommit("before the first AppendRequest", 1)
}

// The leader's report vouches only for its own copy, and it reaches other nodes than the proposer.
func TestReportedSyncIsOneCopy(t *testing.T) {
	for config, want := range map[string]Index{"n1 n2 n3": 3, "n1 n3 n4, learners n2": 2} {
		s := soloFollower(t, config, Settings{NoEarlyCommit: true})
		m := s.message("n1", s.nextEntry("n3"))
		m.Told = 3
		s.step(m)
		s.wantCommit(config+", before its own sync", 2)
		s.flush()
		s.wantCommit(config, want)
	}
}

func TestOnlyVoterCommitsWithoutEarlyCommit(t *testing.T) {
	s := soloLeader(t, "n1", Settings{NoEarlyCommit: true})
	command := s.propose()
	s.flush()
	s.wantOutcome("a command", command, nil)
}

// The probe of a future witness is the only request that a leader queues before it takes a batch.
func TestFormerLeaderSyncsBeforeItSends(t *testing.T) {
	s := soloLeader(t, "n1 n2", Settings{NoEarlyCommit: true})
	s.change(AddWitness, "n3")
	s.flush()
	s.tick(0)
	s.node.r.stepDown("a test")
	b := s.take()
	if len(bodiesInBatch[core.AppendRequest](b, "n3")) != len(b.Messages) || len(b.Messages) == 0 {
		t.Fatalf("the batch has %v", b.Messages)
	}
	if b.SendFirst {
		t.Error("a follower sends before it syncs")
	}
}
