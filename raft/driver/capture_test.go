package driver_test

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

var errInfinite = errors.New("unsupported value: +Inf")

// The ways in which a flaky machine fails. The last one needs streaming.
var captureFaults = []string{"early panic", "late panic", "error"}

// flaky is a counter whose captures fail while it has a fault.
type flaky struct {
	counter
	fault atomic.Value `json:"-"`
}

func (f *flaky) Capture() func([]byte) []byte {
	fault, state := f.fault.Load(), f.Snapshot()
	if fault == "early panic" {
		panic(errInfinite)
	}
	return func(to []byte) []byte {
		if fault == "late panic" {
			panic(errInfinite)
		}
		return append(to, state...)
	}
}

func (f *flaky) CaptureStream() func(io.Writer) error {
	fault, captured := f.fault.Load(), f.Capture()
	return func(w io.Writer) error {
		if _, err := w.Write(captured(nil)); err != nil {
			panic(err)
		}
		if fault == "error" {
			return errInfinite
		}
		return nil
	}
}

func (f *flaky) RestoreStream(r io.Reader) error {
	_, err := fmt.Fscan(r, &f.sum)
	return err
}

// withEachCaptureFault runs a test for each fault, with and without streaming.
func withEachCaptureFault(t *testing.T, test func(t *testing.T, fault string, streams bool)) {
	for _, fault := range captureFaults {
		for _, streams := range []bool{false, true} {
			if streams || fault != "error" {
				name := fmt.Sprintf("%s, streamed %t", fault, streams)
				inBubble(t, name, func(t *testing.T) { test(t, fault, streams) })
			}
		}
	}
}

func wantCaptureError(t *testing.T, what string, err error) {
	t.Helper()
	if !errors.Is(err, driver.ErrSnapshot) || !errors.Is(err, errInfinite) {
		t.Errorf("%s: %v", what, err)
	}
}

func TestFailedSnapshotKeepsTheLog(t *testing.T) {
	withEachCaptureFault(t, func(t *testing.T, fault string, streams bool) {
		var log strings.Builder
		machine, storage := &flaky{}, &spooler{}
		d := startMachine(t, machine, options{
			Settings: snapshotting(streams), Storage: storage,
			Log: slog.New(slog.NewTextHandler(&log, nil)),
		})
		machine.fault.Store(fault)
		applyAll(t, d, 1, 1, 1)
		time.Sleep(time.Minute)
		applyAll(t, d, 1)
		wantCaptureError(t, "SnapshotErr", d.SnapshotErr())
		if s := d.Status(); s.Snapshot > 0 || s.Base > 0 || d.Trouble().Kind != "" {
			t.Errorf("status %+v, Trouble %v", s, d.Trouble())
		}
		if open := storage.open.Load(); open > 0 {
			t.Errorf("%d spools are open", open)
		}

		machine.fault.Store("")
		time.Sleep(9 * time.Second)
		if s := d.Status(); s.Snapshot != s.Applied || d.SnapshotErr() != nil {
			t.Errorf("snapshot at index %d of %d: %v", s.Snapshot, s.Applied, d.SnapshotErr())
		}
		d.Stop()
		text := log.String()
		hasStack := strings.Contains(text, "capture_test.go")
		if strings.Count(text, "level=WARN") != 2 || hasStack != strings.Contains(fault, "panic") {
			t.Errorf("want one warning each for the start and the end, got:\n%s", text)
		}
		if !strings.Contains(text, errInfinite.Error()) {
			t.Errorf("the log lacks the cause:\n%s", text)
		}
	})
}

// No time passes here, so only the growth of the log causes the second attempt.
func TestFailedCaptureIsTriedAgain(t *testing.T) {
	machine := &flaky{}
	machine.fault.Store("error")
	f := newStepped(t, following(1, true), &spooler{}, machine)
	f.commit(1)
	f.wantSnapshotAt(0)
	machine.fault.Store("")
	f.commit(1)
	f.wantSnapshotAt(2)
}

// A Replica's user passes the result of write to the node, and cannot know that it has failed.
func TestReplicaStoresNoFailedSnapshot(t *testing.T) {
	withEachCaptureFault(t, func(t *testing.T, fault string, streams bool) {
		for _, hasCapture := range []bool{false, true} {
			machine := &flaky{}
			r := newStepped(t, snapshotting(streams), &spooler{}, machine)
			if hasCapture {
				r.Capture = func(at raft.Snapshot, write func() []byte) {
					at.State = write()
					r.Node.Captured(r.now, at)
				}
			}
			for _, fault := range []string{fault, fault, ""} {
				machine.fault.Store(fault)
				r.now += time.Minute
				r.Node.Tick(r.now)
				r.Propose(r.now, 1, r.now+time.Minute, nil)
				err := r.try()
				if at := r.Node.Status().Snapshot; err != nil || (at > 0) != (fault == "") {
					t.Errorf("with the fault %q, the snapshot is at index %d: %v", fault, at, err)
				}
			}
		}
	})
}

