package driver_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// streamingCounter is a counter with a padded snapshot, which it can only stream.
type streamingCounter struct{ counter }

const streamedBytes = 1000

func (*streamingCounter) Snapshot() []byte     { panic("Snapshot was called") }
func (*streamingCounter) Restore([]byte) error { panic("Restore was called") }

func (c *streamingCounter) CaptureStream() func(io.Writer) error {
	sum := c.sum
	return func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%*d", streamedBytes, sum)
		return err
	}
}

func (c *streamingCounter) RestoreStream(r io.Reader) error {
	_, err := fmt.Fscan(r, &c.sum)
	return err
}

// spooler is a disk that implements driver.Spooler.
type spooler struct {
	disk
	chunkTime        time.Duration // of each read and write of a spool
	started, open    atomic.Int32  // spools
	noSpools, broken atomic.Bool   // writes of spools return ErrFull; reads fail
	tight            atomic.Bool   // the log finds the disk full while a spool is open
	onlyOne          atomic.Bool   // the log finds the disk full while two spools are open
	unwritable       atomic.Bool   // writes of spools fail
}

func (s *spooler) LoadStored() (raft.Saved, error) { return s.Load() }

func (s *spooler) Spool(raft.Snapshot) (raft.Spool, error) {
	s.started.Add(1)
	s.open.Add(1)
	return &spool{disk: s}, nil
}

func (s *spooler) Write(u raft.Update) error {
	if s.tight.Load() && s.open.Load() > 0 || s.onlyOne.Load() && s.open.Load() > 1 {
		return raft.ErrFull
	}
	return s.disk.Write(u)
}

type spool struct {
	disk   *spooler
	state  []byte
	closed atomic.Bool
}

func (s *spool) Write(b []byte) (int, error) {
	if s.disk.unwritable.Load() {
		return 0, errDisk
	}
	if s.disk.noSpools.Load() {
		return 0, raft.ErrFull
	}
	time.Sleep(s.disk.chunkTime)
	s.state = append(s.state, b...)
	return len(b), nil
}

func (s *spool) ReadAt(b []byte, offset int64) (int, error) {
	time.Sleep(s.disk.chunkTime)
	if s.closed.Load() || s.disk.broken.Load() {
		return 0, errDisk
	}
	return bytes.NewReader(s.state).ReadAt(b, offset)
}

func (s *spool) Finish() error { return nil }
func (s *spool) Size() int64   { return int64(len(s.state)) }

func (s *spool) Close() error {
	if !s.closed.Swap(true) {
		s.disk.open.Add(-1)
	}
	return nil
}

// streamingCluster has the voters a, b and c. Node c is cut off at first.
type streamingCluster struct {
	*testing.T
	nodes  map[raft.NodeID]*driver.Driver[int, int]
	disks  map[raft.NodeID]*spooler
	joined atomic.Bool
	chunks atomic.Int32 // sent to c
	sum    int
}

func newStreamingCluster(t *testing.T, chunkTime time.Duration) *streamingCluster {
	c := &streamingCluster{
		T: t, nodes: map[raft.NodeID]*driver.Driver[int, int]{}, disks: map[raft.NodeID]*spooler{},
	}
	ids := []raft.NodeID{"a", "b", "c"}
	for i, id := range ids {
		c.disks[id] = &spooler{chunkTime: chunkTime}
		d, err := driver.New(options{
			Settings: raft.Settings{
				Start: raft.FirstStart,
				ID:    id, Members: ids, Seed: uint64(i), FirstElection: time.Millisecond,
				SnapshotEntries: 10, TrailingBytes: 1, ChunkBytes: 200, StreamSnapshots: true,
			},
			Machine: &streamingCounter{}, Storage: c.disks[id], Send: c.send,
			Log: quiet,
		})
		if err != nil {
			t.Fatal(err)
		}
		c.nodes[id] = d
	}
	for _, d := range c.nodes {
		go d.Run(context.Background())
		t.Cleanup(d.Stop)
	}
	time.Sleep(time.Second)
	return c
}

