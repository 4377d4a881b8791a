package core

import "testing"

// roleChanges is an extension that counts its calls.
type roleChanges int

func (n *roleChanges) RoleChanged() { *n++ }

func TestExtensionFollowsTheRoleAndTheLeader(t *testing.T) {
	var changes roleChanges
	c := node(0)
	c.Extension = &changes
	hear := func(log ...Term) { deliver(c, "n2", 3, AppendRequest{Entries: entries(1, log...)}) }
	for _, step := range []struct {
		name          string
		event         func()
		changes       roleChanges
		leader        NodeID
		hasLeadersLog bool
	}{
		{"a campaign", c.StartElection, 1, "", false},
		{"a second one, which wins", func() { lead(c) }, 2, "n1", false},
		{"stepping down", c.StepDown, 1, "", true},
		{"a later term", func() { deliver(c, "n2", 3, StaleReply{}) }, 1, "", false},
		{"a heartbeat", func() { hear() }, 1, "n2", false},
		{"an entry", func() { hear(3) }, 0, "n2", true},
		{"silence", func() { c.Now += c.ElectionTimeout }, 0, "", true},
	} {
		changes = 0
		step.event()
		if changes != step.changes || c.LeaderID() != step.leader {
			t.Errorf("after %s: %d changes, and leader %q", step.name, changes, c.LeaderID())
		}
		if got := c.HasLeadersLog(); got != step.hasLeadersLog {
			t.Errorf("after %s: HasLeadersLog is %v", step.name, got)
		}
	}
}

func TestRestore(t *testing.T) {
	c, config := node(2, 1, 1), &Configuration{Index: 3, Voters: five[:3]}
	c.Restore(5, 2, config)
	if c.Commit != 5 || c.Applied != 5 || c.Config != config {
		t.Errorf("commitIndex %d, lastApplied %d, configuration %v", c.Commit, c.Applied, c.Config)
	}
	if !c.Log.Has(5, 2) || c.Log.Has(5, 1) {
		t.Error("the log does not compare the term of the snapshot's last entry")
	}
}
