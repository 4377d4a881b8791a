package core

import (
	"slices"
	"testing"
)

func TestMembers(t *testing.T) {
	g := Configuration{Voters: five[2:4], Outgoing: five[1:3], Learners: five[:1]}
	if got := g.Members(); !slices.Equal(got, five[:4]) {
		t.Errorf("the members are %v", got)
	}
	for i, id := range five {
		if g.Member(id) != (i < 4) || g.Votes(id) != slices.Contains(five[1:4], id) {
			t.Errorf("%s is a member: %v, and votes: %v", id, g.Member(id), g.Votes(id))
		}
	}
}

// "A server always uses the latest configuration in its log, regardless of whether the entry is
// committed" (§6).
func TestLatestConfigurationInTheLogIsCurrent(t *testing.T) {
	first := &Configuration{Index: 1, Voters: five[:4]}
	second := &Configuration{Index: 2, Voters: five[:3]}
	c := node(1)
	c.Load([]Entry{{Index: 1, Term: 1, Config: first}, {Index: 2, Term: 1, Config: second}})
	if c.Config != second {
		t.Errorf("after a restart: %v", c.Config)
	}
	deliver(c, "n2", 2, AppendRequest{PrevIndex: 1, PrevTerm: 1, Entries: entries(2, 2), Commit: 1})
	if c.Config != first {
		t.Errorf("after a conflict with the second: %v", c.Config)
	}
	c.Log.Compact(1)
	deliver(c, "n2", 2, AppendRequest{PrevIndex: 2, PrevTerm: 2, Entries: entries(3, 2)})
	if !slices.Equal(c.Configs, []*Configuration{first}) {
		t.Errorf("after a compaction, the node keeps %v", c.Configs)
	}
}

// Two nodes are a majority of the old three, but not of the new four.
func TestLeaderUsesAConfigurationAtOnce(t *testing.T) {
	c := New("n1", Configuration{Voters: five[:3]}, HardState{}, 1)
	lead(c)
	c.Append(Entry{Config: &Configuration{Index: 2, Voters: five[:4]}})
	b := c.TakeBatch()
	c.EntriesSaved(b.Entries)
	if len(b.Messages) != 3 {
		t.Errorf("sent %v, want one request to each peer", b.Messages)
	}
	if deliver(c, "n2", 1, AppendReply{Success: true, Match: 2}); c.Commit != 0 {
		t.Errorf("commitIndex is %d with two nodes of four", c.Commit)
	}
	if deliver(c, "n4", 1, AppendReply{Success: true, Match: 2}); c.Commit != 2 {
		t.Errorf("commitIndex is %d with three nodes of four", c.Commit)
	}
}

// The first configuration also stands in for the compacted ones before it.
func TestInForce(t *testing.T) {
	configs := []*Configuration{{Index: 2}, {Index: 4}, {Index: 5}}
	for i, want := range []Index{2, 2, 2, 2, 4, 5, 5} {
		if got := InForce(configs, Index(i)).Index; got != want {
			t.Errorf("at index %d: the configuration of entry %d, want %d", i, got, want)
		}
	}
}

// A caller may give a new node the configuration of a running cluster, which is ahead of its log.
func TestFirstConfigurationIsNeverDropped(t *testing.T) {
	c := New("n1", Configuration{Index: 7, Voters: five}, HardState{}, 1)
	deliver(c, "n2", 1, AppendRequest{Entries: entries(1, 1)})
	if c.Config.Index != 7 {
		t.Errorf("the node uses the configuration of entry %d", c.Config.Index)
	}
}
