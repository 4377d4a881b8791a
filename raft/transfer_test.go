package raft

import (
	"fmt"
	"testing"
	"time"

	"maelraft/raft/core"
)

// A leadership transfer finishes before any election timeout (thesis §3.10).
func TestTransfer(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.want("a transfer to n2", nil, c.change("n3", time.Second, Lead, "n2"))
	took := c.until("n2 leads", func() bool { return c.leads("n2") })
	if took > 0 || c.nodes["n2"].Status().Term != 2 {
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
	c.want("a transfer to an unreachable node", ErrUnreachable,
		c.change("n1", time.Second, Lead, "n3"))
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

func TestTimeoutNowWaitsForTheWholeLog(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	s.propose()
	s.change(Lead, "n2")
	wantSentTo[TimeoutNow](t, "while n2 lacks an entry", s.flush())
	wantSentTo[TimeoutNow](t, "when n2 has it", s.acknowledge("n2", "n3"), "n2")
}

func TestTransferWaitsForTheNewConfiguration(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3 n4, outgoing n1 n2 n3", Settings{})
	s.elect()
	s.change(Lead, "n2")
	s.waitForReplies()
	wantSentTo[TimeoutNow](t, "in the joint configuration", s.acknowledge("n2", "n3"))
	wantSentTo[TimeoutNow](t, "before the new one is committed", s.acknowledge("n2"))
	wantSentTo[TimeoutNow](t, "afterward", s.acknowledge("n3"), "n2")
}

// A new entry would cost the target the votes of the nodes that have it.
func TestTransferHoldsAChangeBack(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3, learners n4", Settings{})
	s.wait(time.Millisecond)
	s.change(Promote, "n4")
	s.change(Lead, "n2")
	s.flush()
	s.acknowledge("n2", "n3")
	wantSentTo[TimeoutNow](t, "after the poll", s.wait(s.node.r.lag.window()), "n2")
	s.acknowledge("n4")
	s.wantConfig("during the transfer", "n1 n2 n3, learners n4")
}

// A new leader does not take a node for unreachable before that node can have replied.
func TestNewLeaderWaitsForItsTarget(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3", Settings{})
	s.elect()
	s.change(Lead, "n3")
	sent := append(s.acknowledge("n2", "n3"), s.waitForReplies()...)
	wantSentTo[TimeoutNow](t, "a requested transfer", sent, "n3")

	removal := Entry{Index: 2, Term: 1, Config: configFromText(2, "n2 n3 n4, witnesses n4")}
	s = newSolo(t, "n1", "n2 n3 n4, outgoing n1 n2 n3, witnesses n4", Settings{}, removal)
	s.elect()
	s.acknowledge("n2")
	s.node.Lost(s.now, "n2")
	sent = append(s.acknowledge("n4", "n3"), s.waitForReplies()...)
	wantSentTo[TimeoutNow](t, "a removed leader", sent, "n3")
}

func TestLeaderPicksATargetThatCanLead(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3 n4, witnesses n2", Settings{})
	s.elect()
	s.acknowledge("n2", "n4")
	s.change(Lead)
	wantSentTo[TimeoutNow](t, "beside a witness and a dead node", s.waitForReplies(), "n4")

	s = soloLeader(t, "n1", Settings{})
	transfer := s.change(Lead)
	s.flush()
	s.wantOutcome("a transfer by the only voter", transfer, ErrUnreachable)
}

// The target may have started its election, in which no promise holds. So the leader must not
// resume, even if there is no other target.
func TestTransferOutlastsItsOnlyTarget(t *testing.T) {
	s := soloLeader(t, "n1 n2", Settings{Leases: true})
	s.receivePromise(2, "n2", time.Second)
	s.change(Lead)
	wantSentTo[TimeoutNow](t, "the transfer", s.flush(), "n2")
	s.node.Lost(s.now, "n2")
	s.wait(soloTimeout / 2)
	s.wantLease("after the loss of the target", false)
	s.acknowledge("n2")
	s.wait(soloTimeout / 2)
	s.wantRole("at the deadline", Follower)
}

func TestOnlyAFullVoterObeysTimeoutNow(t *testing.T) {
	for config, want := range map[string]Role{
		"n1 n2 n3":                 Candidate,
		"n1 n2 n3, witnesses n2":   Follower,
		"n1 n3, learners n2":       Follower,
		"n1 n3, outgoing n1 n2 n3": Follower,
	} {
		s := soloFollower(t, config, Settings{})
		s.receiveIn(1, "n1", TimeoutNow{})
		s.wantRole("after a request of an earlier term", Follower)
		s.receive("n1", TimeoutNow{})
		s.wantRole(config, want)
	}
}

func TestTargetOfANewLeaderNeedsItsEarlierEntries(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3", Settings{}, Entry{Index: 2, Term: 1})
	s.elect()
	s.acknowledge("n2")
	s.receive("n3", core.AppendReply{Success: true, Match: 1})
	transfer := s.change(Lead, "n3")
	s.wait(soloTimeout / 2)
	s.acknowledge("n2")
	s.wantOutcome("a transfer to n3", transfer, ErrUnreachable)
}

func TestTransferToTheLeaderChangesNothing(t *testing.T) {
	s := soloLeader(t, "n1 n2 n3", Settings{})
	transfer := s.change(Lead, "n1")
	s.flush()
	s.wantRole("after the request", Leader)
	s.acknowledge("n2")
	s.wantOutcome("the transfer", transfer, nil)
}

// In the first term of a cluster, the leader has no earlier entry to require.
func TestTargetMustHaveAcknowledgedAnEntry(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2 n3", Settings{})
	s.disk = Saved{}
	s.restart()
	s.elect()
	s.acknowledge("n2")
	transfer := s.change(Lead, "n3")
	s.waitForReplies()
	s.acknowledge("n2")
	s.wantOutcome("a transfer to n3", transfer, ErrUnreachable)
}

// Two simultaneous requests each get their leader, one after the other.
func TestCrossedTransfersEnd(t *testing.T) {
	targets := [][]NodeID{nil, {"n1"}, {"n2"}, {"n3"}}
	for _, size := range []int{3, 5} {
		for _, at := range [][2]NodeID{{"n1", "n2"}, {"n2", "n3"}} {
			for i := range len(targets) * len(targets) {
				a, b := targets[i/len(targets)], targets[i%len(targets)]
				what := fmt.Sprintf("%d nodes, requests at %v for %v and %v", size, at, a, b)
				c := newCluster(t, size, size, Settings{})
				first, second := c.change(at[0], time.Hour, Lead, a...), c.change(at[1], time.Hour, Lead, b...)
				c.want(what, nil, first)
				c.want(what, nil, second)
				if c.run(200 * time.Millisecond); c.nodes["n1"].Status().Term > 4 {
					t.Errorf("%s: term %d", what, c.nodes["n1"].Status().Term)
				}
			}
		}
	}
}

// followNewLeader has a node follow the leader of the next term, and apply its no-op.
func (s *solo) followNewLeader(leader NodeID) []Message {
	request, term := s.nextEntry(""), s.node.Status().Term+1
	request.Entries[0].Term, request.Commit = term, request.Entries[0].Index
	return s.receiveIn(term, leader, request)
}

// A target that never wins must not cost every leader its term. Other changes cost no election.
func TestTransferIsTriedByThreeLeaders(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	removal, transfer := s.change(Remove, "n3"), s.change(Lead, "n3")
	s.flush()
	for range maxTransfers {
		s.wantPending("the transfer", transfer)
		for range 5 { // a retransmission does not count
			s.wait(soloTimeout / 4)
			s.receive("n1", s.commitAll())
		}
		s.followNewLeader("n1")
	}
	s.wantOutcome("the transfer", transfer, ErrUnknown)
	s.wantPending("the removal", removal)
}

// A request counts only the leaders that are elected after it has been sent.
func TestTransferIsNotFulfilledByAnEarlierLeader(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	transfer := s.change(Lead, "n1")
	s.flush()
	s.receive("n1", s.commitAll())
	wantSentTo[ProposeRequest](t, "under another leader", s.followNewLeader("n3"), "n3")
	s.wantPending("under another leader", transfer)

	s = soloFollower(t, "n1 n2 n3", Settings{})
	transfer = s.change(Lead)
	s.flush()
	s.receiveIn(3, "n3", core.StaleReply{})
	wantSentTo[ProposeRequest](t, "after a term without a leader", s.followNewLeader("n1"), "n1")
	s.wantPending("after a term without a leader", transfer)
	s.followNewLeader("n3")
	s.followNewLeader("n1")
	s.wantOutcome("when the node to be replaced leads again", transfer, ErrUnknown)
}

// The last leader may have appended a refusal.
func TestTransferAwaitsItsAnswerInTheLog(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	transfer := s.change(Lead, "n3")
	s.flush()
	s.followNewLeader("n1")
	s.followNewLeader("n1")
	s.receiveIn(5, "n1", s.commitAll())
	s.wantPending("before the new leader has committed an entry", transfer)
}

// A leader may have acted on a change without answering it. A command has no such effects.
func TestChangeThatWasSentHasAnUnknownOutcome(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	command, sent := s.propose(), s.change(AddVoter, "n4")
	s.flush()
	unsent := s.change(Lead)
	removal := s.nextConfig("n1 n3")
	removal.Entries[0].Term, removal.Commit = 3, 3
	s.receiveIn(3, "n1", removal)
	s.wantOutcome("the change", sent, ErrUnknown)
	s.wantOutcome("a change that was not sent", unsent, ErrNotServing)
	s.wantOutcome("the command", command, ErrNotServing)
}
