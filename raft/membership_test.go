package raft

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

// All voters but one are replaced, and the new voters continue without the old ones (§6).
func TestReplaceVoters(t *testing.T) {
	c := newCluster(t, 5, 3, Settings{})
	c.want("a command", nil, c.propose("n1", "a", time.Second))
	c.want("other voters", nil, c.change("n2", 10*time.Second, Replace, "n1", "n4", "n5"))
	c.partition("n4", "n5")
	c.until("n4 or n5 leads", func() bool { return c.leader("n1") != "" })
	leader := c.leader("n1")
	c.want("another command", nil, c.propose(leader, "b", time.Second))
	if got := c.machine[leader]; !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("%s has %v", leader, got)
	}
}

// A change takes three log entries: the new nodes as learners, the joint configuration, and the new
// one. Each is committed before the next is appended.
func TestStepsOfAChange(t *testing.T) {
	c := newCluster(t, 5, 3, Settings{})
	var steps []string
	last := Index(0)
	c.watch = func(Message) {
		v := c.nodes["n1"].View()
		g := &v.Configuration
		if g.Index == last {
			return
		}
		if last > v.Commit {
			t.Errorf("%v follows before %d is committed", g, last)
		}
		last = g.Index
		steps = append(steps, g.String())
	}
	c.want("other voters", nil, c.change("n1", 10*time.Second, Replace, "n1", "n2", "n4"))
	if v := c.nodes["n1"].View(); len(core.InForce(v.Configurations, v.Commit).Outgoing) > 0 {
		t.Error("the change succeeded while the committed configuration was still joint")
	}
	want := []string{"n1 n2 n3, learners n4", "n1 n2 n4, outgoing n1 n2 n3", "n1 n2 n4"}
	if !slices.Equal(steps, want) {
		t.Errorf("the steps are %q", steps)
	}
}

// A configuration takes effect when it is appended, and is reverted when its entry is truncated
// (§6), with or without snapshots.
func TestLostConfiguration(t *testing.T) {
	for _, settings := range []Settings{{}, {SnapshotEntries: 1, TrailingBytes: 1}} {
		c := newCluster(t, 5, 3, settings)
		c.changeAlone(nil, AddVoter, "n4")
		g := c.nodes["n1"].Status().Configuration
		if !slices.Equal(g.Learners, []NodeID{"n4"}) {
			t.Fatalf("the leader's configuration is %v", &g)
		}
		other := Entry{Index: g.Index, Term: 2}
		c.inject("n2", "n1", 2, core.AppendRequest{PrevIndex: g.Index - 1, PrevTerm: 1, Entries: []Entry{other}})
		if g := c.nodes["n1"].Status().Configuration; g.Index != 0 {
			t.Errorf("the old leader still uses the configuration %v", &g)
		}
	}
}

// A new voter gets its vote only when it has caught up, because until then it could not help to
// commit. A node that never catches up stays a learner.
func TestCatchUpFirst(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{CatchUp: time.Second})
	c.partition("n4")
	end := c.change("n1", 10*time.Second, AddVoter, "n4")
	c.run(500 * time.Millisecond)
	if c.want("a command meanwhile", nil, c.propose("n1", "a", time.Second)) > 50*time.Millisecond {
		t.Error("the lagging new voter delays commands")
	}
	c.want("an unreachable voter", ErrBehind, end)
	c.run(time.Second)
	if g := c.nodes["n2"].Status().Configuration; g.String() != "n1 n2 n3, learners n4" {
		t.Errorf("in the end there are %v", &g)
	}
}

// A learner that was caught up and then partitioned gets no vote until it has caught up again, even
// though it responds. Here its snapshot is dropped.
func TestLearnerThatWasAway(t *testing.T) {
	config := small
	config.CatchUp = time.Second
	c := newCluster(t, 4, 3, config)
	c.want("a learner", nil, c.change("n1", time.Second, AddLearner, "n4"))
	c.run(100 * time.Millisecond)
	c.partition("n4")
	c.fill(35)
	c.partition()
	c.watch = func(m Message) {
		_, c.cut[[2]NodeID{"n1", "n4"}] = m.Body.(InstallSnapshot)
	}
	c.run(time.Second)
	c.want("its vote", ErrBehind, c.change("n1", 5*time.Second, Promote, "n4"))
}

