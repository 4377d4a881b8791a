package wal_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/testkit/short"
	"maelraft/internal/testkit/simfs"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

var (
	_ driver.Storage = (*wal.Storage)(nil)
	_ driver.Stager  = (*wal.Storage)(nil)
)

var me = wal.Identity{Node: "n1", Cluster: "test", Voters: []raft.NodeID{"n1", "n2", "n3"}}

func open(fs wal.FS, logs io.Writer) (*wal.Storage, raft.Saved, error) {
	return openWith(fs, logs, 0)
}

// tight is a Slack that makes a storage rewrite its file frequently.
const tight = 150

func openWith(fs wal.FS, logs io.Writer, slack int64) (*wal.Storage, raft.Saved, error) {
	s, err := wal.Open(wal.Options{FS: fs, Identity: me, Slack: slack, Log: slog.New(slog.NewTextHandler(logs, nil))})
	if err != nil {
		return nil, raft.Saved{}, err
	}
	saved, err := s.Load()
	return s, saved, err
}

func TestReopen(t *testing.T) {
	states := model()
	_, saved, err := open(simfs.New(whole(t)), io.Discard)
	if want := states[len(states)-1]; err != nil || !same(saved, want) {
		t.Errorf("wrote %+v\nread  %+v, %v", want, saved, err)
	}
}

// TestCrashPoints cuts the power at every modifying call up to the end of Close, with every
// possible fate of the unsynced data. Snapshots are not staged, or staged some batches early, so
// that another generation may intervene.
func TestCrashPoints(t *testing.T) {
	for _, c := range []struct {
		slack       int64
		script      [][]update
		ahead       int
		least, most int // crash points, generations
	}{
		{0, slices.Concat(script, elections[:8]), unstaged, 700, 4},
		{0, slices.Concat(script, elections[:8]), 0, 750, 4},
		{0, slices.Concat(script, elections[:8]), 2, 1200, 4},
		{tight, slices.Concat(script, elections), unstaged, 1400, 16},
		{tight, slices.Concat(script, elections), 0, 1500, 16},
		{tight, slices.Concat(script, elections), 5, 1600, 16},
	} {
		t.Run(fmt.Sprintf("slack %d, staged %d ahead", c.slack, c.ahead), func(t *testing.T) {
			t.Parallel()
			whole := everyCrash(t, modelOf(c.script), c.slack, c.least, func(_ *simfs.FS, s *wal.Storage) (begun, acknowledged int, err error) {
				if begun, acknowledged, err = runBatches(s, c.script, c.ahead); err == nil {
					err = s.Close()
				}
				return begun, acknowledged, err
			})
			if whole.Size(wal.NameOf(uint64(c.most))) == 0 {
				t.Errorf("there are not %d generations: %v", c.most, logsIn(whole))
			}
		})
	}
}

// everyCrash runs a workload with the power cut at each step in turn, and checks every directory
// that may be left against states. It expects no fewer than least such directories. It returns the file
// system of the run without a crash.
func everyCrash(t *testing.T, states []raft.Saved, slack int64, least int,
	runScript func(*simfs.FS, *wal.Storage) (begun, acknowledged int, err error),
) *simfs.FS {
	t.Helper()
	points := 0
	for at := 1; ; at += short.Step() {
		fs := simfs.New(nil)
		fs.CrashAt(at)
		begun, acknowledged := 0, 0
		s, _, err := openWith(fs, io.Discard, slack)
		if err == nil {
			begun, acknowledged, err = runScript(fs, s)
		}
		for _, image := range fs.Left() {
			points++
			if why := survives(states, image, slack, acknowledged, begun); why != nil {
				t.Fatalf("crash at step %d, %d updates acknowledged: %v", at, acknowledged, why)
			}
		}
		if err == nil {
			t.Logf("%d crash points", points)
			if !testing.Short() && points < least { // a short run's count depends on its sample
				t.Errorf("only %d crash points", points)
			}
			return fs
		}
	}
}

