package driver_test

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/internal/testkit/testseed"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

var flips = flag.Uint64("flips", 600, "how many bits TestFlippedBitLosesNothing flips")

// tape appends each command to a text. No two of its snapshots have the same bytes.
type tape struct {
	text []byte
	mask byte
}

func (m *tape) Apply(_ raft.Index, command []byte) string {
	m.text = append(m.text, command...)
	return string(m.text)
}

func (m *tape) Query([]byte) string { return string(m.text) }

func (m *tape) Snapshot() []byte {
	m.mask++
	return append(masked(m.text, m.mask), m.mask)
}

func (m *tape) Restore(state []byte) error {
	m.text = masked(state[:len(state)-1], state[len(state)-1])
	return nil
}

func masked(text []byte, mask byte) (out []byte) {
	for _, b := range text {
		out = append(out, b^mask)
	}
	return out
}

func (m *tape) CaptureStream() func(io.Writer) error {
	state := bytes.NewReader(m.Snapshot())
	return func(w io.Writer) error { _, err := state.WriteTo(w); return err }
}

func (m *tape) RestoreStream(r io.Reader) error {
	state, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	return m.Restore(state)
}

// tapes is a cluster of three with real files.
type tapes struct {
	t        *testing.T
	dir      string
	settings raft.Settings
	written  string // by the acknowledged commands

	mu      sync.Mutex
	running map[raft.NodeID]*driver.Driver[[]byte, string]
	drops   func(raft.Message) bool
}

func newTapes(t *testing.T, settings raft.Settings) *tapes {
	settings.Members, settings.Start = []raft.NodeID{"n1", "n2", "n3"}, raft.FirstStart
	c := &tapes{t: t, dir: memdir.New(t), settings: settings}
	c.running = map[raft.NodeID]*driver.Driver[[]byte, string]{}
	t.Cleanup(func() { c.stop(settings.Members...) })
	c.start(settings.Members...)
	c.settings.Start = raft.Restart
	c.write("n1", "all have this;")
	time.Sleep(time.Second)
	return c
}

func (c *tapes) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *tapes) node(id raft.NodeID) *driver.Driver[[]byte, string] {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running[id]
}

// start starts the nodes whose directories are not refused as damaged.
func (c *tapes) start(ids ...raft.NodeID) {
	quiet := slog.New(slog.DiscardHandler)
	for _, id := range ids {
		dir, err := wal.Dir(filepath.Join(c.dir, string(id)))
		c.must(err)
		disk, err := wal.Open(wal.Options{FS: dir, Identity: wal.Identity{Node: "n"}, Log: quiet})
		if errors.As(err, new(*wal.DamageError)) {
			continue
		}
		c.must(err)
		settings := c.settings
		settings.ID = id
		d, err := driver.Start(driver.Options[[]byte, string]{
			Settings: settings, Machine: &tape{}, Storage: disk, Send: c.send, Log: quiet,
		})
		c.must(err)
		c.mu.Lock()
		c.running[id] = d
		c.mu.Unlock()
	}
}

func (c *tapes) send(messages []raft.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, m := range messages {
		if to := c.running[m.To]; to != nil && (c.drops == nil || !c.drops(m)) {
			to.Receive(m)
		}
	}
}

func (c *tapes) stop(ids ...raft.NodeID) {
	for _, id := range ids {
		if d := c.node(id); d != nil {
			d.Stop()
			c.must(d.Storage.(io.Closer).Close())
		}
		c.mu.Lock()
		delete(c.running, id)
		c.mu.Unlock()
	}
}

func (c *tapes) write(id raft.NodeID, command string) {
	c.written += command
	if got, err := c.node(id).Apply(c.t.Context(), []byte(command)); got != c.written {
		c.t.Fatalf("a write at %s returns %q, %v; want %q", id, got, err, c.written)
	}
}