func (c *streamingCluster) send(messages []raft.Message) {
	for _, m := range messages {
		if !c.joined.Load() && (m.From == "c" || m.To == "c") {
			continue
		}
		if _, ok := m.Body.(raft.InstallSnapshot); ok {
			c.chunks.Add(1)
		}
		c.nodes[m.To].Receive(m)
	}
}

// add commits n commands, ten a second.
func (c *streamingCluster) add(n int) {
	c.Helper()
	for range n {
		c.sum++
		if _, err := c.nodes["a"].Apply(c.Context(), 1); err != nil {
			c.Fatal(err)
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// wantCaughtUp waits until the cluster is idle, and checks every node's state and open spools.
func (c *streamingCluster) wantCaughtUp() {
	c.Helper()
	time.Sleep(20 * time.Second)
	for id, d := range c.nodes {
		sum, err := d.Read(c.Context(), 0)
		if open := c.disks[id].open.Load(); sum != c.sum || err != nil || open != 1 {
			c.Errorf("%s has the sum %d of %d and %d open spools, %v", id, sum, c.sum, open, err)
		}
	}
}

// Each chunk takes longer than an election timeout to read and to write, and the leader takes newer
// snapshots meanwhile.
func TestSlowStreamedTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStreamingCluster(t, 300*time.Millisecond)
		c.add(30)
		before := c.nodes["a"].Status()
		c.joined.Store(true)
		c.add(20)
		if s := c.nodes["a"].Status(); s.Snapshot == before.Snapshot || c.disks["a"].open.Load() < 2 {
			t.Errorf("the leader is not sending an older snapshot than the one at %d", s.Snapshot)
		}
		c.wantCaughtUp()
		if s := c.nodes["a"].Status(); s.Term != before.Term || c.chunks.Load() < 5 {
			t.Errorf("term %d became %d, with %d chunks", before.Term, s.Term, c.chunks.Load())
		}
	})
}

// A follower without space for the leader's snapshot gets it when there is.
func TestNoSpaceForTheLeadersSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStreamingCluster(t, time.Millisecond)
		c.add(30)
		c.disks["c"].noSpools.Store(true)
		c.joined.Store(true)
		c.add(10)
		if s := c.nodes["c"].Status(); s.Failed || s.Snapshot > 0 || c.disks["c"].started.Load() == 0 {
			t.Errorf("the follower is at %+v", s)
		}
		c.disks["c"].noSpools.Store(false)
		c.wantCaughtUp()
	})
}

// A node without space for its own snapshots keeps serving, keeps its log, and does not try again
// after every command.
func TestNoSpaceForStreamedSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStreamingCluster(t, 0)
		c.disks["a"].noSpools.Store(true)
		c.disks["b"].noSnapshots.Store(true)
		c.add(40)
		for _, id := range []raft.NodeID{"a", "b"} {
			s, d := c.nodes[id].Status(), c.disks[id]
			if tries := d.started.Load(); s.Base > 0 || tries == 0 || tries > 4 || d.open.Load() > 0 {
				t.Errorf("%s compacted up to %d, with %d of %d spools open", id, s.Base, d.open.Load(), tries)
			}
		}
	})
}

// A partly received snapshot must not keep the space that the log needs.
func TestSpoolGivesWayToTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &spooler{}
		d := startMachine(t, &streamingCounter{}, options{Settings: following(0, true), Storage: s})
		d.Receive(fromPeer(byteOf(snapshotAt(5, "12"), 0)))
		synctest.Wait()
		s.tight.Store(true)
		d.Receive(fromPeer(core.AppendRequest{Entries: []raft.Entry{{Index: 1, Term: 1}}}))
		time.Sleep(time.Second)
		if s.started.Load() != 1 || s.open.Load() != 0 || d.Full() {
			t.Errorf("%d of %d spools are open; full: %v", s.open.Load(), s.started.Load(), d.Full())
		}
	})
}

