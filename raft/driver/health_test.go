package driver_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// faultyDisk is a spooler whose next call of one method hangs for a minute, or whose calls of one
// method find it full.
type faultyDisk struct {
	spooler
	hangsIn, fullIn atomic.Value // the name of the method
	verified        atomic.Int32
	broken          atomic.Bool // the next Write fails
}

func (d *faultyDisk) call(method string) error {
	if d.hangsIn.CompareAndSwap(method, "") {
		time.Sleep(time.Minute)
	}
	if d.fullIn.Load() == method {
		return raft.ErrFull
	}
	return nil
}

func (d *faultyDisk) Write(u raft.Update) error {
	if d.broken.Swap(false) {
		return errDisk
	}
	if u.Snapshot != nil {
		if err := d.call("Write with a snapshot"); err != nil {
			return err
		}
	}
	if err := d.call("Write"); err != nil {
		return err
	}
	return d.spooler.Write(u)
}

func (d *faultyDisk) Sync() error { return errors.Join(d.call("Sync"), d.spooler.Sync()) }

func (d *faultyDisk) VerifyStored() error {
	d.verified.Add(1)
	return d.call("VerifyStored")
}

func (d *faultyDisk) Stage(raft.Snapshot) error { return d.call("Stage") }

func (d *faultyDisk) Spool(at raft.Snapshot) (raft.Spool, error) {
	if err := d.call("Spool"); err != nil {
		return nil, err
	}
	spool, err := d.spooler.Spool(at)
	return &faultySpool{spool, d}, err
}

type faultySpool struct {
	raft.Spool
	disk *faultyDisk
}

func (s *faultySpool) Write(b []byte) (int, error) {
	if err := s.disk.call("Spool.Write"); err != nil {
		return 0, err
	}
	return s.Spool.Write(b)
}

func (s *faultySpool) Finish() error { return s.disk.call("Finish") }

// smallStreamer has so small a state that every command is worth a snapshot.
type smallStreamer struct{ streamingCounter }

func (*smallStreamer) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, "0")
		return err
	}
}

// watchedNode is a node on a faultyDisk, with its log.
type watchedNode struct {
	*driver.Driver[int, int]
	t    *testing.T
	disk *faultyDisk

	mu  sync.Mutex
	log strings.Builder
}

func startWatched(t *testing.T, settings raft.Settings) *watchedNode {
	var machine driver.StateMachine[int, int] = &counter{}
	if settings.StreamSnapshots {
		machine = &smallStreamer{}
	}
	n := &watchedNode{t: t, disk: &faultyDisk{}}
	n.Driver = startMachine(t, machine, options{
		Settings: settings, Storage: n.disk, StorageName: "/data",
		Log: slog.New(slog.NewTextHandler(n, nil)),
	})
	time.Sleep(5 * time.Second)
	return n
}

func (n *watchedNode) Write(line []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.log.Write(line)
}

// growLog commits a command, and lets a second pass.
func (n *watchedNode) growLog() { applyAll(n.t, n.Driver, 1) }

// wantAfter lets time pass, and checks the node's Trouble.
func (n *watchedNode) wantAfter(wait time.Duration, want driver.TroubleKind) {
	n.t.Helper()
	time.Sleep(wait)
	synctest.Wait()
	if got := n.Trouble(); got.Kind != want || (got.Err == nil) != (want == "") {
		n.t.Errorf("Trouble is %v, want %q", got, want)
	}
}

// wantLogged checks the lines that name the storage.
func (n *watchedNode) wantLogged(want ...string) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	var got []string
	for line := range strings.Lines(n.log.String()) {
		if strings.Contains(line, "storage=/data") {
			got = append(got, line)
		}
	}
	if len(got) != len(want) {
		n.t.Fatalf("logged %q, want %q", got, want)
	}
	for i := range want {
		if !strings.Contains(got[i], want[i]) {
			n.t.Errorf("logged %q, want %q", got[i], want[i])
		}
	}
}

func TestHungStorageIsReported(t *testing.T) {
	for _, method := range []string{"Write", "Sync"} {
		synctest.Test(t, func(t *testing.T) {
			n := startWatched(t, alone)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			leading, _ := n.WaitForLeaderChange(ctx, driver.Leadership{})
			time.Sleep(100 * time.Millisecond) // between two samples
			n.disk.hangsIn.Store(method)
			n.Propose(1, time.Hour, nil)
			n.wantAfter(2900*time.Millisecond, "")
			n.wantAfter(600*time.Millisecond, driver.StorageHung)
			began := time.Now()
			got, _ := n.WaitForLeaderChange(ctx, leading)
			if got.Leader != "" || time.Since(began) > 0 {
				t.Fatalf("the leadership is %v after %v", got, time.Since(began))
			}
			n.wantAfter(56400*time.Millisecond, driver.StorageHung)
			n.wantAfter(200*time.Millisecond, "") // before the next sample
			if got, _ = n.WaitForLeaderChange(ctx, got); got != leading {
				t.Errorf("the leadership is %v, and was %v", got, leading)
			}
			n.wantAfter(time.Minute, "")
			n.wantLogged("STORAGE HUNG", "has returned")
		})
	}
}

func TestIdleNodeVerifiesItsStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, alone)
		n.wantAfter(time.Minute, "")
		if calls := n.disk.verified.Load(); calls > 100 {
			t.Errorf("%d calls in 65 seconds", calls)
		}
		n.disk.fullIn.Store("VerifyStored") // any error will do
		n.wantAfter(1100*time.Millisecond, driver.StorageFailed)
		n.wantAfter(time.Minute, driver.StorageFailed)
		if got := strings.Count(n.log.String(), "STORAGE FAILED"); got != 1 {
			t.Errorf("the failure is logged %d times", got)
		}
	})
}