// Invalid changes are rejected, and changes that are already in effect succeed.
func TestChanges(t *testing.T) {
	c := newCluster(t, 5, 3, Settings{CatchUp: time.Second})
	for _, v := range []struct {
		want error
		Change
	}{
		{nil, Change{Kind: AddVoter, Nodes: []NodeID{"n2"}}},
		{nil, Change{Kind: Remove, Nodes: []NodeID{"n4"}}},
		{ErrMember, Change{Kind: AddLearner, Nodes: []NodeID{"n2"}}},
		{ErrMember, Change{Kind: AddWitness, Nodes: []NodeID{"n2"}}},
		{ErrNoMember, Change{Kind: Promote, Nodes: []NodeID{"n4"}}},
		{nil, Change{Kind: AddLearner, Nodes: []NodeID{"n4"}}},
		{nil, Change{Kind: Promote, Nodes: []NodeID{"n4"}}},
		{nil, Change{Kind: Remove, Nodes: []NodeID{"n4"}}},
	} {
		c.want(string(v.Kind)+" "+string(v.Nodes[0]), v.want, c.change("n3", 5*time.Second, v.Kind, v.Nodes...))
	}
	c.run(time.Second)
	c.partition("n4")
	first := c.change("n1", 5*time.Second, AddVoter, "n4")
	c.run(3 * delay)
	c.want("a second change at once", ErrChanging, c.change("n2", 5*time.Second, AddLearner, "n5"))
	c.partition()
	c.want("the first one", nil, first)

	c = newCluster(t, 3, 3, Settings{CatchUp: time.Second})
	c.partition("n3")
	c.run(time.Second)
	c.want("a removal that leaves no live majority", ErrBehind, c.change("n1", 5*time.Second, Remove, "n2"))
}

// A removed leader leads until its removal is committed, and then transfers its leadership (§6).
func TestRemoveLeader(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.want("the leader's removal", nil, c.change("n2", 5*time.Second, Remove, "n1"))
	took := c.until("another leader", func() bool { return !c.leads("n1") && c.leader() != "" })
	if took > 50*time.Millisecond {
		t.Errorf("the transfer took %v", took)
	}
	c.want("a request to it", ErrNotServing, c.propose("n1", "a", time.Second))
	c.run(2 * time.Second)
	if s := c.nodes["n1"].Status(); s.Role != Follower || c.nodes[c.leader()].Status().Term != s.Term {
		t.Errorf("the removed leader is a %v in term %d", s.Role, s.Term)
	}
}

// A node that was partitioned during its removal learns of it from its peers, and refuses clients.
func TestRemovedWhileAway(t *testing.T) {
	c := newCluster(t, 4, 4, Settings{})
	c.partition("n4")
	c.want("a removal", nil, c.change("n1", 5*time.Second, Remove, "n4"))
	c.run(time.Second)
	c.partition()
	c.until("n4 knows", func() bool {
		_, err := c.result(c.read("n4", 50*time.Millisecond))
		return err == ErrNotServing
	})
}

// A change is executed once, however often it is retransmitted and whatever has changed since. The
// requesting node learns the outcome from the log.
func TestChangeIsMadeOnce(t *testing.T) {
	c := newCluster(t, 4, 4, Settings{})
	var request Message
	c.watch = func(m Message) {
		if _, ok := m.Body.(ProposeRequest); ok && m.From == "n4" && request.Body == nil {
			request = m
			for _, id := range c.ids[:3] {
				c.cut[[2]NodeID{id, "n4"}] = true // n4 can send but not receive
			}
		}
	}
	remove := c.change("n4", time.Minute, Remove, "n3")
	config := func(id NodeID) *Configuration { g := c.nodes[id].Status().Configuration; return &g }
	c.until("n3 is removed", func() bool { return !config("n1").Member("n3") })
	c.want("n3 comes back", nil, c.change("n1", 5*time.Second, AddVoter, "n3"))
	c.inject(request.From, request.To, request.Term, request.Body)
	c.run(time.Second)
	c.want("n2 leads", nil, c.change("n1", 5*time.Second, Lead, "n2"))
	c.partition()
	c.want("the removal", nil, remove)
	c.run(time.Second)
	if !config("n2").Votes("n3") {
		t.Errorf("n3 is removed once more: %v", config("n2"))
	}
}

