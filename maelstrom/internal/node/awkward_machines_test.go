package node

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/big"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/testkit/testcluster/memdir"
	"maelraft/maelstrom/service"
)

// These counters are correct, but each relies on a promise of the node. awkward_test.go runs them.

type counterMachine = service.Machine[addition, addition]

var awkwardMachines = map[string]func(t *testing.T) counterMachine{
	"reused buffer":  func(t *testing.T) counterMachine { return &reusing{t: t} },
	"own slice":      func(*testing.T) counterMachine { return &ownSlice{bytes: make([]byte, 8)} },
	"empty state":    func(*testing.T) counterMachine { return &draining{} },
	"unstable bytes": func(*testing.T) counterMachine { return &unstable{} },
	"large stream":   func(*testing.T) counterMachine { return &largeStream{} },
	"slow command":   func(*testing.T) counterMachine { return &slowCommand{} },
	"open file":      newInFile,
	"slow actor":     newActor,

	// These have no Snapshot and Restore.
	"map type":       func(*testing.T) counterMachine { return binaryDigits{} },
	"tree and mutex": newLedger,
}

// calls counts the snapshots and restores of a machine that has those methods.
type calls struct {
	self                *calls // differs in a copy of the machine, and in a new value of its type
	snapshots, restores atomic.Int64
}

// callsOnCopies counts the calls on machines that no test has made.
var callsOnCopies atomic.Int64

func (c *calls) counted() *calls { return c }

// callsOf returns nil for a machine without Snapshot and Restore.
func callsOf(m counterMachine) *calls {
	if own, ok := m.(interface{ counted() *calls }); ok {
		return own.counted()
	}
	return nil
}

func (c *calls) note(count *atomic.Int64) {
	count.Add(1)
	if c.self != c {
		callsOnCopies.Add(1)
	}
}

type watchedCounter struct {
	counter
	calls
}

func (w *watchedCounter) Snapshot() []byte {
	w.note(&w.snapshots)
	return w.counter.Snapshot()
}

func (w *watchedCounter) Restore(b []byte) error {
	w.note(&w.restores)
	return w.counter.Restore(b)
}

// reusing has one spare copy of its state and one buffer, and serializes slowly.
type reusing struct {
	watchedCounter
	t      *testing.T  `json:"-"`
	spare  int         `json:"-"`
	buffer []byte      `json:"-"`
	alive  atomic.Bool `json:"-"`
}

func (r *reusing) Capture() func([]byte) []byte {
	if r.alive.Swap(true) {
		r.t.Error("two captures are alive")
	}
	r.note(&r.snapshots)
	r.spare = r.sum
	return func(to []byte) []byte {
		defer r.alive.Store(false)
		time.Sleep(1500 * time.Millisecond)
		r.buffer = fmt.Append(append(r.buffer[:0], to...), r.spare)
		return r.buffer
	}
}

func (r *reusing) CaptureStream() func(io.Writer) error {
	captured := r.Capture()
	return func(w io.Writer) error { _, err := w.Write(captured(nil)); return err }
}

func (r *reusing) RestoreStream(from io.Reader) error {
	r.note(&r.restores)
	_, err := fmt.Fscan(from, &r.sum)
	return err
}

// ownSlice lives in the bytes of its snapshot.
type ownSlice struct {
	calls
	bytes []byte
}

func (o *ownSlice) Apply(a addition) addition {
	binary.BigEndian.PutUint64(o.bytes, uint64(o.Query(a).N+a.N))
	return o.Query(a)
}

func (o *ownSlice) Query(addition) addition {
	return addition{int(binary.BigEndian.Uint64(o.bytes))}
}

func (o *ownSlice) Snapshot() []byte {
	o.note(&o.snapshots)
	return o.bytes
}

func (o *ownSlice) Restore(b []byte) error {
	o.note(&o.restores)
	o.bytes = b
	return nil
}

// drained is the sum at which the snapshot of a draining has zero bytes.
const drained = 3

type draining struct{ watchedCounter }

func (d *draining) Snapshot() []byte {
	d.note(&d.snapshots)
	if d.sum == drained {
		return []byte{}
	}
	return d.counter.Snapshot()
}

func (d *draining) Restore(b []byte) error {
	d.note(&d.restores)
	if len(b) == 0 {
		d.sum = drained
		return nil
	}
	return d.counter.Restore(b)
}

// unstable pads each snapshot differently.
type unstable struct{ watchedCounter }

