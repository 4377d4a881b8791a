package node

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// emptied is a counter whose snapshot has zero bytes after a command, and whose memory does not
// show whether that is right.
type emptied struct {
	counter `json:"-"`
	restore func() error
}

func (e *emptied) Snapshot() []byte     { return make([]byte, max(1-e.sum, 0)) }
func (e *emptied) Restore([]byte) error { return e.restore() }

func TestZeroBytesAreAStateIfANewMachineRestoresThem(t *testing.T) {
	accept, reject := func() error { return nil }, func() error { return errors.New("too short") }
	for name, test := range map[string]struct {
		second  func(first *emptied) *emptied
		isValid bool
	}{
		"accepted":       {func(*emptied) *emptied { return &emptied{restore: accept} }, true},
		"rejected":       {func(*emptied) *emptied { return &emptied{restore: reject} }, false},
		"Restore panics": {func(*emptied) *emptied { return &emptied{} }, false},
		"New panics":     {func(*emptied) *emptied { panic("registered twice") }, true},
		"one machine":    {func(first *emptied) *emptied { return first }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			first, made, s := &emptied{restore: reject}, 0, counterService(nil)
			s.New = func() service.Machine[addition, addition] {
				if made++; made == 1 {
					return first
				}
				return test.second(first)
			}
			n := newTestNode(t, "n1", s, func(c *Config) {
				c.Settings.Members, c.Settings.SnapshotEntries = []raft.NodeID{"n1"}, 2
			})
			n.Start()
			for id := range int64(20) { // until a snapshot is overdue
				submit(n, "c1", id+1, `{"type":"add","N":1}`)
			}
			time.Sleep(10 * time.Second)
			write, err := n.Backup(time.Second)
			if err == nil {
				err = write(io.Discard)
			}
			cause, isCompacted := statusOf(n).SnapshotError, n.Status().Snapshot > 0
			if (err == nil) != test.isValid || isCompacted != test.isValid ||
				strings.Contains(cause, "zero bytes") == test.isValid || made != 2 {
				t.Errorf("%s: %v, compacted %t, %q, %d machines",
					name, err, isCompacted, cause, made)
			}
		})
	}
}

// handle is a machine whose state is outside it, like a database. It serializes slowly, and has
// zero bytes for the sum 0.
type handle struct{ *counter }

func (h *handle) Restore(b []byte) error { h.sum = len(b); return nil }

func (h *handle) Capture() func([]byte) []byte {
	sum := h.sum
	return func(to []byte) []byte {
		time.Sleep(500 * time.Millisecond)
		return append(to, make([]byte, sum)...)
	}
}

func TestNewMachineDoesNotEraseASharedState(t *testing.T) {
	for _, later := range []int{0, 7} {
		synctest.Test(t, func(t *testing.T) {
			shared, s := &counter{}, counterService(nil)
			s.New = func() service.Machine[addition, addition] { return &handle{shared} }
			n := newTestNode(t, "n1", s, func(c *Config) {
				c.Settings.Members, c.Settings.SnapshotEntries = []raft.NodeID{"n1"}, 2
				c.Log = alarmLog(t)
			})
			n.Start()
			for id := range int64(20) {
				submit(n, "c1", id+1, `{"type":"add","N":0}`)
			}
			time.Sleep(600 * time.Millisecond) // an overdue snapshot is being serialized
			submit(n, "c1", 21, fmt.Sprintf(`{"type":"add","N":%d}`, later))
			time.Sleep(5 * time.Second)
			if _ = n.Close(); shared.sum != later || n.Status().Snapshot == 0 {
				t.Errorf("the sum is %d, want %d; %+v", shared.sum, later, n.Status())
			}
		})
	}
}

func TestBackupRepeatsACaptureOfZeroBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := counterService(nil)
		s.New = func() service.Machine[addition, addition] { return &handle{&counter{}} }
		n := newSoleMember(t, s, &memory{})
		n.Start()
		submit(n, "c1", 1, `{"type":"add","N":0}`)
		var file, state bytes.Buffer
		write, _ := n.Backup(time.Second)
		if err := write(&file); err != nil {
			t.Fatal(err)
		}
		reader, _ := backup.NewReader(&file)
		if _, err := reader.CopyState(&state); err != nil {
			t.Fatal(err)
		}
		offline, _ := n.cfg.Service.Replay(&state, nil)
		if err := offline(io.Discard); err != nil {
			t.Error(err)
		}
	})
}

// blank is a counter whose snapshot has zero bytes for the sum 0, and so at the start.
type blank struct {
	counter
	restoreZero func(*blank) error // nil accepts
}

func (b *blank) Snapshot() []byte {
	if b.sum == 0 {
		return nil
	}
	return b.counter.Snapshot()
}

