package node

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// regularNodes take no snapshot, so only comparisons call Snapshot.
type regularNodes struct {
	*servedNodes
	machines []*flawed
}

func inRegularNodes(t *testing.T, snapshotEntries int, n3 *flawed, test func(regularNodes)) {
	synctest.Test(t, func(t *testing.T) {
		machines := []*flawed{{}, {}, n3}
		c := regularNodes{newServedNodes(t, snapshotEntries, machines...), machines}
		c.add(1)
		test(c)
	})
}

// grow changes the state, and the time that its snapshots take.
func (c regularNodes) grow(takes time.Duration) {
	for _, m := range c.machines {
		m.takes.Store(int64(takes))
	}
	c.add(1)
}

// after lets some seconds pass, checks the verdict on n3, and returns the calls of Snapshot.
func (c regularNodes) after(seconds time.Duration, want string) (snapshots int64) {
	c.t.Helper()
	for _, m := range c.machines {
		m.snapshots.Store(0)
	}
	time.Sleep(seconds * time.Second)
	n3 := statusOf(c.node("n1")).Comparison.Members[2]
	if got := fmt.Sprint(n3.Verdict, " ", n3.Reason); !strings.HasPrefix(got, want) {
		c.t.Errorf("got %q, want %q", got, want)
	}
	for _, m := range c.machines {
		snapshots += m.snapshots.Load()
	}
	return snapshots
}

func TestUnchangedStateIsNotComparedAgain(t *testing.T) {
	inRegularNodes(t, 0, &flawed{}, func(c regularNodes) {
		c.after(6, "same")
		if n := c.after(30, "same"); n > 0 {
			c.t.Errorf("%d snapshots", n)
		}
	})
}

func TestSlowSnapshotIsTimedAtOneMember(t *testing.T) {
	for _, takes := range []time.Duration{2 * time.Second, 20 * time.Second} {
		inRegularNodes(t, 0, &flawed{}, func(c regularNodes) {
			c.after(6, "same")
			c.grow(takes)
			want := fmt.Sprint("unknown a snapshot blocks requests for ", takes)
			if n := c.after(45, want); n != 1 {
				c.t.Errorf("%d snapshots of %v", n, takes)
			}
			c.want("same")
		})
	}
}

func TestOneSlowSnapshotDoesNotEndTheComparisons(t *testing.T) {
	inRegularNodes(t, 0, &flawed{}, func(c regularNodes) {
		c.grow(100 * time.Millisecond)
		c.after(6, "unknown a snapshot blocks")
		c.grow(0)
		c.after(30, "same")
	})
}

func TestRestartedMemberIsComparedAgain(t *testing.T) {
	inRegularNodes(t, 0, &flawed{}, func(c regularNodes) {
		c.after(6, "same")
		n3 := statusOf(c.node("n1")).Comparison.Members[2]
		before := statusOf(c.node("n3")).HasRestartedSince(n3)
		c.start("n3", &flawed{inState: 1})
		if before || !statusOf(c.node("n3")).HasRestartedSince(n3) {
			c.t.Errorf("the status does not show the restart after %+v", n3)
		}
		c.after(6, "differs")
	})
}