// A leader that cannot read its snapshot leaves the cluster, so that another node can send one.
func TestUnreadableSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStreamingCluster(t, 0)
		c.add(30)
		c.disks["a"].broken.Store(true)
		c.joined.Store(true)
		time.Sleep(10 * time.Second)
		if _, err := c.nodes["a"].Read(t.Context(), 0); !errors.Is(err, driver.ErrStorage) {
			t.Errorf("the old leader answers %v", err)
		}
		if sum, err := c.nodes["c"].Read(t.Context(), 0); sum != c.sum || err != nil {
			t.Errorf("the follower has the sum %d of %d, %v", sum, c.sum, err)
		}
	})
}

// embedding is a Streamer with a snapshot that differs from its stream.
type embedding struct{ streamingCounter }

func (*embedding) Snapshot() []byte { return []byte("own") }

func (e *embedding) CaptureStream() func(io.Writer) error {
	return e.streamingCounter.CaptureStream()
}

// Without the setting, neither a snapshot nor a backup calls a Streamer or a Spooler.
func TestStreamingIsOptIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, settings := &spooler{}, alone
		settings.SnapshotEntries = 1
		d := startMachine(t, &embedding{}, options{Settings: settings, Storage: s})
		time.Sleep(10 * time.Second)
		if _, err := d.Apply(t.Context(), 1); err != nil {
			t.Error(err)
		}
		if got := backupOf(t, d); got != "own" {
			t.Errorf("the backup is %q", got)
		}
		synctest.Wait()
		d.Stop()
		saved, err := s.Load()
		if err != nil || string(saved.Snapshot.State) != "own" || s.started.Load() > 0 {
			t.Errorf("state %q after %d spools, error %v", saved.Snapshot.State, s.started.Load(), err)
		}
	})
}

func TestStreamingNeedsBothInterfaces(t *testing.T) {
	settings := alone
	settings.StreamSnapshots = true
	for missing, o := range map[string]options{
		"driver.Streamer": {Settings: settings, Machine: &counter{}, Storage: &spooler{}},
		"driver.Spooler":  {Settings: settings, Machine: &streamingCounter{}},
	} {
		if _, err := driver.New(o); err == nil || !strings.Contains(err.Error(), missing) {
			t.Errorf("without a %s: error %v", missing, err)
		}
	}
}

// A leader must not wait for space that an old snapshot holds for a follower.
func TestOldTransferGivesWayToTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStreamingCluster(t, 300*time.Millisecond)
		c.add(30)
		c.joined.Store(true)
		c.add(20)
		c.joined.Store(false)
		time.Sleep(2 * time.Second)
		if c.disks["a"].open.Load() < 2 {
			t.Fatal("the leader holds no old snapshot")
		}
		c.disks["a"].onlyOne.Store(true)
		_, _ = c.nodes["a"].Apply(t.Context(), 0)
		time.Sleep(5 * time.Second)
		if c.nodes["a"].Full() {
			t.Fatal("the leader still waits for space")
		}
		c.disks["a"].onlyOne.Store(false)
		c.joined.Store(true)
		c.wantCaughtUp()
	})
}

// Node b cannot write its own snapshot, and node c cannot write the leader's.
func TestFailedSpoolFailsTheNode(t *testing.T) {
	for _, id := range []raft.NodeID{"b", "c"} {
		synctest.Test(t, func(t *testing.T) {
			c := newStreamingCluster(t, time.Millisecond)
			c.disks[id].unwritable.Store(true)
			c.joined.Store(id == "b")
			c.add(30)
			c.joined.Store(true)
			time.Sleep(5 * time.Second)
			if !c.nodes[id].Status().Failed {
				t.Errorf("%s is still in the cluster", id)
			}
		})
	}
}