func (b *blank) Restore(state []byte) error {
	switch {
	case len(state) > 0:
		return b.counter.Restore(state)
	case b.restoreZero != nil:
		return b.restoreZero(b)
	}
	b.sum = 0
	return nil
}

func backUp(n *Node) error {
	write, err := n.Backup(time.Second)
	if err != nil {
		return err
	}
	return write(io.Discard)
}

func TestZeroBytesAreTriedOnlyForAnOverdueSnapshot(t *testing.T) {
	rejected := errors.New("too short")
	for name, test := range map[string]struct {
		restoreZero func(*blank) error
		isValid     bool
	}{
		"accepted":       {func(*blank) error { return nil }, true},
		"rejected":       {func(*blank) error { return rejected }, false},
		"damaged":        {func(b *blank) error { b.sum = 9; return rejected }, false},
		"Restore panics": {func(b *blank) error { b.sum = 9; panic(rejected) }, false},
		"another state":  {func(b *blank) error { b.sum = 9; return nil }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			made, tries, id, s := 0, 0, int64(0), counterService(nil)
			only := &blank{restoreZero: func(b *blank) error { tries++; return test.restoreZero(b) }}
			s.New = func() service.Machine[addition, addition] { made++; return only }
			n := newTestNode(t, "n1", s, func(c *Config) {
				c.Settings.Members, c.Settings.SnapshotEntries = []raft.NodeID{"n1"}, 2
			})
			n.Start()
			if err := backUp(n); err != nil {
				t.Errorf("%s: the backup of the initial state: %v", name, err)
			}
			add := func(amount, times int) (snapshot raft.Index) {
				for range times {
					id++
					submit(n, "c1", id, fmt.Sprintf(`{"type":"add","N":%d}`, amount))
					time.Sleep(time.Second)
				}
				return n.Status().Snapshot
			}
			add(1, 2)
			before := add(-2, 1)
			if add(0, 16) != before || backUp(n) != nil || tries != 0 {
				t.Errorf("%s: zero bytes are stored, refused or tried too early", name)
			}
			isCompacted := add(0, 30) > before
			if err := backUp(n); (err == nil) != test.isValid || isCompacted != test.isValid {
				t.Errorf("%s: %v, compacted %t", name, err, isCompacted)
			}
			add(2, 1)
			if _ = n.Close(); made != 1 || tries != 1 || only.sum != 2 {
				t.Errorf("%s: %d calls of New, %d tries, the sum %d", name, made, tries, only.sum)
			}
		})
	}
}

// poisoned is a blank whose Apply panics at the amount 13, and whose Snapshot at the sum 7.
type poisoned struct{ blank }

func (p *poisoned) Snapshot() []byte {
	if p.sum == 7 {
		panic("unlucky")
	}
	return p.blank.Snapshot()
}

func (p *poisoned) Apply(a addition) addition {
	if a.N == 13 {
		panic("unlucky")
	}
	return p.blank.Apply(a)
}

func TestWaitEndsAnEarlierFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, "n1", counterService(&poisoned{}), func(c *Config) {
			c.Settings.Members, c.Settings.SnapshotEntries = []raft.NodeID{"n1"}, 2
		})
		n.Start()
		for id, amount := range []int{7, -7} {
			submit(n, "c1", int64(id+1), fmt.Sprintf(`{"type":"add","N":%d}`, amount))
			if amount > 0 && backUp(n) == nil {
				t.Error("the backup succeeds")
			}
			time.Sleep(20 * time.Second)
			if cause := statusOf(n).SnapshotError; (cause != "") != (amount > 0) {
				t.Errorf("after adding %d, the status has the error %q", amount, cause)
			}
		}
	})
}

// The operator waits for this snapshot before the next restart, also in an idle cluster.
func TestSnapshotAfterASkippedEntryDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const index = 2 // after the leader's no-op
		n := newTestNode(t, "n1", counterService(&poisoned{}), func(c *Config) {
			c.Settings.Members, c.SkipEntries = []raft.NodeID{"n1"}, []raft.Index{index}
		})
		n.Start()
		submit(n, "c1", 1, `{"type":"add","N":13}`)
		if time.Sleep(5 * time.Second); n.Status().Snapshot < index {
			t.Errorf("no snapshot covers the skipped entry: %+v", n.Status())
		}
	})
}

// stub is a counter whose program expects no snapshot.
type stub struct {
	counter
	t *testing.T
}

func (s *stub) Snapshot() []byte { s.t.Error("Snapshot is called"); return nil }

func TestStartCapturesNothingWithSnapshotsOff(t *testing.T) {
	newTestNode(t, "n1", counterService(&stub{t: t}), func(c *Config) {
		c.Settings.SnapshotEntries = 1_000_000
	})
}