// Once the joint configuration is committed, the next leader completes the change. The requesting
// node must not retransmit it, because it may have been undone since.
func TestDecidedChange(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	end := c.change("n3", 5*time.Second, Remove, "n5")
	c.until("it is decided", func() bool {
		v := c.nodes["n3"].View()
		return len(core.InForce(v.Configurations, v.Applied).Outgoing) > 0
	})
	c.network = nil
	c.partition("n1")
	c.watch = func(m Message) {
		request, _ := m.Body.(ProposeRequest)
		if slices.ContainsFunc(request.Commands, func(c Command) bool { return c.Change != nil }) {
			t.Errorf("%s retransmitted the change", m.From)
		}
	}
	c.propose("n3", "a", time.Second) // this retransmits all undecided requests
	c.want("a change whose leader is lost", nil, end)
	if c.leader("n1") == "n3" {
		t.Error("n3 became the leader, so the test checks nothing")
	}
}

// A configuration from before a request does not answer that request, even if it matches.
func TestOldChangeIsNoAnswer(t *testing.T) {
	c := newCluster(t, 4, 4, Settings{})
	c.partition("n4")
	c.want("n3 goes", nil, c.change("n1", 5*time.Second, Remove, "n3"))
	c.want("n3 comes back", nil, c.change("n1", 5*time.Second, AddVoter, "n3"))
	c.partition()
	again := c.change("n4", 500*time.Millisecond, Remove, "n3")
	c.until("the request finishes", func() bool {
		c.network = slices.DeleteFunc(c.network, func(d delivery) bool { _, is := d.Body.(ProposeRequest); return is })
		_, ended := again()
		return ended
	})
	c.want("a removal that matches only an earlier entry", ErrUnknown, again)
	c.partition("n1")
	c.want("a leader that may have been deposed", ErrUnknown, c.change("n1", 20*time.Millisecond, AddVoter, "n2"))
}

// If the entry that makes a node a witness is lost, that node must have received no entries. It
// would lack their commands, and be indistinguishable from a full node.
func TestForgottenWitness(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{})
	for range 5 {
		c.want("a command", nil, c.propose("n1", "a", time.Second))
	}
	c.run(200 * time.Millisecond)
	c.changeAlone([]NodeID{"n4"}, AddWitness, "n4")
	c.run(1500 * time.Millisecond)
	c.partition()
	c.run(time.Second)
	c.want("it becomes a voter", nil, c.change(c.leader(), 5*time.Second, AddVoter, "n4"))
	c.want("a read", nil, c.read("n4", time.Second))
	if n := len(c.machine["n4"]); n != 5 {
		t.Errorf("n4 serves a read with %d of 5 commands", n)
	}
}

// A future witness that did not catch up in time may have a log without commands. So it can only
// become a witness, never a full member.
func TestLateWitness(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{CatchUp: time.Second})
	end := c.change("n1", 5*time.Second, AddWitness, "n4")
	c.until("it is named", func() bool { g := c.nodes["n1"].Status().Configuration; return g.Witness("n4") })
	c.partition("n4")
	c.want("a witness that is away", ErrBehind, end)
	c.partition()
	c.run(time.Second)
	c.want("it learns", ErrWitness, c.change("n1", 5*time.Second, AddLearner, "n4"))
	c.want("it is a voter", ErrWitness, c.change("n1", 5*time.Second, AddVoter, "n4"))
	c.want("it votes alone", ErrWitness, c.change("n1", 5*time.Second, Replace, "n4"))
	c.want("it is a witness", nil, c.change("n1", 5*time.Second, AddWitness, "n4"))
}

// A future witness that has never responded is not recorded as one, and can take any role later.
func TestWitnessThatNeverAnswers(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{CatchUp: time.Second})
	c.partition("n4")
	c.want("a witness that does not answer", ErrBehind, c.change("n1", 5*time.Second, AddWitness, "n4"))
	c.partition()
	c.want("it is a voter", nil, c.change("n1", 5*time.Second, AddVoter, "n4"))
}

