package raft

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// A node that starts from an old copy of its storage does not take the entry of a forgotten request
// for the result of a new one, even with the same seed. It moves on to unused tickets, and serves
// later requests.
func TestOldCopyOfTheStorage(t *testing.T) {
	const node = "n2"
	for forgotten := 1; forgotten <= 8; forgotten++ {
		for _, seed := range []uint64{0, uint64(forgotten)} {
			c := newCluster(t, 3, 3, Settings{})
			copied := c.disks[node].saved
			c.startWithSeed(node, 0)
			for i := range forgotten {
				c.want("a forgotten command", nil, c.propose(node, fmt.Sprint(i), time.Second))
			}
			run := c.nodes[node].Status().Life
			c.disks[node].saved = copied
			c.startWithSeed(node, seed)
			clear(c.outcomes) // they are listed by ticket
			_, err := c.result(c.propose(node, "new", 5*time.Second))
			c.want("a later command", nil, c.propose(node, "later", 5*time.Second))
			if err == nil && !slices.Contains(c.machine[node], "new") {
				t.Errorf("seed %d: a command succeeded, but is not among %q", seed, c.machine[node])
			}
			if now := c.nodes[node].Status().Life; now != run+1 {
				t.Errorf("seed %d: after %d forgotten commands in run %d, the node is in run %d",
					seed, forgotten, run, now)
			}
		}
	}
}

// The forgotten entry is in the node's own log when it becomes the leader, and no message has shown
// it. Its term tells it apart.
func TestOldCopyOfTheRunNumberAtALeader(t *testing.T) {
	const node = "n1"
	c := newCluster(t, 1, 1, Settings{})
	runs := c.disks[node].saved.Lives
	c.startWithSeed(node, 0)
	c.want("a forgotten command", nil, c.propose(node, "old", 5*time.Second))
	c.disks[node].saved.Lives = runs
	c.startWithSeed(node, 0)
	clear(c.outcomes)
	outcome, err := c.result(c.propose(node, "new", 5*time.Second))
	if err == nil && !slices.Contains(c.machine[node], "new") {
		t.Errorf("a command has the result %v, but is not among %q", outcome, c.machine[node])
	}
}
