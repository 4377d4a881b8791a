package raft

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// A node that starts from an old copy of its storage does not take the entry of a forgotten request
// for the result of a new one. It moves on to unused tickets, and serves later requests.
func TestOldCopyOfTheStorage(t *testing.T) {
	const node = "n2"
	for forgotten := 1; forgotten <= 8; forgotten++ { // each count gives the node another seed
		c := newCluster(t, 3, 3, Settings{})
		copied := c.disks[node].saved
		c.start(node)
		for i := range forgotten {
			c.want("a forgotten command", nil, c.propose(node, fmt.Sprint(i), time.Second))
		}
		run := c.nodes[node].Status().Life
		c.disks[node].saved = copied
		c.start(node)
		clear(c.outcomes) // they are listed by ticket
		_, err := c.result(c.propose(node, "new", 5*time.Second))
		c.want("a later command", nil, c.propose(node, "later", 5*time.Second))
		if err == nil && !slices.Contains(c.machine[node], "new") {
			t.Errorf("a command succeeded, but is not among %q", c.machine[node])
		}
		if now := c.nodes[node].Status().Life; now != run+1 {
			t.Errorf("after %d forgotten commands in run %d, the node is in run %d",
				forgotten, run, now)
		}
	}
}