// A delayed command of a removed node is not executed, even after the node has rejoined, because
// the node has reported a definite failure. That holds even if the removal has been compacted.
func TestCommandOfRemovedNode(t *testing.T) {
	for _, config := range []Settings{{}, {SnapshotEntries: 1, TrailingBytes: 1}} {
		c := newCluster(t, 4, 4, config)
		var late Message
		c.watch = func(m Message) {
			if _, ok := m.Body.(ProposeRequest); ok && late.Body == nil {
				late = m
			}
		}
		c.cut[[2]NodeID{"n4", "n1"}] = true
		end := c.propose("n4", "a", 5*time.Second)
		c.want("a removal", nil, c.change("n1", 5*time.Second, Remove, "n4"))
		c.want("a command that was sent", ErrNotServing, end)
		c.partition()
		c.want("rejoining", nil, c.change("n1", 5*time.Second, AddLearner, "n4"))
		c.want("another command", nil, c.propose("n1", "b", time.Second))
		c.run(time.Second)
		c.inject(late.From, late.To, late.Term, late.Body)
		c.run(time.Second)
		if len(c.machine["n1"]) != 1 {
			t.Errorf("executed %v, want only b", c.machine["n1"])
		}
	}
}

// A node has at most one pending change of each kind. A thousand would occupy the cluster long
// after their clients had timed out.
func TestManyChangesAtOnce(t *testing.T) {
	c := newCluster(t, 4, 4, Settings{})
	c.partition("n4")
	first := c.change("n2", 5*time.Second, Remove, "n4")
	for range 1000 {
		c.want("a change like it", ErrChanging, c.change("n2", 5*time.Second, Remove, "n4"))
	}
	c.want("a transfer", nil, c.change("n2", 5*time.Second, Lead, "n3"))
	c.want("the first one", nil, first)
}

// A change that a node requested before its removal may still be executed afterward.
func TestChangeOfRemovedNode(t *testing.T) {
	c := newCluster(t, 5, 4, Settings{})
	c.partition("n5")
	removal := c.change("n1", 5*time.Second, Remove, "n4")
	later := c.change("n4", 5*time.Second, AddVoter, "n5")
	c.want("the node's removal", nil, removal)
	c.want("its own change", ErrUnknown, later)
	c.partition()
	c.until("it is made", func() bool { g := c.nodes["n1"].Status().Configuration; return g.Votes("n5") })
}

// Compaction also discards old configurations.
func TestOldConfigurationsAreForgotten(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{SnapshotEntries: 10, TrailingBytes: 1})
	for range 30 {
		c.want("n4 comes", nil, c.change("n1", 5*time.Second, AddLearner, "n4"))
		c.want("n4 goes", nil, c.change("n1", 5*time.Second, Remove, "n4"))
	}
	if v := c.nodes["n1"].View(); len(v.Configurations) > len(v.Log)+1 {
		t.Errorf("%d configurations, and %d entries", len(v.Configurations), len(v.Log))
	}
}

// A change that waits for another one does not delay the commands of the node that requested it.
func TestCommandsPassWaitingChanges(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{})
	quiet := c.want("a command", nil, c.propose("n2", "x", time.Second))
	c.change("n1", time.Second, Remove, "n5")
	c.until("both majorities are needed", func() bool { return len(c.nodes["n1"].Status().Configuration.Outgoing) > 0 })
	waits := c.change("n2", 5*time.Second, AddLearner, "n5")
	if took := c.want("a command", nil, c.propose("n2", "y", time.Second)); took > 3*quiet {
		t.Errorf("a command took %v after a change, and %v without one", took, quiet)
	}
	if took, err := c.result(waits); took > time.Second/4 {
		t.Errorf("the change took %v: %v", took, err)
	}
}

// A voter that has only just crashed does not count for the quorum of a new configuration.
func TestChangeThatWouldLoseTheQuorum(t *testing.T) {
	for _, ch := range []Change{
		{Kind: Remove, Nodes: []NodeID{"n2"}},
		{Kind: Remove, Nodes: []NodeID{"n1"}},
		{Kind: Replace, Nodes: []NodeID{"n1", "n3"}},
		{Kind: Promote, Nodes: []NodeID{"n4"}},
	} {
		c := newCluster(t, 4, 3, Settings{CatchUp: 300 * time.Millisecond})
		c.want("a learner", nil, c.change("n1", time.Second, AddLearner, "n4"))
		c.run(100 * time.Millisecond)
		c.partition("n3", "n4")
		c.network = nil
		c.want(string(ch.Kind), ErrBehind, c.request("n1", ch))
		c.want("a command", nil, c.propose("n1", "a", time.Second))
		c.want("the removal of the dead voter", nil, c.change("n1", time.Second, Remove, "n3"))
	}
}

