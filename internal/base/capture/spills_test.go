package capture_test

import (
	"fmt"
	"io"
	"log/slog"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

const tableBytes = 2 << 20

// table streams a state that needs a file.
type table struct{ source *capture.Source }

func (*table) Apply(raft.Index, string) int    { return 0 }
func (*table) Query(string) int                { return 0 }
func (*table) Snapshot() []byte                { panic("not streamed") }
func (*table) Restore([]byte) error            { panic("not streamed") }
func (*table) RestoreStream(r io.Reader) error { _, err := io.Copy(io.Discard, r); return err }

func (*table) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) error { _, err := w.Write(make([]byte, tableBytes)); return err }
}

// exposed wraps a table, as sessions do, so that the test can reach its spills.
type exposed struct{ *table }

func (e exposed) WrappedSource() *capture.Source { return e.source }

func (e exposed) CaptureStream() func(io.Writer) error {
	state := e.source.Begin(true)
	return func(w io.Writer) error { return state.Write(&capture.Writer{To: w}) }
}

// tightDisk has room for a spill, or for what the node writes, but not for both.
type tightDisk struct {
	*wal.Storage
	spills *capture.Spills
	// needs is what is tight now: "log", "snapshot" or nothing.
	needs    atomic.Value
	isQuota  bool // the free space does not show it
	spooling atomic.Bool
	refused  atomic.Int32
}

func (d *tightDisk) free(dir string) int64 {
	isTight := d.needs.Load() == "log" || d.needs.Load() == "snapshot" && d.spooling.Load()
	if dir == d.SpillDir() && isTight && !d.isQuota {
		return 0
	}
	return math.MaxInt64
}

func (d *tightDisk) admit(what string) error {
	if d.needs.Load() == what && d.spills.FilesIn(d.SpillDir()) > 0 {
		d.refused.Add(1)
		return raft.ErrFull
	}
	return nil
}

func (d *tightDisk) Write(u raft.Update) error {
	if err := d.admit("log"); err != nil {
		return err
	}
	if u.Snapshot != nil {
		own := *u.Snapshot
		own.Stored = own.Stored.(tightSpool).Spool
		u.Snapshot = &own
	}
	return d.Storage.Write(u)
}

type tightSpool struct {
	raft.Spool
	disk *tightDisk
}

func (d *tightDisk) Spool(at raft.Snapshot) (raft.Spool, error) {
	spool, err := d.Storage.Spool(at)
	d.spooling.Store(true)
	return tightSpool{spool, d}, err
}

func (s tightSpool) Write(b []byte) (int, error) {
	if err := s.disk.admit("snapshot"); err != nil {
		return 0, err
	}
	return s.Spool.Write(b)
}

// tightCluster is a voter, a, and a learner, b, which takes no snapshot of its own.
type tightCluster struct {
	t     *testing.T
	nodes map[raft.NodeID]*driver.Driver[string, int]
	disks map[raft.NodeID]*tightDisk
	isCut atomic.Bool
}

func startTightCluster(t *testing.T, isQuota bool) *tightCluster {
	c := &tightCluster{
		t: t, nodes: map[raft.NodeID]*driver.Driver[string, int]{}, disks: map[raft.NodeID]*tightDisk{},
	}
	var started sync.WaitGroup
	started.Add(1)
	send := func(messages []raft.Message) {
		started.Wait()
		for _, m := range messages {
			if !c.isCut.Load() {
				c.nodes[m.To].Receive(m)
			}
		}
	}
	for id, snapshotEntries := range map[raft.NodeID]int{"a": 5, "b": 1000} {
		fs, _ := wal.Dir(t.TempDir())
		storage, err := wal.Open(wal.Options{FS: fs, Identity: wal.Identity{Node: string(id)}})
		if err != nil {
			t.Fatal(err)
		}
		machine := &table{}
		machine.source = sourceOf(t, machine)
		disk := &tightDisk{Storage: storage, spills: &machine.source.Spills, isQuota: isQuota}
		disk.spills.SetFree(disk.free)
		node, err := driver.Start(driver.Options[string, int]{
			Settings: raft.Settings{
				ID: id, Members: []raft.NodeID{"a"}, StreamSnapshots: true,
				SnapshotEntries: snapshotEntries, TrailingBytes: 1, ChunkBytes: tableBytes / 4,
			},
			Machine: exposed{machine}, Storage: disk, Send: send, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { node.Stop(); _ = storage.Close() })
		c.nodes[id], c.disks[id] = node, disk
	}
	started.Done()
	join := raft.Change{Kind: raft.AddLearner, Nodes: []raft.NodeID{"b"}}
	if err := c.nodes["a"].Change(t.Context(), join); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second)
	return c
}

func (c *tightCluster) write(times int) {
	row := strings.Repeat("x", tableBytes/8) // so that a snapshot leaves no tail of the log
	for range times {
		if _, err := c.nodes["a"].Apply(c.t.Context(), row); err != nil {
			c.t.Errorf("a write fails: %v", err)
		}
	}
}

// A backup whose reader stalls costs neither the log nor a snapshot its space, and stays whole. Only
// a quota, which the node cannot see, refuses one attempt.
func TestBackupGivesWay(t *testing.T) {
	for _, test := range []struct {
		at raft.NodeID
		to string
	}{{"a", "log"}, {"a", "snapshot"}, {"b", "snapshot"}} {
		for isQuota, refusals := range map[bool]int32{false: 0, true: 1} {
			t.Run(fmt.Sprintf("%s of %s, quota %t", test.to, test.at, isQuota), func(t *testing.T) {
				t.Setenv("TMPDIR", t.TempDir())
				synctest.Test(t, func(t *testing.T) {
					c := startTightCluster(t, isQuota)
					node, disk := c.nodes[test.at], c.disks[test.at]
					_, write, err := node.Backup("", time.Second)
					if synctest.Wait(); err != nil || disk.spills.FilesIn(disk.SpillDir()) != 1 {
						t.Fatalf("the backup has no file beside the log: %v", err)
					}
					disk.needs.Store(test.to)
					c.isCut.Store(true)
					c.write(5)
					time.Sleep(3 * time.Second)
					c.isCut.Store(false)
					time.Sleep(10 * time.Second)
					if node.Status().Snapshot == 0 || disk.refused.Load() != refusals {
						t.Errorf("%d writes were refused; %+v", disk.refused.Load(), node.Status())
					}
					out := &capture.Writer{To: io.Discard}
					if err := write(out); err != nil || out.Bytes != tableBytes {
						t.Errorf("the backup has %d bytes: %v", out.Bytes, err)
					}
				})
			})
		}
	}
}
