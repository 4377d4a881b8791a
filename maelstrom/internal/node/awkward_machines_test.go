package node

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/maelstrom/service"
)

// These counters are correct, but each relies on a promise of the node. awkward_test.go runs them.

type counterMachine = service.Machine[addition, addition]

var awkwardMachines = map[string]func(t *testing.T) counterMachine{
	"reused buffer":  func(t *testing.T) counterMachine { return &reusing{t: t} },
	"reused stream":  func(t *testing.T) counterMachine { return &reusingStream{reusing{t: t}} },
	"own slice":      func(*testing.T) counterMachine { return &ownSlice{make([]byte, 8)} },
	"slow snapshot":  func(*testing.T) counterMachine { return &slowSnapshot{} },
	"empty state":    func(*testing.T) counterMachine { return &draining{} },
	"unstable bytes": func(*testing.T) counterMachine { return &unstable{} },
	"large stream":   func(*testing.T) counterMachine { return &largeStream{} },
	"slow command":   func(*testing.T) counterMachine { return &slowCommand{} },
}

// reusing has one spare copy of its state and one buffer, and serializes slowly.
type reusing struct {
	counter
	t      *testing.T  `json:"-"`
	spare  int         `json:"-"`
	buffer []byte      `json:"-"`
	alive  atomic.Bool `json:"-"`
}

func (r *reusing) Capture() func([]byte) []byte {
	if r.alive.Swap(true) {
		r.t.Error("two captures are alive")
	}
	r.spare = r.sum
	return func(to []byte) []byte {
		defer r.alive.Store(false)
		time.Sleep(1500 * time.Millisecond)
		r.buffer = fmt.Append(append(r.buffer[:0], to...), r.spare)
		return r.buffer
	}
}

type reusingStream struct{ reusing }

func (r *reusingStream) CaptureStream() func(io.Writer) error {
	captured := r.Capture()
	return func(w io.Writer) error { _, err := w.Write(captured(nil)); return err }
}

func (r *reusingStream) RestoreStream(from io.Reader) error {
	_, err := fmt.Fscan(from, &r.sum)
	return err
}

// ownSlice lives in the bytes of its snapshot.
type ownSlice struct{ bytes []byte }

func (o *ownSlice) Apply(a addition) addition {
	binary.BigEndian.PutUint64(o.bytes, uint64(o.Query(a).N+a.N))
	return o.Query(a)
}

func (o *ownSlice) Query(addition) addition {
	return addition{int(binary.BigEndian.Uint64(o.bytes))}
}

func (o *ownSlice) Snapshot() []byte       { return o.bytes }
func (o *ownSlice) Restore(b []byte) error { o.bytes = b; return nil }

type slowSnapshot struct{ counter }

func (s *slowSnapshot) Snapshot() []byte {
	time.Sleep(2 * time.Second)
	return s.counter.Snapshot()
}

// drained is the sum at which the snapshot of a draining has zero bytes.
const drained = 3

type draining struct{ counter }

func (d *draining) Snapshot() []byte {
	if d.sum == drained {
		return []byte{}
	}
	return d.counter.Snapshot()
}

func (d *draining) Restore(b []byte) error {
	if len(b) == 0 {
		d.sum = drained
		return nil
	}
	return d.counter.Restore(b)
}

// unstable pads each snapshot differently.
type unstable struct {
	counter
	snapshots int
}

func (u *unstable) Snapshot() []byte {
	u.snapshots++
	return fmt.Appendf(nil, "%*d", 5+u.snapshots%7, u.sum)
}

// largeStream pads its stream, so that it is spilled to a file.
type largeStream struct{ counter }

var padding = bytes.Repeat([]byte(" "), 1<<20)

func (l *largeStream) CaptureStream() func(io.Writer) error {
	state := io.MultiReader(bytes.NewReader(l.Snapshot()), bytes.NewReader(padding))
	return func(w io.Writer) error { _, err := io.Copy(w, state); return err }
}

func (l *largeStream) RestoreStream(from io.Reader) error {
	state, err := io.ReadAll(from)
	if err != nil {
		return err
	}
	return l.Restore(bytes.TrimRight(state, " "))
}

// rebuild is the addition for which a slowCommand takes seven seconds.
const rebuild = 1_000_000

type slowCommand struct{ counter }

func (s *slowCommand) Apply(a addition) addition {
	if a.N == rebuild {
		time.Sleep(7 * time.Second)
	}
	return s.counter.Apply(a)
}