func (u *unstable) Snapshot() []byte {
	u.note(&u.snapshots)
	return fmt.Appendf(nil, "%*d", 5+u.snapshots.Load()%7, u.sum)
}

// largeStream pads its stream, so that it is spilled to a file.
type largeStream struct{ watchedCounter }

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

type slowCommand struct{ watchedCounter }

func (s *slowCommand) Apply(a addition) addition {
	if a.N == rebuild {
		time.Sleep(7 * time.Second)
	}
	return s.counter.Apply(a)
}

// inFile keeps its sum in an open file, which a copy of the machine would share.
type inFile struct {
	calls
	file *os.File
}

func newInFile(t *testing.T) counterMachine {
	file, err := os.Create(filepath.Join(memdir.New(t), "sum"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	return &inFile{file: file}
}

func (f *inFile) Apply(a addition) addition {
	sum := f.Query(a).N + a.N
	if _, err := f.file.WriteAt(fmt.Appendf(nil, "%20d", sum), 0); err != nil {
		panic(err)
	}
	return addition{sum}
}

func (f *inFile) Query(addition) (sum addition) {
	_, _ = fmt.Fscan(io.NewSectionReader(f.file, 0, 20), &sum.N) // a new file is empty
	return sum
}

func (f *inFile) Snapshot() []byte {
	f.note(&f.snapshots)
	return fmt.Appendf(nil, "%20d", f.Query(addition{}).N)
}

func (f *inFile) Restore(b []byte) error {
	f.note(&f.restores)
	_, err := f.file.WriteAt(b, 0)
	return err
}

// actor has its state in a goroutine, which takes seconds for a snapshot.
type actor struct {
	calls
	inbox chan func(*counter)
}

func newActor(t *testing.T) counterMachine {
	inbox := make(chan func(*counter))
	t.Cleanup(func() { close(inbox) })
	go func() {
		var state counter
		for work := range inbox {
			work(&state)
		}
	}()
	return &actor{inbox: inbox}
}

func askActor[T any](a *actor, work func(*counter) T) T {
	answer := make(chan T)
	a.inbox <- func(state *counter) { answer <- work(state) }
	return <-answer
}

func (a *actor) Apply(add addition) addition {
	return askActor(a, func(state *counter) addition { return state.Apply(add) })
}

func (a *actor) Query(addition) addition { return a.Apply(addition{}) }

func (a *actor) Snapshot() []byte {
	a.note(&a.snapshots)
	time.Sleep(2 * time.Second)
	return askActor(a, (*counter).Snapshot)
}

func (a *actor) Restore(b []byte) error {
	a.note(&a.restores)
	return askActor(a, func(state *counter) error { return state.Restore(b) })
}

// binaryDigits has the places of the ones in its sum, so a restore that merges gives another sum.
type binaryDigits map[int]struct{}

func (d binaryDigits) Apply(a addition) addition {
	sum := d.Query(a).N + a.N
	clear(d)
	for place := range 64 {
		if sum>>place&1 == 1 {
			d[place] = struct{}{}
		}
	}
	return d.Query(a)
}

func (d binaryDigits) Query(addition) (sum addition) {
	for place := range d {
		sum.N |= 1 << place
	}
	return sum
}

// ledger embeds a tree of its additions. Another goroutine reads it, and would race with a restore
// that does not take the mutex.
type ledger struct {
	mu sync.RWMutex
	posting
}

type posting struct {
	Amount      big.Int
	At          time.Time `json:",omitzero"`
	Left, Right *posting  `json:",omitempty"`
}

func newLedger(t *testing.T) counterMachine {
	l := &ledger{}
	go func() {
		for t.Context().Err() == nil {
			l.Query(addition{})
			time.Sleep(500 * time.Millisecond)
		}
	}()
	return l
}

func (l *ledger) Apply(a addition) addition {
	l.mu.Lock()
	defer l.mu.Unlock()
	place := &l.Left
	for *place != nil {
		if parent := *place; int64(a.N) < parent.Amount.Int64() {
			place = &parent.Left
		} else {
			place = &parent.Right
		}
	}
	l.At = l.At.Add(time.Second)
	*place = &posting{Amount: *big.NewInt(int64(a.N)), At: l.At}
	return addition{l.total()}
}

func (l *ledger) Query(addition) addition {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return addition{l.total()}
}

func (p *posting) total() int {
	if p == nil {
		return 0
	}
	return int(p.Amount.Int64()) + p.Left.total() + p.Right.total()
}