// read checks the reply of a node, and reports whether there was one.
func (c *tapes) read(id raft.NodeID) bool {
	ctx, cancel := context.WithTimeout(c.t.Context(), 10*time.Second)
	defer cancel()
	got, err := c.node(id).Read(ctx, nil)
	if err == nil && got != c.written {
		c.t.Fatalf("%s reads %q, want %q", id, got, c.written)
	}
	return err == nil
}

// logOf returns the path and the contents of a node's log file.
func (c *tapes) logOf(id raft.NodeID) (string, []byte) {
	synctest.Wait()
	paths, _ := filepath.Glob(filepath.Join(c.dir, string(id), "log-??????????"))
	content, err := os.ReadFile(paths[0])
	c.must(err)
	return paths[0], content
}

// flip inverts a bit of a node's log file, in place.
func (c *tapes) flip(id raft.NodeID, choose func(content []byte) (bit int)) {
	path, content := c.logOf(id)
	bit := choose(content)
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	c.must(err)
	_, err = f.WriteAt([]byte{content[bit/8] ^ 1<<(bit%8)}, int64(bit/8))
	c.must(errors.Join(err, f.Close()))
}

// Only n1 and n2 have some writes, and one bit flips at n2. It then meets n3 without n1.
func TestFlippedBitLosesNothing(t *testing.T) {
	for i := range short.Runs(*flips) {
		seed, when := testseed.Get(t)+i, []string{"stop", "crash", "running"}[i%3]
		inBubble(t, fmt.Sprint(when, " ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			c := newTapes(t, raft.Settings{
				StreamSnapshots: random.IntN(2) == 0, SnapshotEntries: 1 << random.IntN(5),
				TrailingBytes: 1, ChunkBytes: 8,
			})
			c.stop("n3")
			c.read("n1") // n3 may have been the leader
			for i := range 1 + random.IntN(8) {
				c.write("n1", fmt.Sprint("write ", i, ";"))
			}
			path, crashed := c.logOf("n2")
			c.stop("n1")
			if when != "running" {
				c.stop("n2")
			}
			if when == "crash" {
				c.must(os.WriteFile(path, crashed, 0o600))
			}
			c.flip("n2", func(content []byte) int {
				bits := min(8*len(bytes.TrimRight(content, "\x00"))+80, 8*len(content))
				return bits - 1 - random.IntN(1+random.IntN(bits)) // more often near the end
			})
			if when == "running" {
				c.serveAndRestart()
			} else {
				c.start("n2", "n3")
			}
			if !c.read("n3") && when == "running" {
				t.Error("the cluster is down after the restart")
			}
			c.start("n1")
			if !c.read("n1") || !c.read("n3") {
				t.Error("the cluster is down")
			}
		})
	}
}

// serveAndRestart expects n2 to bring n3 up to date, and then to have a sound directory.
func (c *tapes) serveAndRestart() {
	c.start("n3")
	if !c.read("n3") {
		c.t.Fatal("n2 does not serve")
	}
	time.Sleep(3 * time.Second)
	c.stop("n2")
	c.start("n2")
}

// The leader has sent a part of its snapshot when it has to write that again, at the same index.
func TestChunksOfARepairedSnapshotAreNotMixed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTapes(t, raft.Settings{
			StreamSnapshots: true, SnapshotEntries: 1, TrailingBytes: 1, ChunkBytes: 8,
		})
		c.stop("n3")
		c.read("n1")
		c.write("n1", "a command that is too long to stay in the log")
		id := c.node("n1").Status().Leader
		leader, isStalled := c.node(id), true
		c.mu.Lock()
		c.drops = func(m raft.Message) bool {
			chunk, isChunk := m.Body.(raft.InstallSnapshot)
			return isStalled && isChunk && chunk.Offset > 0
		}
		c.mu.Unlock()
		c.start("n3")
		time.Sleep(time.Second)
		before := leader.Status()
		c.flip(id, func([]byte) int { return 0 })
		for leader.Repairs() == 0 {
			time.Sleep(time.Millisecond) // virtual time
		}
		if before.Snapshot != before.Last || leader.Status().Snapshot != before.Snapshot {
			t.Fatalf("the snapshot has another index: %+v", leader.Status())
		}
		c.mu.Lock()
		isStalled = false
		c.mu.Unlock()
		if !c.read("n3") {
			t.Error("n3 does not serve")
		}
	})
}