// Every sample finds a sync in progress, but not the same one for long.
func TestBusyStorageIsHealthy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := &disk{delay: 2 * time.Second}
		var log strings.Builder
		d := start(t, options{Storage: slow, Log: warningsTo(&log)})
		for range 300 {
			d.Propose(1, time.Hour, nil)
			time.Sleep(100 * time.Millisecond)
			if got := d.Trouble(); got.Kind != "" {
				t.Fatal(got)
			}
		}
		if d.Stop(); log.Len() > 0 {
			t.Errorf("logged:\n%s", &log)
		}
	})
}

func TestHungStorageDoesNotBlockTheTransport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, alone)
		n.disk.hangsIn.Store("Sync")
		n.Propose(1, time.Hour, nil)
		synctest.Wait()
		began := time.Now()
		for range 2000 {
			n.Receive(fromPeer(raft.PreVoteRequest{}))
			n.Hears("b")
			n.Lost("b")
		}
		if took := time.Since(began); took < 3*time.Second || took > 4*time.Second {
			t.Errorf("the transport has waited for %v", took)
		}
	})
}

func TestFullAndFailedStorageAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, alone)
		n.disk.fullIn.Store("Write")
		n.Propose(1, time.Hour, nil)
		n.wantAfter(time.Minute, driver.StorageFull)
		n.disk.fullIn.Store("")
		n.wantAfter(time.Second, "")
		n.wantLogged("STORAGE FULL", "there is room")

		n.disk.fullIn.Store("Sync") // a sync is never tried again
		n.Propose(1, time.Hour, nil)
		n.wantAfter(time.Second, driver.StorageFailed)
	})
}

// Wherever a snapshot fails, the node serves, reports it, and tries again without further entries.
func TestFailedSnapshotIsReportedAndRetried(t *testing.T) {
	for _, test := range []struct {
		method  string
		streams bool
	}{
		{"Spool", true},
		{"Spool.Write", true},
		{"Finish", true},
		{"Write with a snapshot", true},
		{"Write with a snapshot", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := startWatched(t, snapshotting(test.streams))
			n.disk.fullIn.Store(test.method)
			n.growLog()
			n.wantAfter(time.Minute, driver.SnapshotFailed)
			if err := n.SnapshotErr(); err != nil || n.Trouble().Suspends() {
				t.Errorf("%+v: SnapshotErr is %v, or the node is suspended", test, err)
			}
			n.growLog()
			n.disk.fullIn.Store("")
			n.wantAfter(9*time.Second, "")
			n.wantLogged("could not be written", "has been written")
			n.Stop()
			if saved, _ := n.disk.Load(); len(saved.Entries) > 0 {
				t.Errorf("%+v: the log still has %d entries", test, len(saved.Entries))
			}
		})
	}
}

// Write does the work of a Stage that has failed.
func TestFailedStageIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, snapshotting(false))
		n.disk.fullIn.Store("Stage")
		n.growLog()
		n.wantAfter(0, "")
		n.wantLogged("could not be written", "has been written")
	})
}

// When an operator frees space, the snapshot must get it before the log fills it again.
func TestSnapshotFollowsAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := snapshotting(true)
		settings.SnapshotEntries = 5
		n := startWatched(t, settings)
		n.disk.fullIn.Store("Spool")
		applyAll(t, n.Driver, 1, 1, 1, 1, 1)
		n.wantAfter(time.Minute, driver.SnapshotFailed)
		n.disk.full.Store(true)
		n.Propose(1, time.Hour, nil)
		n.wantAfter(time.Minute, driver.StorageFull)
		n.disk.fullIn.Store("")
		n.disk.full.Store(false)
		n.wantAfter(200*time.Millisecond, "")
		if n.Status().Snapshot == 0 {
			t.Error("there is no snapshot")
		}
	})
}

func TestHungSnapshotIsReported(t *testing.T) {
	for _, method := range []string{"Stage", "Spool", "Spool.Write", "Finish"} {
		synctest.Test(t, func(t *testing.T) {
			n := startWatched(t, snapshotting(method != "Stage"))
			n.disk.hangsIn.Store(method)
			n.growLog()
			n.wantAfter(28*time.Second, "")
			n.wantAfter(2*time.Second, driver.SnapshotFailed)
			n.wantAfter(time.Minute, "")
			n.wantLogged("a snapshot waits", "no longer waits")
		})
	}
}

func TestHungTransferIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, following(0, true))
		n.disk.hangsIn.Store("Spool.Write")
		n.Receive(fromPeer(snapshotAt(1, "1")))
		n.wantAfter(31*time.Second, driver.SnapshotFailed)
		n.wantAfter(time.Minute, "")
	})
}

// No later snapshot would end the problem of a follower that has got the entries instead.
func TestSnapshotFailureEndsWhenTheSnapshotIsNotNeeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, following(0, true))
		n.disk.fullIn.Store("Spool")
		n.Receive(fromPeer(snapshotAt(1, "1")))
		n.wantAfter(time.Second, driver.SnapshotFailed)
		entries := []raft.Entry{{Index: 1, Term: 1}}
		n.Receive(fromPeer(core.AppendRequest{Entries: entries, Commit: 1}))
		n.wantAfter(time.Second, "")
	})
}

func warningsTo(w io.Writer) *slog.Logger {
	return slog.New(slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

func TestFullStorageMayFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, patient())
		n.disk.fullIn.Store("Write")
		n.Propose(1, time.Hour, nil)
		n.wantAfter(time.Second, driver.StorageFull)
		n.disk.broken.Store(true)
		n.wantAfter(time.Second, driver.StorageFailed)
		n.wantLogged("STORAGE FULL")
	})
}