func TestFailedCaptureFailsTheBackup(t *testing.T) {
	withEachCaptureFault(t, func(t *testing.T, fault string, streams bool) {
		machine, settings := &flaky{}, alone
		settings.StreamSnapshots = streams
		d := startMachine(t, machine, options{Settings: settings, Storage: &spooler{}})
		applyAll(t, d, 5)
		machine.fault.Store(fault)
		_, write, err := d.Backup(0, time.Minute)
		if err == nil {
			err = write(io.Discard)
		}
		wantCaptureError(t, "Backup", err)
		wantCaptureError(t, "SnapshotErr", d.SnapshotErr())

		machine.fault.Store("")
		if state := backupOf(t, d); state != "5" || d.SnapshotErr() != nil {
			t.Errorf("the next backup is %q: %v", state, d.SnapshotErr())
		}
	})
}

func TestSnapshotEndsTheErrorOfABackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &flaky{}
		d := startMachine(t, machine, options{Settings: snapshotting(false)})
		applyAll(t, d, 1)
		machine.fault.Store("early panic")
		_, _, err := d.Backup(0, time.Minute)
		wantCaptureError(t, "Backup", err)
		machine.fault.Store("")
		applyAll(t, d, 1, 1)
		if err := d.SnapshotErr(); err != nil {
			t.Error(err)
		}
	})
}

// writerFunc is an io.Writer.
type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

func TestDestinationOfABackupIsNotBlamedOnTheMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := &register{text: strings.Repeat("x", 1<<17)} // more than any buffer
		d := startMachine(t, state, driver.Options[[]byte, string]{Settings: alone})
		backUp := func(w writerFunc) error {
			_, write, err := d.Backup(nil, time.Minute)
			if err != nil {
				t.Fatal(err)
			}
			return write(w)
		}
		if err := backUp(func([]byte) (int, error) { return 0, errDisk }); err != errDisk {
			t.Errorf("write returned %v", err)
		}
		defer func() {
			if p := recover(); p != errDisk || d.SnapshotErr() != nil {
				t.Errorf("the panic is %v, and SnapshotErr %v", p, d.SnapshotErr())
			}
		}()
		_ = backUp(func([]byte) (int, error) { panic(errDisk) })
	})
}

func TestSnapshotThatPeersWouldRefuseFails(t *testing.T) {
	for _, streams := range []bool{false, true} {
		for _, members := range [][]raft.NodeID{{"a"}, {"a", "b"}} {
			synctest.Test(t, func(t *testing.T) {
				var nodes [2]atomic.Pointer[driver.Driver[int, int]]
				for i, id := range members {
					settings := snapshotting(streams)
					settings.ID, settings.Members, settings.MaxStateBytes = id, members, 2
					send := func(messages []raft.Message) {
						for _, m := range messages {
							if peer := nodes[1-i].Load(); peer != nil {
								peer.Receive(m)
							}
						}
					}
					o := options{Settings: settings, Storage: &spooler{}, Send: send}
					nodes[i].Store(startMachine(t, &flaky{}, o))
				}
				d := nodes[0].Load()
				time.Sleep(time.Minute)
				applyAll(t, d, 100, 1, 1)
				s, err := d.Status(), d.SnapshotErr()
				hasPeer := len(members) > 1
				if (err != nil) != hasPeer || (s.Snapshot < 2) != hasPeer {
					t.Errorf("%v: the snapshot is at index %d: %v", members, s.Snapshot, err)
				}
				if state := backupOf(t, d); state != "102" || d.SnapshotErr() != err {
					t.Errorf("the backup is %q, and SnapshotErr %v", state, d.SnapshotErr())
				}
			})
		}
	}
}

func TestWitnessDoesNotLimitTheSnapshot(t *testing.T) {
	settings, stored := following(1, false), snapshotAt(5, "1")
	settings.MaxStateBytes = 2
	witness := []raft.NodeID{"w"}
	stored.Config = raft.Configuration{Voters: alone.Members, Learners: witness, Witnesses: witness}
	f := newStepped(t, settings, storing(stored), &counter{})
	f.commit(100) // from a leader that is leaving
	f.wantSnapshotAt(6)
}

func TestLeadersSnapshotIsStoredAfterAFailedCapture(t *testing.T) {
	machine := &flaky{}
	machine.fault.Store("late panic")
	f := newStepped(t, following(1, false), &disk{}, machine)
	f.commit(1)
	f.wantSnapshotAt(0)
	f.receive(snapshotAt(5, "42"))
	f.wantSnapshotAt(5)
}

func TestUselessSnapshotIsNotStaged(t *testing.T) {
	failing := &flaky{}
	failing.fault.Store("late panic")
	for name, machine := range map[string]driver.StateMachine[int, int]{
		"failed": failing, "written after Stop": &heap{takes: 2 * time.Second},
	} {
		inBubble(t, name, func(t *testing.T) {
			storage := &stager{}
			d := startMachine(t, machine, options{Settings: snapshotting(false), Storage: storage})
			applyAll(t, d, 1)
			if d.Stop(); storage.staged.Load() > 0 {
				t.Error("Stage was called")
			}
		})
	}
}