// The replies that a change waits for take one round trip, however rare heartbeats are.
func TestChangeAsksForReplies(t *testing.T) {
	c := newCluster(t, 5, 5, Settings{MinElectionTimeout: 3 * time.Second})
	c.run(3 * time.Second)
	if took := c.want("a removal", nil, c.change("n1", time.Second, Remove, "n2")); took > 10*delay {
		t.Errorf("it took %v", took)
	}
}

// Until a leader has committed an entry of its term, a configuration of an earlier leader that it
// has never seen may still win.
func TestChangeWaitsForTheFirstCommit(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3", Settings{})
	s.elect()
	s.change(AddLearner, "n4")
	s.waitForReplies()
	s.wantConfig("before the first commit", "n1 n2 n3")
	s.acknowledge("n2")
	s.wantConfig("after the first commit", "n1 n2 n3, learners n4")
}

// A change that names the leader is no transfer to it, and waits for its turn like any other.
func TestChangeWaitsForThePoll(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	s.wait(time.Millisecond)
	first, second := s.change(Remove, "n3"), s.change(AddVoter, "n1")
	s.flush()
	s.wait(time.Millisecond)
	for range 4 { // the poll, and three configurations
		s.acknowledge("n2")
	}
	s.wantOutcome("the first change", first, nil)
	s.wantOutcome("the second change", second, nil)
}

// A voter that is being removed may have the only log that can win (thesis §4.2.2).
func TestVoterCampaignsUntilItsRemovalIsCommitted(t *testing.T) {
	for isCommitted, want := range map[bool]Role{false: Candidate, true: Follower} {
		s := soloFollower(t, "n1 n3, outgoing n1 n2 n3", Settings{})
		s.receive("n1", s.nextConfig("n1 n3"))
		if isCommitted {
			s.receive("n1", s.commitAll())
		}
		s.wait(soloTimeout)
		s.grantPreVotes()
		s.wantRole(fmt.Sprint("committed: ", isCommitted), want)
	}
}

// A node that is wrongly told of its removal refuses its clients.
func TestNotMemberNeedsACurrentConfiguration(t *testing.T) {
	s := soloFollower(t, "n2 n3 n4, outgoing n1 n2 n5", Settings{})
	s.receive("n1", s.nextConfig("n2 n3 n4"))
	wantSentTo[NotMember](t, "before the commit", s.receive("n5", ReadRequest{}))
	s.receive("n1", s.commitAll())
	wantSentTo[NotMember](t, "after the commit", s.receive("n5", ReadRequest{}), "n5")
	wantSentTo[NotMember](t, "for a member", s.receive("n3", ReadRequest{}))
	wantSentTo[NotMember](t, "for the removed leader", s.receive("n1", ReadRequest{}))
	wantSentTo[NotMember](t, "in reply to another", s.receive("n5", NotMember{}))
	s.wait(soloTimeout)
	wantSentTo[NotMember](t, "without a leader", s.receive("n5", ReadRequest{}))
}

func TestLeaderOverridesNotMember(t *testing.T) {
	s := newSolo(t, "n2", "n1 n2 n3", Settings{})
	s.receive("n3", NotMember{})
	refused := s.read()
	for range 2 {
		s.receive("n1", core.AppendRequest{})
	}
	s.wantOutcome("a read after NotMember", refused, ErrNotServing)
	read, round := s.startRead()
	s.receive("n1", ReadReply{Round: round, Index: 1})
	s.wantOutcome("a read with a leader", read, nil)
}

// Their node sends them to the next leader, so they would be executed twice.
func TestDeposedLeaderForgetsItsChanges(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	s.wait(time.Millisecond)
	started := Command{Seq: 1, Change: &Change{Kind: Remove, Nodes: []NodeID{"n3"}}}
	queued := Command{Seq: 2, Change: &Change{Kind: AddLearner, Nodes: []NodeID{"n4"}}}
	s.receive("n2", ProposeRequest{Config: 1, Commands: []Command{started, queued}})
	s.receiveIn(3, "n2", core.StaleReply{})
	s.elect()
	s.waitForReplies()
	s.acknowledge("n2", "n3")
	s.wantConfig("as the leader of a later term", "n1 n2 n3")
}

