package driver_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// counter sums its commands. It panics on 13, to simulate a bug.
type counter struct{ sum int }

func (c *counter) Apply(_ raft.Index, n int) int {
	if n == 13 {
		panic("thirteen")
	}
	c.sum += n
	return c.sum
}

func (c *counter) Query(int) int { return c.sum }

func (c *counter) Snapshot() []byte { return strconv.AppendInt(nil, int64(c.sum), 10) }

func (c *counter) Restore(state []byte) (err error) {
	c.sum, err = strconv.Atoi(string(state))
	return err
}

// hooked is a counter that calls a function at the start of each method.
type hooked struct {
	counter
	at func(method string)
}

func (h *hooked) Apply(i raft.Index, n int) int { h.at("Apply"); return h.counter.Apply(i, n) }
func (h *hooked) Query(n int) int               { h.at("Query"); return h.counter.Query(n) }
func (h *hooked) Snapshot() []byte              { h.at("Snapshot"); return h.counter.Snapshot() }
func (h *hooked) Restore(state []byte) error    { h.at("Restore"); return h.counter.Restore(state) }

// disk records its calls, and fails on demand.
type disk struct {
	driver.MemoryStorage
	calls               []string
	failWrite, failSync bool
	delay               time.Duration
	full                atomic.Bool
	noSnapshots         atomic.Bool // a write with a snapshot returns ErrFull
}

var errDisk = errors.New("disk on fire")

func (d *disk) Write(c raft.Update) error {
	switch {
	case d.failWrite:
		return errDisk
	case d.full.Load(), d.noSnapshots.Load() && c.Snapshot != nil:
		return fmt.Errorf("disk: %w", raft.ErrFull)
	}
	d.calls = append(d.calls, "write")
	return d.MemoryStorage.Write(c)
}

func (d *disk) Sync() error {
	if d.failSync {
		return errDisk
	}
	time.Sleep(d.delay)
	d.calls = append(d.calls, "sync")
	return nil
}

// stager is a disk that implements driver.Stager.
type stager struct {
	disk
	staged atomic.Int32
}

func (s *stager) Stage(raft.Snapshot) error {
	s.staged.Add(1)
	return nil
}

type replica = driver.Replica[int, int]

