package node

import (
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

func TestRemedyFollowsFromTheCause(t *testing.T) {
	n := &Node{cfg: Config{Storage: &hangingDisk{}, SkipEntries: []raft.Index{3}}}
	storage := func(err error) error { return fmt.Errorf("%w: %w", driver.ErrStorage, err) }
	for cause, want := range map[error]string{
		&driver.EntryError{Index: 7, Err: driver.ErrPanic}:    "--skip-entries 3,7 ",
		&driver.EntryError{Index: 3, Err: driver.ErrSnapshot}: "whose Snapshot works",
		&raft.ConflictError{}:                                 "Do not restart",
		driver.ErrRestore:                                     "can restore the snapshot",
		driver.ErrPanic:                                       "corrected program",
		storage(wal.ErrDeleted):                               "a majority, and add one with a new name",
		storage(fs.ErrNotExist):                               "A restart cannot",
		storage(io.ErrShortWrite):                             "Repair the disk, and restart",
	} {
		if got := n.remedy(cause); !strings.Contains(got, want) {
			t.Errorf("%v: %s", cause, got)
		}
	}
	n.cfg.Storage = &unclosable{}
	if got := n.remedy(driver.ErrPanic); !strings.Contains(got, "no data directory") {
		t.Errorf("without a directory: %s", got)
	}
}

// failingDisk is a storage whose syncs fail once fails is set.
type failingDisk struct {
	hangingDisk
	fails atomic.Bool
}

func (d *failingDisk) Sync() error {
	if d.fails.Load() {
		return io.ErrShortWrite
	}
	return nil
}

func TestFailureIsLoggedAndReturnedWithItsRemedy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		disk := &failingDisk{}
		n := newSoleMember(t, counterService(&counter{}), disk)
		n.cfg.Log = slog.New(slog.NewTextHandler(&log, nil))
		n.Start()
		time.Sleep(5 * time.Second)
		disk.fails.Store(true)
		submit(n, "c1", 1, `{"type":"add","N":1}`)
		time.Sleep(time.Minute)
		n.Drain()
		for _, text := range []string{fmt.Sprint(n.Close()), log.String()} {
			if !strings.Contains(text, "short write") || !strings.Contains(text, "Repair the disk") {
				t.Errorf("got %s", text)
			}
		}
	})
}

type fragileCounter struct{ counter }

func (*fragileCounter) Apply(addition) addition { panic("no such row") }

// The probes of --metrics-addr show this index in place of the failure's text.
func TestStatusNamesTheFailedEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, counterService(&fragileCounter{}), &memory{})
		n.Start()
		time.Sleep(5 * time.Second)
		submit(n, "c1", 1, `{"type":"add","N":1}`)
		time.Sleep(time.Minute)
		s := n.describe(n.Status())
		if !strings.Contains(s.Failure, fmt.Sprintf("at index %d:", s.FailedEntry)) {
			t.Errorf("the entry is %d, and the failure %q", s.FailedEntry, s.Failure)
		}
	})
}

type unreadableCounter struct{ counter }

func (*unreadableCounter) Query(addition) addition { panic("no such row") }

func TestRepeatedPanicOfAQueryIsLoggedAFewTimes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		n := newTestNode(t, "n1", counterService(&unreadableCounter{}), func(c *Config) {
			c.Settings.Members = []raft.NodeID{"n1"}
			c.Log = slog.New(slog.NewTextHandler(&log, nil))
		})
		n.Start()
		for id := range int64(100) {
			time.Sleep(time.Second)
			submit(n, "c1", id+1, `{"type":"get"}`)
		}
		_ = n.Close()
		text := log.String()
		if strings.Count(text, "no such row") != 2 || !strings.Contains(text, "left_out=59") {
			t.Errorf("want a line and one reminder:\n%.3000s", text)
		}
	})
}