func TestRemovalLeavesAQuorumWithTheState(t *testing.T) {
	for _, config := range []string{"n1", "n1 n2 n3, witnesses n3"} {
		s := soloLeader(t, config, Settings{})
		removal := s.change(Remove, "n1")
		s.flush()
		s.acknowledge(s.peers()...)
		s.wantOutcome("a removal from "+config, removal, ErrTooFewVoters)
	}
}

func TestRemovedLeaderWithoutASuccessorStepsDown(t *testing.T) {
	s := soloLeader(t, "n2, outgoing n1 n2", Settings{})
	s.step(s.message("n2", core.AppendReply{Success: true, Match: 3}))
	s.node.Lost(s.now, "n2")
	s.flush()
	s.wantRole("after its removal", Follower)
}

// The leader replicates to a removed node until that can know its removal to be committed.
func TestRemovedNodeGetsTheCommit(t *testing.T) {
	s := soloLeader(t, "n1 n2, outgoing n1 n2 n3", Settings{})
	s.acknowledge("n2")
	heartbeat := s.node.Status().Heartbeat
	wantSentTo[core.AppendRequest](t, "just after the commit", s.wait(heartbeat), "n2", "n3")

	s = soloLeader(t, "n1 n2, outgoing n1 n2 n3", Settings{})
	for range 2 * lagSamples {
		s.receive("n2", core.AppendReply{Success: true, Match: 2})
		wantSentTo[core.AppendRequest](t, "before a late commit", s.wait(heartbeat), "n2", "n3")
	}
}

func TestNodeRefusesRequestsOnceItsRemovalIsAppended(t *testing.T) {
	s := soloFollower(t, "n1 n3, learners n2", Settings{})
	s.receive("n1", s.nextConfig("n1 n3"))
	command := s.propose()
	s.flush()
	s.wantOutcome("a command", command, ErrNotServing)
}

func TestNotMemberHoldsOnlyWithoutALeader(t *testing.T) {
	for name, findLeader := range map[string]func(*solo){
		"the same leader": func(s *solo) { s.receive("n1", s.commitAll()) },
		"a new leader":    func(s *solo) { s.followNewLeader("n1") },
		"itself":          func(s *solo) { s.wait(time.Minute) },
	} {
		s := soloFollower(t, "n2, learners n1", Settings{})
		s.now += time.Minute
		s.step(s.message("n1", NotMember{}))
		refused := s.propose()
		findLeader(s)
		s.wantOutcome("without a leader", refused, ErrNotServing)
		if s.propose(); s.node.Status().Requests != 1 {
			t.Errorf("with %s, the node refuses a command", name)
		}
	}
}

// No leader tells a removed node the fate of its requests.
func TestRemovedNodeEndsItsRequests(t *testing.T) {
	s := soloFollower(t, "n1 n3, learners n2", Settings{NoEarlyCommit: true})
	command, read := s.propose(), s.read()
	s.flush()
	s.receive("n1", s.nextConfig("n1 n3"))
	wantSentTo[PreVoteRequest](t, "with requests", s.wait(2*soloTimeout), "n1", "n3")
	s.receive("n3", NotMember{})
	s.wantPending("after one report", command)
	s.receive("n1", NotMember{})
	s.wantOutcome("the command", command, ErrUnknown)
	s.wantOutcome("the read", read, ErrNotServing)
	wantSentTo[PreVoteRequest](t, "without requests", s.wait(2*soloTimeout))
}

// The node has had its leader when the report arrived, although the report's term has ended that.
func TestNotMemberOfALaterTermIsIgnored(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	s.receiveIn(3, "n3", NotMember{})
	command := s.propose()
	s.flush()
	s.wantPending("a command", command)
}

// The entry that would complete the change is in the snapshot, so the node never applies it.
func TestSnapshotEndsAJointChange(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	removal := s.change(Remove, "n3")
	s.flush()
	joint := s.nextConfig("n1 n2, outgoing n1 n2 n3")
	joint.Entries[0].Request = core.RequestID{Node: "n2", Seq: uint64(removal)}
	s.receive("n1", joint)
	s.followNewLeader("n1")
	s.wantPending("in the joint configuration", removal)
	s.receive("n1", InstallSnapshot{Index: 9, Term: 3, Config: *configFromText(8, "n1 n2")})
	s.wantOutcome("after the snapshot", removal, ErrUnknown)
}