// rotten is a Scrubber with damage that lasts until it is rewritten.
type rotten struct {
	disk
	rewrite  atomic.Pointer[error] // what Rewrite returns, if it fails
	repaired atomic.Bool
	checks   atomic.Int32 // that are running
}

func (r *rotten) Scrub() func() error {
	if r.checks.Add(1) > 1 {
		panic("two checks at a time")
	}
	return func() error {
		defer r.checks.Add(-1)
		time.Sleep(3 * time.Second)
		if r.repaired.Load() {
			return nil
		}
		return errors.New("rot")
	}
}

func (r *rotten) Rewrite() error {
	if err := r.rewrite.Load(); err != nil && *err != nil {
		return *err
	}
	r.repaired.Store(true)
	return nil
}

func TestRepairWaitsForRoomAndFailsWithTheDisk(t *testing.T) {
	for last, want := range map[error]driver.TroubleKind{nil: "", errDisk: driver.StorageFailed} {
		inBubble(t, fmt.Sprint(last), func(t *testing.T) {
			storage := &rotten{}
			storage.rewrite.Store(&raft.ErrFull)
			d := start(t, options{Storage: storage})
			time.Sleep(10 * time.Second)
			applyAll(t, d, 1)
			if got := d.Trouble(); got.Kind != driver.StorageDamaged || got.Suspends() {
				t.Errorf("without room, the trouble is %+v", got)
			}
			storage.rewrite.Store(&last)
			time.Sleep(10 * time.Second)
			got, fails := d.Trouble(), last != nil
			if got.Kind != want || got.Suspends() != fails || (d.Repairs() == 0) != fails {
				t.Errorf("after %d repairs, the trouble is %+v", d.Repairs(), got)
			}
		})
	}
}

func TestFailedCaptureReplacesNoSnapshot(t *testing.T) {
	saved := raft.Saved{Term: 1, Snapshot: raft.Snapshot{Index: 1, Term: 1}}
	saved.Snapshot.Config.Voters = alone.Members
	n, err := raft.New(alone, saved, 0)
	if err != nil {
		t.Fatal(err)
	}
	n.ReplaceSnapshot()
	requested := n.Take(0).Capture
	n.Captured(0, raft.Snapshot{})
	if stored := n.Take(0).Snapshot; requested == nil || stored != nil {
		t.Errorf("the node requests %v, and stores %v", requested, stored)
	}
}

// Rewrite would have to read the damaged state.
func TestStoredStateIsRepairedOnlyByASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage, settings := &rotten{}, alone
		settings.SnapshotEntries = 1
		d := start(t, options{Settings: settings, Storage: storage})
		applyAll(t, d, 1)
		synctest.Wait()
		storage.noSnapshots.Store(true)
		time.Sleep(10 * time.Second)
		if got := d.Trouble(); got.Kind != driver.StorageDamaged {
			t.Errorf("the trouble is %+v", got)
		}
	})
}

func TestStaleBackupEndsWithinItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := &disk{}
		machine := &hooked{at: func(method string) {
			if method != "Query" {
				t.Errorf("%s is called", method)
			}
			time.Sleep(time.Minute)
		}}
		d := startMachine(t, machine, options{Settings: alone, Storage: storage})
		d.Query(0, time.Second, nil)
		time.Sleep(time.Second)
		synctest.Wait()
		storage.failSync = true
		d.Propose(1, time.Second, nil)
		time.Sleep(time.Second)
		_, _, err := d.StaleBackup(time.Second)
		wantError(t, "beside a slow query", err, context.DeadlineExceeded)
		time.Sleep(time.Minute)
	})
}
