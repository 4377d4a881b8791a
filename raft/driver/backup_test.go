package driver_test

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// A backup has all acknowledged commands, also at a node whose state machine lags, and none of the
// commands that follow it, however late it is written.
func TestBackupIsLinearizable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{})
		c.machines[c.one].method.Store("Apply")
		c.add(c.lead, 4)
		commit := c.cluster[c.lead].Status().Commit
		index, write, err := c.cluster[c.one].Backup(0, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		c.add(c.one, 3)
		var state strings.Builder
		if err := write(&state); err != nil || state.String() != "5" || index != commit {
			t.Errorf("got state %s at index %d, %v; want 5 at index %d", &state, index, err, commit)
		}
	})
}

func TestIsolatedNodeGivesNoBackup(t *testing.T) {
	for _, id := range []raft.NodeID{"a", "b"} { // the leader, and a follower
		synctest.Test(t, func(t *testing.T) {
			c := newStallingCluster(t, raft.Settings{})
			c.isolated.Store(id)
			time.Sleep(stall)
			c.add("c", 1)
			_, write, err := c.cluster[id].Backup(0, time.Second)
			if write != nil || !errors.Is(err, raft.ErrUnavailable) {
				t.Errorf("%s: got %v", id, err)
			}
		})
	}
}

func backupOf(t *testing.T, d *driver.Driver[int, int]) string {
	t.Helper()
	var state strings.Builder
	_, write, err := d.Backup(0, time.Minute)
	if err == nil {
		err = write(&state)
	}
	if err != nil {
		t.Fatal(err)
	}
	return state.String()
}

// The temporary files of a backup give way only to a write that has found the disk full. Any other
// failed write may have left a part of its update, and must not be repeated.
func TestFailedWriteIsNotRepeatedDuringABackup(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	synctest.Test(t, func(t *testing.T) {
		storage, settings := &faultyDisk{}, patient()
		settings.StreamSnapshots = true
		o := options{Settings: settings, Storage: storage}
		d := startMachine(t, &heap{hidden: largeHeap}, o)
		_, write, err := d.Backup(0, time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		storage.broken.Store(true)
		_, err = d.Apply(t.Context(), 1)
		wantError(t, "Apply", err, raft.ErrUnknown, driver.ErrStorage, errDisk)
		if err := write(io.Discard); err != nil {
			t.Error(err)
		}
	})
}

func TestBackupRunsNoUserCodeAfterStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProgram(t, "", nil)
		go p.Run(t.Context())
		_, write, err := p.Backup(0, time.Minute)
		if p.stop(); err != nil || write(io.Discard) != nil {
			t.Errorf("the backup has failed: %v", err)
		}
	})
}

func TestGoexitInACaptureFailsTheBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProgram(t, "Capture", func(*program) { runtime.Goexit() })
		go p.Run(t.Context())
		_, _, err := p.Backup(0, time.Minute)
		wantError(t, "Backup", err, driver.ErrStopped)
		p.stop()
	})
}

// A panic in Apply may have left half of a command in the state.
func TestStaleBackupNeedsAnIntactState(t *testing.T) {
	for command, want := range map[int]string{2: "1", 13: ""} {
		inBubble(t, fmt.Sprint(command), func(t *testing.T) {
			storage := &disk{}
			d := start(t, options{Storage: storage})
			applyAll(t, d, 1)
			_, _, err := d.StaleBackup(time.Second)
			wantError(t, "a sound node", err, driver.ErrNoStaleBackup)
			synctest.Wait()
			storage.failSync = command != 13
			_, _ = inTime(t, d.Apply, command)
			var state strings.Builder
			_, write, err := d.StaleBackup(time.Second)
			if err == nil {
				err = write(&state)
			}
			if state.String() != want || errors.Is(err, driver.ErrNoStaleBackup) != (want == "") {
				t.Errorf("the backup is %q, %v", &state, err)
			}
		})
	}
}
