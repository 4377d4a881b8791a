package raft

import (
	"testing"
	"time"

	"maelraft/raft/core"
)

var newN3 = NodeID("n3").WithIncarnation(0xa7)

// add starts a node on an empty disk.
func (c *cluster) add(id NodeID) {
	c.ids, c.disks[id] = append(c.ids, id), &disk{}
	c.start(id)
}

// replaceN3 partitions n3, and gives its name and its vote to a new incarnation.
func (c *cluster) replaceN3() {
	c.Helper()
	c.add(newN3)
	c.partition("n3")
	c.want("the removal of a dead voter", nil, c.change("n2", time.Second, Remove, "n3"))
	c.want("its successor", nil, c.change("n2", time.Second, AddVoter, newN3))
	c.run(time.Second)
}

func TestNamesAndIncarnations(t *testing.T) {
	if newN3 != "n3@00000000000000a7" || newN3.Name() != "n3" {
		t.Errorf("%s has the name %s", newN3, newN3.Name())
	}
	if next := newN3.WithIncarnation(1 << 63); next.Incarnation() != "8000000000000000" {
		t.Errorf("%s has the incarnation %s", next, next.Incarnation())
	}
	for _, id := range []NodeID{
		"", "n3", "raft@host1", "n3@a7", "n3@", "@00000000000000a7", "n3@00000000000000A7",
		"n3@0000000x000000a7", "n3@000000000000000a7", "raft@10.10.10.10:7000",
	} {
		if id.Name() != string(id) || id.Incarnation() != "" {
			t.Errorf("%q is split into %q and %q", id, id.Name(), id.Incarnation())
		}
	}
}

// IDs that merely contain "@" are different names.
func TestPlainIDsWithAt(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	for _, id := range []NodeID{"n3@host1", "n3@host2"} {
		c.add(id)
		c.want(string(id), nil, c.change("n1", time.Second, AddVoter, id))
	}
}

func TestOneMemberPerName(t *testing.T) {
	c := newCluster(t, 4, 3, Settings{})
	newN4 := NodeID("n4").WithIncarnation(1)
	c.add(newN3)
	c.add(newN4)
	for _, ch := range []Change{
		{Kind: AddLearner, Nodes: []NodeID{newN3}},
		{Kind: AddVoter, Nodes: []NodeID{newN3}},
		{Kind: AddWitness, Nodes: []NodeID{newN3}},
		{Kind: Replace, Nodes: []NodeID{"n1", "n2", newN3}},
		{Kind: Replace, Nodes: []NodeID{"n1", "n4", newN4}},
	} {
		c.want(string(ch.Kind), ErrNameTaken, c.request("n2", ch))
	}
	c.replaceN3()
	c.want("the old incarnation", ErrNameTaken, c.change("n1", time.Second, AddLearner, "n3"))
	c.want("its second removal", nil, c.change("n1", time.Second, Remove, "n3"))
	if g := c.nodes["n1"].Status().Configuration; g.Named("n3") != newN3 || g.Named("n4") != "" {
		t.Errorf("the configuration is %v", &g)
	}
}

func TestMessageForOtherIncarnation(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.add(newN3)
	for to, at := range map[NodeID]NodeID{"n3": newN3, newN3: "n3"} {
		n := c.nodes[at]
		m := core.Message{From: "n1", To: to, Term: 9, Body: core.AppendRequest{}}
		err := n.Step(c.now, Message{Message: m})
		if b := n.Take(c.now); err != nil || len(b.Messages) > 0 || n.Status().Term == 9 {
			t.Errorf("%s handled a message for %s: %v, %v", at, to, err, b.Messages)
		}
	}
}

func TestOldIncarnationDoesNotCount(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.replaceN3()
	c.partition("n1")
	c.propose("n1", "a", time.Second)
	before := c.nodes["n1"].Status()
	c.do("n1", func(n *Node) { // past the rule that ignores a replaced node
		reply := core.AppendReply{Success: true, PrevIndex: before.Commit, Match: before.Last}
		n.r.Core.Step(core.Message{From: "n3", To: "n1", Term: before.Term, Body: reply})
	})
	if c.nodes["n1"].Status().Commit != before.Commit {
		t.Error("the acknowledgement of n3 committed an entry")
	}

	c.do("n1", func(n *Node) { n.r.StartElection() })
	c.inject("n3", "n1", before.Term+1, core.VoteReply{Granted: true})
	if c.leads("n1") {
		t.Error("the vote of n3 elected a leader")
	}
	c.inject(newN3, "n1", before.Term+1, core.VoteReply{Granted: true})
	if !c.leads("n1") {
		t.Error("the vote of the member did not count")
	}
}

// The old disk comes back, even with a later term. The leader stays, and the old node learns of its
// removal.
func TestOldDiskComesBack(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.replaceN3()
	term := c.nodes["n1"].Status().Term
	c.disks["n3"].saved.Term += 5
	c.start("n3")
	c.partition()
	c.run(3 * time.Second)
	if !c.leads("n1") || c.nodes["n1"].Status().Term != term {
		t.Errorf("n1 is now %+v", c.nodes["n1"].Status())
	}
	c.want("a read at the old node", ErrNotServing, c.read("n3", time.Second))
	if n := c.sent["raft.NotMember"]; n > 100 {
		t.Errorf("n3 was notified %d times", n)
	}
}

// A node that has missed a replacement still follows the new incarnation when that leads.
func TestNewIncarnationLeadsStaleNode(t *testing.T) {
	c := newCluster(t, 3, 3, Settings{})
	c.inject(newN3, "n2", 5, core.AppendRequest{})
	if s := c.nodes["n2"].Status(); s.Leader != newN3 {
		t.Errorf("n2 follows %q", s.Leader)
	}
}

// A node that has missed a change may be needed to elect a new member, or to confirm its reads.
func TestStaleNodeRepliesToNewMembers(t *testing.T) {
	s := soloFollower(t, "n1 n2 n3", Settings{})
	wantSentTo[ReadReply](t, "a new name", s.receive("n4", ReadRequest{}), "n4")
	wantSentTo[ReadReply](t, "under another leader", s.receive(newN3, ReadRequest{}))
	s.wait(soloTimeout)
	vote := core.VoteRequest{LastIndex: 9, LastTerm: 2}
	wantSentTo[core.VoteReply](t, "without a leader", s.receiveIn(3, newN3, vote), newN3)
	s.receive(newN3, core.AppendRequest{})
	wantSentTo[ReadReply](t, "under that leader", s.receive(newN3, ReadRequest{}), newN3)
}