func newReplica(t *testing.T, s driver.Storage, members ...raft.NodeID) *replica {
	t.Helper()
	settings := raft.Settings{ID: members[0], Members: members, Start: raft.FirstStart}
	r, err := driver.NewReplica(settings, s, &counter{}, driver.Codec[int]{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	r.Send = func([]raft.Message) {}
	return r
}

func second() time.Duration { return time.Second }

// Safety depends on the order write, sync, send, reply. Inputs that arrive together share one sync.
func TestOrder(t *testing.T) {
	d := &disk{}
	r := newReplica(t, d, "a")
	answer := func(sum int, err error) { d.calls = append(d.calls, fmt.Sprint("answer ", sum, err)) }
	r.Propose(second(), 5, time.Minute, answer)
	r.Node.Tick(second())
	if err := r.Drain(second); err != nil {
		t.Fatal(err)
	}
	if got := d.calls[len(d.calls)-3:]; !slices.Equal(got, []string{"write", "sync", "answer 5 <nil>"}) {
		t.Errorf("did %v", d.calls)
	}
	d.calls = nil
	r.Read(second(), 0, time.Minute, answer)
	if err := r.Drain(second); err != nil || !slices.Equal(d.calls, []string{"answer 5 <nil>"}) {
		t.Errorf("did %v for a read, %v", d.calls, err)
	}
}

// A follower syncs entries before it acknowledges them, and applies them if they are committed.
func TestPersistBeforeSending(t *testing.T) {
	d := &disk{}
	record := func(call string) { d.calls = append(d.calls, call) }
	machine := &hooked{at: record}
	f := newStepped(t, following(0, false), d, machine)
	f.Send = func([]raft.Message) { record("send") }
	f.commit(7)
	if machine.sum != 7 || !slices.Equal(d.calls, []string{"write", "sync", "send", "Apply"}) {
		t.Errorf("did %v, sum %d", d.calls, machine.sum)
	}
}

// A leader's entries promise nothing about its own disk, so they need not wait for it.
func TestLeaderSendsOnceBeforeItSyncs(t *testing.T) {
	d, settings := &disk{}, raft.Settings{
		Members: []raft.NodeID{"a", "b"}, Start: raft.FirstStart, NoEarlyCommit: true,
	}
	settings.ID = "a"
	a := newStepped(t, settings, d, &counter{})
	settings.ID = "b"
	b := newStepped(t, settings, &disk{}, &counter{})
	a.now, b.now = time.Minute, time.Minute
	a.Node.Tick(a.now)
	a.talkTo(b)

	d.calls = nil
	a.Send = func([]raft.Message) { d.calls = append(d.calls, "send") }
	a.Propose(a.now, 1, time.Hour, nil)
	if a.receive(); !slices.Equal(d.calls, []string{"send", "write", "sync"}) {
		t.Errorf("did %v", d.calls)
	}
}

// After a storage error the node fails, and sends no message or success that is not durable.
func TestStorageFailure(t *testing.T) {
	for _, d := range []*disk{{failWrite: true}, {failSync: true}} {
		r := newReplica(t, d, "a", "b")
		r.Send = func([]raft.Message) { t.Error("sent something") }
		var got error
		r.Propose(0, 5, time.Minute, func(_ int, err error) { got = err })
		r.Node.Tick(second())
		if err := r.Drain(second); !errors.Is(err, errDisk) || got != raft.ErrUnknown {
			t.Errorf("error %v, answered %v", err, got)
		}
		if !r.Node.Status().Failed {
			t.Error("the node has not failed")
		}
	}
}

// A snapshot that the state machine rejects fails the node, and does not reach the disk, where it
// would prevent every restart.
func TestUnreadableState(t *testing.T) {
	f := newStepped(t, following(0, false), &disk{}, &counter{})
	if err := f.try(snapshotAt(5, "x")); err == nil || !f.Node.Status().Failed {
		t.Errorf("the node has not failed: %v", err)
	}
	f.wantSnapshotAt(0)
}

// A command that cannot be decoded is refused, and later commands are executed.
func TestUnreadableCommand(t *testing.T) {
	r := newReplica(t, &disk{}, "a")
	r.Codec.Decode = noFives.Decode
	answers := map[int]error{}
	for _, n := range []int{5, 6} {
		r.Propose(second(), n, time.Minute, func(_ int, err error) { answers[n] = err })
	}
	r.Node.Tick(second())
	err := r.Drain(second)
	if sum := r.Machine.Query(0); err != nil || sum != 6 || !errors.Is(answers[5], driver.ErrUnreadable) || answers[6] != nil {
		t.Errorf("sum %d, answered %v, %v", sum, answers, err)
	}
}

// remembering is a counter that adds each number once.
type remembering struct {
	counter
	sums map[int]int `json:"-"`
}

func (r remembering) Known(n int) (sum int, is bool) {
	sum, is = r.sums[n]
	return sum, is
}

func (r remembering) Apply(i raft.Index, n int) int {
	r.sums[n] = r.counter.Apply(i, n)
	return r.sums[n]
}

// A command whose result the state machine remembers does not enter the log.
func TestKnownAnswers(t *testing.T) {
	r := newStepped(t, alone, &disk{}, &remembering{sums: map[int]int{}})
	for range 3 {
		var sum int
		r.Propose(second(), 5, time.Minute, func(result int, _ error) { sum = result })
		r.Node.Tick(second())
		if err := r.Drain(second); sum != 5 || err != nil {
			t.Errorf("%d, %v", sum, err)
		}
	}
	if last := r.Node.Status().Last; last != 2 { // the leader's first entry, and ours
		t.Errorf("%d entries", last)
	}
}

// cluster runs drivers on a network with a latency, in a synctest bubble.
type cluster map[raft.NodeID]*driver.Driver[int, int]

func newCluster(t *testing.T, s driver.Storage, ids ...raft.NodeID) cluster {
	t.Helper()
	c := cluster{}
	send := func(messages []raft.Message) {
		for _, m := range messages {
			time.AfterFunc(10*time.Millisecond, func() { c[m.To].Receive(m) })
		}
	}
	for i, id := range ids {
		d, err := driver.Start(driver.Options[int, int]{
			Settings: raft.Settings{ID: id, Members: ids, Seed: uint64(i), SnapshotEntries: 50},
			Machine:  &counter{}, Storage: cmp.Or[driver.Storage](s, &driver.MemoryStorage{}),
			Send: send, Log: quiet,
		})
		if err != nil {
			t.Fatal(err)
		}
		c[id] = d
	}
	return c
}

func (c cluster) stop() {
	for _, d := range c {
		d.Stop()
	}
	time.Sleep(time.Minute) // let the messages in flight be discarded
}

func (c cluster) leader() raft.NodeID {
	for id, d := range c {
		if d.Status().Role == raft.Leader {
			return id
		}
	}
	return ""
}

// inTime gives a request two seconds, and fails if it takes longer.
func inTime(t *testing.T, ask func(context.Context, int) (int, error), n int) (int, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	result, err := ask(ctx, n)
	if errors.Is(err, context.DeadlineExceeded) {
		t.Error("not answered in time")
	}
	return result, err
}

func TestClusterServesAndFailsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, nil, "a", "b", "c")
		for i, id := range []raft.NodeID{"a", "b", "c"} {
			if sum, err := inTime(t, c[id].Apply, 1); err != nil || sum != i+1 {
				t.Errorf("%s: %d, %v", id, sum, err)
			}
			if sum, err := inTime(t, c[id].Read, 0); err != nil || sum != i+1 {
				t.Errorf("%s: %d, %v", id, sum, err)
			}
		}
		old := c.leader()
		c[old].Stop()
		if _, err := inTime(t, c[old].Apply, 1); !errors.Is(err, raft.ErrUnavailable) {
			t.Errorf("a stopped driver answered %v", err)
		}
		for id, d := range c {
			if id != old {
				if _, err := inTime(t, d.Apply, 1); err != nil {
					t.Errorf("%s after a failover: %v", id, err)
				}
			}
		}
		c.stop()
	})
}

