package raft

import (
	"testing"
	"time"

	"maelraft/raft/core"
)

// Nodes with default settings elect a leader, commit its entries, and replace it when it is lost.
func TestElectionCommitAndFailover(t *testing.T) {
	ids := []NodeID{"n1", "n2", "n3"}
	nodes := map[NodeID]*Node{}
	for i, id := range ids {
		node, err := New(Settings{ID: id, Members: ids, Seed: uint64(i + 1)}, Saved{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		nodes[id] = node
	}
	var now time.Duration
	var underWay []Message
	until := func(what string, is func() bool) {
		for end := now + 10*time.Second; !is(); now += time.Millisecond {
			if now > end {
				t.Fatalf("10 s without %s", what)
			}
			arrived := underWay
			underWay = nil
			for _, m := range arrived {
				if to := nodes[m.To]; to != nil {
					if err := to.Step(now, m); err != nil {
						t.Fatal(err)
					}
				}
			}
			for _, n := range nodes {
				n.Tick(now)
				for b := n.Take(now); !b.Empty(); b = n.Take(now) {
					n.Saved(b)
					underWay = append(underWay, b.Messages...)
				}
			}
		}
	}
	var leader *Node
	for range 2 {
		until("a leader", func() bool {
			for _, n := range nodes {
				if n.Status().Role == Leader {
					leader = n
				}
			}
			return leader != nil
		})
		index := leader.r.Append(Entry{Command: []byte("x"), Request: core.RequestID{Node: "n1", Seq: 1}})
		until("a commit at all nodes", func() bool {
			for _, n := range nodes {
				if n.Status().Commit < index {
					return false
				}
			}
			return true
		})
		delete(nodes, leader.r.ID)
		leader = nil
	}
}