// survives opens and checks what a crash has left, writes to it, and opens it again.
func survives(states []raft.Saved, image map[string][]byte, slack int64, acknowledged, begun int) error {
	var logs bytes.Buffer
	fs := simfs.New(image)
	s, saved, err := openWith(fs, &logs, slack)
	if err != nil {
		return fmt.Errorf("refused: %w", err)
	}
	if !legal(states, acknowledged, begun, saved) {
		return fmt.Errorf("not a legal state: %+v\n%s", saved, logs.String())
	}
	h := raft.HardState{Term: saved.Term + 7, VotedFor: "n9"}
	last := saved.Snapshot.Index + raft.Index(len(saved.Entries))
	more := update{HardState: &h, Entries: entries(h.Term, last+1, last+2)}
	if err := errors.Join(s.Write(more), s.Sync()); err != nil {
		return err
	}
	_, again, err := open(simfs.New(fs.Left()[0]), &logs)
	saved.HardState, saved.Entries = h, append(slices.Clone(saved.Entries), more.Entries...)
	if err != nil || !same(again, saved) {
		return fmt.Errorf("wrote %+v\nand read %+v, %w", saved, again, err)
	}
	return nil
}

// A snapshot whose last entry conflicts with the log replaces the whole log.
func TestSnapshotReplacesAnotherHistory(t *testing.T) {
	fs := simfs.New(nil)
	s, _, err := open(fs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []update{
		{HardState: hard(1, ""), Lives: 1, Entries: entries(1, 1, 5)},
		{HardState: hard(2, ""), Snapshot: &raft.Snapshot{
			Index: 3, Term: 2, Config: *members(0, 0), State: []byte("x"),
		}},
	} {
		if err := errors.Join(s.Write(c), s.Sync()); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, saved, err := open(fs, io.Discard); err != nil || len(saved.Entries) != 0 {
		t.Errorf("after the snapshot there are %+v, %v", saved.Entries, err)
	}
}

// Reading a large state allocates little more than twice its size.
func TestLargeStateIsReadOnce(t *testing.T) {
	dir, err := wal.Dir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	state := bytes.Repeat([]byte("state"), 4_000_000)
	s, _, err := open(dir, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	snapshot := raft.Snapshot{Index: 2, Term: 1, Config: *members(1, 1), State: state}
	err = s.Write(update{HardState: hard(1, "n1"), Snapshot: &snapshot})
	if err := errors.Join(err, s.Close()); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s, saved, err := open(dir, io.Discard)
	runtime.ReadMemStats(&after)
	if err != nil || !bytes.Equal(saved.Snapshot.State, state) {
		t.Fatalf("%d bytes are read, %v", len(saved.Snapshot.State), err)
	}
	if took := after.TotalAlloc - before.TotalAlloc; took > 4*uint64(len(state)) {
		t.Errorf("a state of %d bytes allocated %d", len(state), took)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// TestLoadedStateIsDurable: the process is killed at every step, and the next process reads the
// page cache. It relies on what it reads, so Open must make that durable.
func TestLoadedStateIsDurable(t *testing.T) {
	for at := 1; ; at++ {
		fs := simfs.New(nil)
		fs.CrashAt(at)
		s, _, err := open(fs, io.Discard)
		if err == nil {
			_, _, err = runScript(s)
		}
		fs.Reopen()
		_, seen, opened := open(fs, io.Discard)
		if opened != nil {
			t.Fatalf("death at step %d: %v", at, opened)
		}
		for _, image := range fs.Left() {
			if _, saved, err := open(simfs.New(image), io.Discard); err != nil || !same(seen, saved) {
				t.Fatalf("death at step %d, then a power cut: saw %+v\nread %+v, %v", at, seen, saved, err)
			}
		}
		if err == nil {
			return
		}
	}
}

// TestFaults makes every modifying call fail once: permanently, or for lack of space after a
// partial write.
func TestFaults(t *testing.T) {
	fire := errors.New("the disk is on fire")
	for _, fault := range []error{fire, raft.ErrFull} {
		for _, slack := range []int64{0, tight} {
			for _, ahead := range []int{unstaged, 0, 2} {
				faults(t, fault, slack, ahead)
			}
		}
	}
}

func faults(t *testing.T, fault error, slack int64, ahead int) {
	t.Helper()
	states := model()
	for at, done := 1, false; !done; at += short.Step() {
		fs := simfs.New(nil)
		fs.Fault = func(simfs.Op) (int, error) {
			if fs.Steps == at {
				return 5, fault
			}
			return 0, nil
		}
		s, _, err := openWith(fs, io.Discard, slack)
		begun, acknowledged := 0, 0
		if err == nil {
			begun, acknowledged, err = runWithRetries(t, s, ahead)
		}
		done = err == nil && fs.Steps < at
		for _, image := range fs.Left() {
			if why := survives(states, image, slack, acknowledged, begun); why != nil {
				t.Fatalf("%v at step %d, slack %d, staged %d ahead, %d updates acknowledged: %v", fault, at, slack, ahead, acknowledged, why)
			}
		}
	}
}

// runWithRetries is runScript, but retries a write after ErrFull. After any other error it checks
// that the storage stays failed.
func runWithRetries(t *testing.T, s *wal.Storage, ahead int) (begun, acknowledged int, err error) {
	for i, batch := range script {
		stage(s, script, i, ahead)
		for _, c := range batch {
			begun++
			err := s.Write(c)
			if errors.Is(err, raft.ErrFull) {
				err = s.Write(c)
			}
			if err != nil {
				return begun, acknowledged, staysFailed(t, s, err)
			}
		}
		if err := s.Sync(); err != nil {
			return begun, acknowledged, staysFailed(t, s, err)
		}
		acknowledged = begun
	}
	return begun, acknowledged, nil
}

func staysFailed(t *testing.T, s *wal.Storage, err error) error {
	if errors.Is(err, raft.ErrFull) {
		t.Errorf("a permanent error matches ErrFull: %v", err)
	}
	if s.Sync() == nil || s.Write(update{Lives: 9}) == nil || s.Sync() == nil {
		t.Errorf("a write or a sync succeeded after: %v", err)
	}
	return err
}

// TestDamage flips bits and truncates files in a fully synced directory. The result must be the
// same state, an error that changes nothing, or a log without its last batch (or shorter, after a
// truncation). The last case must be logged, unless the file was truncated between two records.
func TestDamage(t *testing.T) {
	tries := short.Runs(10_000)
	image := whole(t)
	states := model()
	last := len(states) - 1
	random := rand.New(rand.NewPCG(1, 2))
	outcomes := map[string]int{}
	for range tries {
		name, flips, damaged := damage(random, image)
		least := 0
		if flips > 0 {
			least = last - flips // each batch that looks torn needs its own flip
		}
		var logs bytes.Buffer
		fs := simfs.New(damaged)
		_, saved, err := open(fs, &logs)
		told := strings.Contains(logs.String(), "CUT OFF")
		refusal := (*wal.DamageError)(nil)
		switch {
		case err != nil:
			outcomes["refused"]++
			if fs.Steps > 0 {
				t.Fatalf("%s: refused, and changed: %v", name, err)
			}
			if !errors.As(err, &refusal) || !strings.Contains(err.Error(), "dir/"+wal.NameOf(4)) {
				t.Fatalf("%s: an unclear refusal: %v", name, err)
			}
		case same(saved, states[last]):
			outcomes["equal"]++
		case !legal(states, least, last, saved):
			t.Fatalf("%s: not a legal state: %+v", name, saved)
		case told:
			outcomes["cut"]++
		case strings.HasPrefix(name, "cut"):
			outcomes["cut between records"]++
		default:
			t.Fatalf("%s: silently %+v", name, saved)
		}
	}
	t.Logf("%v", outcomes)
	if outcomes["refused"] < tries/10 || outcomes["cut"] < tries/100 || outcomes["equal"] == 0 {
		t.Errorf("outcomes: %v", outcomes)
	}
}

// damage flips one to three bits of the one file in a copy of an image, or cuts it. It returns what
// it did, and the number of flips.
func damage(random *rand.Rand, image map[string][]byte) (how string, flips int, damaged map[string][]byte) {
	name := wal.NameOf(4)
	content := slices.Clone(image[name])
	if random.IntN(4) == 0 {
		n := random.IntN(len(content) + 1)
		return fmt.Sprintf("cut at %d", n), 0, map[string][]byte{name: content[:n]}
	}
	flips = 1 + random.IntN(3)
	how = "flip"
	for range flips {
		bit := 32 + random.IntN(len(content)*8-32) // skip the file's version, which has its own error
		content[bit/8] ^= 1 << (bit % 8)
		how += fmt.Sprintf(" bit %d", bit)
	}
	return how, flips, map[string][]byte{name: content}
}
