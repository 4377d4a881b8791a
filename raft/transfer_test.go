package raft

import (
	"testing"
	"time"
)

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
