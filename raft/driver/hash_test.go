package driver_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

type hashResult struct {
	driver.StateHash
	err error
}

func startHash(d *driver.Driver[int, int], index raft.Index) <-chan hashResult {
	result := make(chan hashResult, 1)
	d.Hash(index, time.Minute, func(h driver.StateHash, err error) { result <- hashResult{h, err} })
	return result
}

// The stalled node applies all later commands in one task, and must stop in the middle of it.
func TestHashIsOfTheStateAtItsIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{})
		c.machines[c.one].method.Store("Apply")
		index := c.cluster[c.lead].Status().Last + 3
		var results []<-chan hashResult
		for _, d := range c.cluster {
			results = append(results, startHash(d, index))
		}
		var clients sync.WaitGroup
		for range 8 {
			clients.Go(func() { c.add(c.lead, 1) })
		}
		clients.Wait()
		for _, result := range results {
			h := <-result
			if h.err != nil || h.Index != index || h.Sum != sha256.Sum256([]byte("4")) {
				t.Errorf("got %+v, want the hash of 4 at index %d", h, index)
			}
		}
	})
}

func TestHashOfAnIdleNodeIsThatOfItsBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{})
		d := c.cluster[c.lead]
		want := sha256.Sum256([]byte(backupOf(t, d)))
		if h := <-startHash(d, d.Status().Last); h.err != nil || h.Sum != want || h.Restored != 0 {
			t.Errorf("got %+v, want %x", h, want)
		}
	})
}

func TestHashNamesTheRestoredSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{SnapshotEntries: 5, TrailingBytes: 1})
		c.isolated.Store(c.one)
		c.add(c.lead, 20)
		c.isolated.Store(raft.NodeID(""))
		s := c.cluster[c.lead].Status()
		h := <-startHash(c.cluster[c.one], s.Last)
		if h.err != nil || h.Sum != sha256.Sum256([]byte("21")) || h.Restored < s.Base {
			t.Errorf("got %+v after the snapshot at %d", h, s.Snapshot)
		}
	})
}

func TestHashFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{})
		d := c.cluster[c.lead]
		last := d.Status().Last
		want := func(result <-chan hashResult, want error) {
			t.Helper()
			if h := <-result; !errors.Is(h.err, want) {
				t.Errorf("got %+v, want %v", h, want)
			}
		}
		want(startHash(d, last-1), driver.ErrPassed)
		want(startHash(d, last+1), context.DeadlineExceeded)

		for cause, capture := range map[error]func() func(io.Writer) error{
			io.ErrNoProgress: func() func(io.Writer) error {
				return func(io.Writer) error { return io.ErrNoProgress }
			},
			driver.ErrPanic: func() func(io.Writer) error { panic("capture") },
		} {
			result := make(chan hashResult, 1)
			d.HashWith(capture, last, time.Minute, func(h driver.StateHash, err error) {
				result <- hashResult{h, err}
			})
			want(result, cause)
		}
		c.add(c.lead, 1) // the node continues

		pending := startHash(d, last+5)
		d.Stop()
		if len(pending) == 0 {
			t.Error("Stop has returned before the callback")
		}
		want(pending, driver.ErrStopped)
		want(startHash(d, last+5), driver.ErrStopped)
	})
}

func TestWitnessHasNoHash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stored := snapshotAt(5, "")
		stored.Config.Witnesses = []raft.NodeID{"a"}
		d := start(t, options{Settings: following(0, false), Storage: storing(stored)})
		wantError(t, "Hash", (<-startHash(d, 5)).err, raft.ErrNotServing)
	})
}

func TestExpiredHashCapturesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &heap{}
		d := startMachine(t, machine, options{Settings: patient()})
		applyAll(t, d, 1)
		d.Hash(d.Executed()+1, time.Millisecond, func(driver.StateHash, error) {})
		time.Sleep(time.Second)
		if applyAll(t, d, 1); machine.captures.Load() > 0 {
			t.Error("the state was captured")
		}
	})
}

// A state machine that notices the stop may end its stream early, without an error.
func TestStopFailsAHash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := start(t, options{})
		applyAll(t, d, 1)
		stopping := func() func(io.Writer) error {
			return func(io.Writer) error { d.Stop(); return nil }
		}
		result := make(chan error, 1)
		done := func(_ driver.StateHash, err error) { time.Sleep(time.Second); result <- err }
		d.HashWith(stopping, d.Executed(), time.Minute, done)
		wantError(t, "during Stop", <-result, driver.ErrStopped)

		d.Stop()
		if d.Hash(d.Executed(), time.Minute, done); len(result) == 0 {
			t.Error("a stopped driver has left the callback to a goroutine")
		}
		wantError(t, "after Stop", <-result, driver.ErrStopped)
	})
}
