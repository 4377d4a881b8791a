package driver_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// One batch commits the entry for which a read waits, and offers a later snapshot.
func TestReadInTheBatchOfAnOffer(t *testing.T) {
	members := []raft.NodeID{"a", "b", "c"}
	settings := raft.Settings{ID: "a", Members: members, Start: raft.FirstStart, SnapshotEntries: 2}
	r, err := driver.NewReplica(settings, &disk{}, &counter{}, driver.Codec[int]{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	var round uint64
	r.Send = func(messages []raft.Message) {
		for _, m := range messages {
			if request, ok := m.Body.(raft.ReadRequest); ok {
				round = request.Round
			}
		}
	}
	batch := func(bodies ...any) {
		for _, body := range bodies {
			err = errors.Join(err, r.Node.Step(0, fromPeer(body)))
		}
		if err := errors.Join(err, r.Drain(func() time.Duration { return 0 })); err != nil {
			t.Fatal(err)
		}
	}
	entry := func(i raft.Index) raft.Entry {
		id := core.RequestID{Node: "b", Seq: uint64(i)}
		return raft.Entry{Index: i, Term: 1, Request: id, Command: []byte("1")}
	}
	batch(core.AppendRequest{Entries: []raft.Entry{entry(1), entry(2)}}, raft.ReadReply{Commit: 1})
	var read int
	r.Read(0, 0, time.Minute, func(sum int, _ error) { read = sum })
	batch()
	batch(raft.ReadReply{Round: round, Index: 2, Commit: 2}, raft.InstallSnapshot{
		Index: 5, Term: 1, Config: raft.Configuration{Voters: members}, Size: 1, Data: []byte("5"),
	})
	if sum := r.Machine.Query(0); read < 2 || sum != 5 {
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