// A removed node refuses requests, and the others continue even if it was their leader.
func TestChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, nil, "a", "b", "c")
		change := func(at raft.NodeID, kind raft.ChangeKind, node raft.NodeID) error {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			return c[at].Change(ctx, raft.Change{Kind: kind, Nodes: []raft.NodeID{node}})
		}
		if err := change("a", raft.Promote, "z"); !errors.Is(err, raft.ErrNoMember) {
			t.Errorf("promoting a non-member: %v", err)
		}
		gone := c.leader()
		stays := raft.NodeID("a")
		if gone == stays {
			stays = "b"
		}
		if err := change(stays, raft.Remove, gone); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		if _, err := inTime(t, c[gone].Apply, 1); !errors.Is(err, raft.ErrNotServing) {
			t.Errorf("at the removed node: %v", err)
		}
		if sum, err := inTime(t, c[stays].Apply, 1); err != nil || sum != 1 {
			t.Errorf("at a remaining node: %d, %v", sum, err)
		}
		c.stop()
	})
}

// A panic in the state machine fails the node and all requests, including those of the same batch,
// but not the process.
func TestPanicIsContained(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, &disk{delay: time.Second}, "a")
		time.Sleep(10 * time.Second)
		var requests sync.WaitGroup
		for _, n := range []int{13, 1} {
			requests.Add(1)
			c["a"].Propose(n, time.Hour, func(_ int, err error) {
				if !errors.Is(err, raft.ErrUnknown) {
					t.Errorf("%d is answered with %v", n, err)
				}
				requests.Done()
			})
		}
		requests.Wait()
		if !c["a"].Status().Failed {
			t.Error("the node has not failed")
		}
		c.stop()
	})
}

// While the disk is full, the request in flight has an unknown outcome, and later ones are not
// executed. When there is space again, the node resumes without losing anything.
func TestFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &disk{}
		c := newCluster(t, d, "a")
		if _, err := inTime(t, c["a"].Apply, 1); err != nil {
			t.Fatal(err)
		}
		d.full.Store(true)
		for _, want := range []error{raft.ErrUnknown, raft.ErrUnavailable} {
			if _, err := inTime(t, c["a"].Apply, 10); !errors.Is(err, want) {
				t.Errorf("answered %v, want %v", err, want)
			}
		}
		d.full.Store(false)
		time.Sleep(2 * time.Second)
		if sum, err := inTime(t, c["a"].Apply, 100); err != nil || sum != 111 {
			t.Errorf("with space again: %d, %v; want 111, including the request that was in flight", sum, err)
		}
		c.stop()
	})
}

func TestLifeIsDurableOnceWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &disk{}
		d.full.Store(true)
		c := newCluster(t, d, "a")
		for want := range uint64(2) {
			time.Sleep(2 * time.Second)
			if got, life := c["a"].DurableLife(), c["a"].Status().Life; got != want || life != 1 {
				t.Errorf("life %d, durable %d; want 1 and %d", life, got, want)
			}
			d.full.Store(false)
		}
		c.stop()
	})
}

