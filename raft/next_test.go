package raft

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// The driver sets its timer by the Tick that precedes a turn's batches. Nodes get random inputs
// here, among them the changes that make a leader step down in a batch.
func TestBatchesStartNoTimer(t *testing.T) {
	ids := []NodeID{"a", "b", "c", "d"}
	succeeded := 0
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		nodes := map[NodeID]*Node{}
		for i, id := range ids {
			settings := Settings{
				ID: id, Members: ids, Seed: 10*seed + uint64(i), Leases: seed%2 == 0,
			}
			n, err := New(settings, Saved{}, 0)
			if err != nil {
				t.Fatal(err)
			}
			nodes[id] = n
		}
		var network []Message
		for now := time.Duration(0); now < 3*time.Second; now += time.Millisecond {
			n := nodes[ids[random.IntN(len(ids))]]
			if len(network) > 0 && random.IntN(10) > 0 {
				i := random.IntN(len(network))
				n = nodes[network[i].To]
				_ = n.Step(now, network[i])
				network = slices.Delete(network, i, i+1)
			} else {
				submitRandomly(random, n, now, ids)
			}
			next := n.Tick(now)
			for b := n.Take(now); !b.Empty(); b = n.Take(now) {
				n.Saved(b)
				network = append(network, b.Messages...)
				hasFailed := func(o Outcome) bool { return o.Err != nil }
				succeeded += len(slices.DeleteFunc(b.Outcomes, hasFailed))
			}
			if after := n.r.next(); after < next {
				t.Fatalf("seed %d, at %v: a batch has moved the next tick from %v to %v",
					seed, now, next, after)
			}
		}
	}
	if succeeded < 100 {
		t.Errorf("only %d requests have succeeded", succeeded)
	}
}

func submitRandomly(random *rand.Rand, n *Node, now time.Duration, ids []NodeID) {
	deadline := now + 300*time.Millisecond
	switch x := random.IntN(100); {
	case x < 5:
		n.Propose(now, []byte("x"), deadline)
	case x < 10:
		n.Read(now, 0, deadline)
	case x < 12:
		kind := []ChangeKind{Lead, Remove, AddVoter}[random.IntN(3)]
		n.Change(now, Change{Kind: kind, Nodes: []NodeID{ids[random.IntN(len(ids))]}}, deadline)
	}
}
