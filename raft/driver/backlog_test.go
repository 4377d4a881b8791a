package driver_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// One batch commits the entry for which a read waits, and offers a later snapshot.
func TestReadInTheBatchOfAnOffer(t *testing.T) {
	f := newStepped(t, following(2, false), &disk{}, &counter{})
	f.receive(core.AppendRequest{Entries: committing(0, 1, 1).Entries}, raft.ReadReply{Commit: 1})
	var read int
	f.Read(0, 0, time.Minute, func(sum int, _ error) { read = sum })
	f.receive()
	requests := bodiesOf[raft.ReadRequest](f.sent)
	round := requests[len(requests)-1].Round
	f.receive(raft.ReadReply{Round: round, Index: 2, Commit: 2}, snapshotAt(5, "5"))
	if sum := f.Machine.Query(0); read < 2 || sum != 5 {
		t.Errorf("read %d, want at least 2; the state is %d, want 5", read, sum)
	}
}

// A leader whose Apply hangs hands over its leadership, although commands wait for it.
func TestHungLeaderIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, release := newStallingCluster(t, smallQueue), make(chan struct{})
		defer close(release)
		synctest.Wait()
		c.machines[c.lead].beforeApply.Store(func() { <-release })
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		for done := 0; done < 100; {
			if _, err := c.cluster[c.one].Apply(ctx, 1); err == nil {
				done++
			} else if ctx.Err() != nil {
				t.Fatalf("after %d commands: %v", done, err)
			}
		}
	})
}

// The leader is throttled for longer than a hung one would lead, but it makes progress.
func TestSteadilySlowLeaderStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, smallQueue)
		synctest.Wait()
		c.machines[c.lead].beforeApply.Store(func() { time.Sleep(4 * time.Second) })
		c.add(c.one, 62)
		// The queue is almost full. A read counts as eight commands, so it stays full for over 20 s.
		go c.cluster[c.lead].Read(t.Context(), 0)
		time.Sleep(15 * time.Second)
		c.machines[c.lead].beforeApply.Store(func() {})
		time.Sleep(5 * time.Second)
		c.wantSum(c.lead, 63)
	})
}
