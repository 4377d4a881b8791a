package raft

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"maelraft/raft/core"
)

func TestCatchUp(t *testing.T) {
	c := newCluster(t, 3, 3, small)
	c.partition("n3")
	c.fill(35)
	c.run(time.Second)
	if got := c.nodes["n1"].CatchUp(); !reflect.DeepEqual(got, CatchUp{Behind: []NodeID{"n3"}}) {
		t.Errorf("with n3 cut off: %+v", got)
	}

	c.watch = func(m Message) {
		if chunk, ok := m.Body.(InstallSnapshot); ok && chunk.Offset > 0 {
			c.cut[[2]NodeID{"n1", "n3"}] = true
		}
	}
	c.partition()
	c.until("the leader knows of a chunk", func() bool {
		sent := c.nodes["n1"].CatchUp().Transfers
		return len(sent) > 0 && sent[0].Received > 0
	})
	newest := c.nodes["n1"].View().Newest
	for _, id := range []NodeID{"n1", "n3"} {
		got := c.nodes[id].CatchUp().Transfers
		if len(got) != 1 || got[0].Received == 0 || got[0].Received >= newest.Size() {
			t.Fatalf("%s: %+v", id, got)
		}
		want := SnapshotTransfer{"n1", "n3", newest.Index, got[0].Received, newest.Size()}
		if got[0] != want {
			t.Errorf("%s: %+v, want %+v", id, got[0], want)
		}
	}

	c.watch = nil
	c.partition()
	c.until("n3 has caught up", func() bool {
		return !slices.Contains(c.nodes["n1"].CatchUp().Behind, "n3")
	})
	for id, n := range c.nodes {
		if got := n.CatchUp(); !reflect.DeepEqual(got, CatchUp{}) {
			t.Errorf("%s at the end: %+v", id, got)
		}
	}
}

func TestCatchUpOmitsAnInstalledSnapshot(t *testing.T) {
	s, _ := newSnapshotSender(t)
	s.stepIn(3, "n3", core.AppendReply{Success: true, Match: 3})
	if got := s.node.CatchUp().Transfers; len(got) > 0 {
		t.Errorf("the leader reports %+v", got)
	}
}