// A node skips its own snapshot if there is no space for it, and restarts from the log. It cannot
// skip the leader's snapshot, because its log lacks those entries.
func TestNoSpaceForSnapshots(t *testing.T) {
	d := &disk{}
	d.noSnapshots.Store(true)
	settings := raft.Settings{ID: "a", Members: []raft.NodeID{"a"}, SnapshotEntries: 3}
	sum := 0
	for range 2 {
		f := newStepped(t, settings, d, &counter{})
		f.Send = nil // a sole node needs none
		for range 10 {
			f.Propose(f.now, 1, time.Hour, func(n int, _ error) { sum = n })
			f.now += time.Minute
			f.Node.Tick(f.now)
			f.receive()
		}
	}
	if saved, _ := d.Load(); sum != 20 || saved.Snapshot.Index > 0 {
		t.Errorf("the sum is %d, with a snapshot at %d", sum, saved.Snapshot.Index)
	}

	d = &disk{}
	d.noSnapshots.Store(true)
	f := newStepped(t, following(0, false), d, &counter{})
	if err := f.try(snapshotAt(5, "5")); !errors.Is(err, raft.ErrFull) {
		t.Errorf("without space for the leader's snapshot: %v", err)
	}
}

// A follower that was blocked for longer than its election timeout handles its queued messages
// before it starts a pre-vote.
func TestBlockedFollowerHandlesMessagesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int32
		d := start(t, options{
			Settings: raft.Settings{
				ID: "a", Members: []raft.NodeID{"a", "b", "c"}, Start: raft.FirstStart,
				FirstElection: time.Second,
			},
			Storage: &disk{delay: time.Second},
			Send: func(messages []raft.Message) {
				asked.Add(int32(len(bodiesOf[raft.PreVoteRequest](messages))))
			},
		})
		for i := range raft.Index(400) { // the leader writes every 50 ms, and each sync takes a second
			m := core.AppendRequest{PrevIndex: i, PrevTerm: raft.Term(min(i, 1)), Entries: []raft.Entry{{Index: i + 1, Term: 1}}}
			d.Receive(raft.Message{From: "b", To: "a", Term: 1, Body: m})
			time.Sleep(50 * time.Millisecond)
		}
		if asked.Load() > 0 || d.Status().Leader != "b" {
			t.Errorf("sent %d pre-vote requests despite a live leader, and follows %q", asked.Load(), d.Status().Leader)
		}
	})
}

// slow is a counter whose snapshots block until the test releases them.
type slow struct {
	counter
	gate chan struct{}
}

func (s *slow) Capture() func(to []byte) []byte {
	state := s.Snapshot()
	return func(to []byte) []byte {
		if _, ok := <-s.gate; !ok {
			panic("no snapshot can be made of this")
		}
		return append(to, state...)
	}
}

// The node keeps serving while a snapshot is written. A panic in the snapshot writer fails only
// that snapshot.
func TestSnapshotsAreWrittenInTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine, storage := &slow{gate: make(chan struct{})}, &stager{}
		d := startMachine(t, machine, options{
			Settings: raft.Settings{ID: "a", Members: []raft.NodeID{"a"}, SnapshotEntries: 5},
			Storage:  storage,
		})
		for i := range 50 {
			if sum, err := inTime(t, d.Apply, 1); err != nil || sum != i+1 {
				t.Fatalf("request %d: %d, %v", i, sum, err)
			}
		}
		if s := d.Status(); s.Snapshot != 0 {
			t.Errorf("there is a snapshot at %d already", s.Snapshot)
		}
		machine.gate <- struct{}{}
		synctest.Wait()
		if s := d.Status(); s.Snapshot == 0 || s.Snapshot > 10 || s.Applied < 50 || storage.staged.Load() != 1 {
			t.Errorf("snapshot at %d, applied up to %d", s.Snapshot, s.Applied)
		}
		close(machine.gate)
		synctest.Wait()
		_, err := inTime(t, d.Apply, 1)
		if err != nil || !errors.Is(d.SnapshotErr(), driver.ErrPanic) {
			t.Errorf("answered %v, and SnapshotErr is %v", err, d.SnapshotErr())
		}
	})
}
