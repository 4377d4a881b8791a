package driver_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// watch collects the leaders that a node reports. The result waits until the node has ended.
func watch(t *testing.T, d *driver.Driver[int, int]) func() ([]raft.NodeID, error) {
	var leaders []raft.NodeID
	ended := make(chan error)
	go func() {
		var now driver.Leadership
		var err error
		for {
			if now, err = d.WaitForLeaderChange(t.Context(), now); err != nil {
				ended <- err
				return
			}
			leaders = append(leaders, now.Leader)
		}
	}()
	synctest.Wait()
	return func() ([]raft.NodeID, error) { err := <-ended; return leaders, err }
}

func TestWaitForLeaderChange(t *testing.T) {
	inBubble(t, "deposed", func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{})
		a := c.cluster["a"]
		reports := watch(t, a)
		c.isolated.Store(raft.NodeID("a"))
		time.Sleep(time.Minute)
		c.isolated.Store(raft.NodeID(""))
		time.Sleep(time.Minute)

		known := driver.Leadership{Leader: c.leader(), Term: a.Status().Term}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := a.WaitForLeaderChange(ctx, known)
		wantError(t, "without a change", err, context.DeadlineExceeded)

		a.Stop()
		leaders, err := reports()
		wantError(t, "after Stop", err, driver.ErrStopped)
		if want := []raft.NodeID{"a", "", known.Leader, ""}; !slices.Equal(leaders, want) {
			t.Errorf("reported %q, want %q", leaders, want)
		}
	})
	inBubble(t, "suspended, then failed", func(t *testing.T) {
		storage := &disk{}
		d := start(t, options{Storage: storage})
		reports := watch(t, d)
		applyAll(t, d, 1)
		storage.full.Store(true)
		d.Propose(1, time.Second, nil)
		time.Sleep(time.Second)
		storage.full.Store(false)
		time.Sleep(time.Second)
		d.Propose(13, time.Second, nil)
		leaders, err := reports()
		wantError(t, "after a panic", err, driver.ErrPanic)
		if want := []raft.NodeID{"a", "", "a", ""}; !slices.Equal(leaders, want) {
			t.Errorf("reported %q, want %q", leaders, want)
		}
	})
}

func TestLeadershipIsZeroWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := followerWithCommit(t, &disk{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		got, err := d.WaitForLeaderChange(ctx, driver.Leadership{Leader: "b", Term: 1})
		if got != (driver.Leadership{}) || err != nil {
			t.Errorf("after the leader's silence: %+v, %v", got, err)
		}
	})
}

func TestStopEndsTheLeadershipWhileTheLoopHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, release := hang(t, "Send")
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		wantError(t, "Shutdown", p.Shutdown(ctx), context.Canceled)
		_, err := p.WaitForLeaderChange(ctx, driver.Leadership{})
		wantError(t, "WaitForLeaderChange", err, driver.ErrStopped)
		release()
		p.stop()
	})
}
