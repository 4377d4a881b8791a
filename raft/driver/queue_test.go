package driver_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

const (
	electionTimeout = 250 * time.Millisecond
	stall           = 12 * electionTimeout
)

// stalling is a counter that stalls in the next call of one of its methods.
type stalling struct {
	counter
	method      atomic.Value
	beforeApply atomic.Value // a func()
}

func (s *stalling) at(method string) {
	if f, ok := s.beforeApply.Load().(func()); ok && method == "Apply" {
		f()
	}
	if s.method.CompareAndSwap(method, "") {
		time.Sleep(stall)
	}
}

func (s *stalling) Apply(i raft.Index, n int) int { s.at("Apply"); return s.counter.Apply(i, n) }
func (s *stalling) Snapshot() []byte              { s.at("Snapshot"); return s.counter.Snapshot() }
func (s *stalling) Restore(state []byte) error    { s.at("Restore"); return s.counter.Restore(state) }

// stallingCluster is three drivers with stalling state machines, in a synctest bubble.
type stallingCluster struct {
	cluster
	t           *testing.T
	machines    map[raft.NodeID]*stalling
	isolated    atomic.Value // the ID of the node that is cut off
	lead        raft.NodeID
	one, other  raft.NodeID // the followers
	initialTerm raft.Term
}

func newStallingCluster(t *testing.T, settings raft.Settings) *stallingCluster {
	t.Helper()
	c := &stallingCluster{cluster: cluster{}, t: t, machines: map[raft.NodeID]*stalling{}}
	send := func(messages []raft.Message) {
		for _, m := range messages {
			if cut := c.isolated.Load(); cut != m.To && cut != m.From {
				time.AfterFunc(50*time.Microsecond, func() { c.cluster[m.To].Receive(m) })
			}
		}
	}
	settings.Members, settings.MinElectionTimeout = []raft.NodeID{"a", "b", "c"}, electionTimeout
	for i, id := range settings.Members {
		settings.ID, settings.Seed, c.machines[id] = id, uint64(i), &stalling{}
		d, err := driver.New(options{
			Settings: settings, Machine: c.machines[id], Storage: &driver.MemoryStorage{},
			Send: send, Log: quiet,
		})
		if err != nil {
			t.Fatal(err)
		}
		c.cluster[id] = d
	}
	for _, d := range c.cluster {
		go d.Run(context.Background())
	}
	t.Cleanup(c.stop)
	c.add("a", 1)
	c.lead, c.one, c.other, c.initialTerm = "a", "b", "c", c.cluster["a"].Status().Term
	if c.leader() != c.lead {
		t.Fatalf("%q leads", c.leader())
	}
	return c
}

// add adds one to the counter, n times in a row.
func (c *stallingCluster) add(at raft.NodeID, n int) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Minute)
	defer cancel()
	for range n {
		if _, err := c.cluster[at].Apply(ctx, 1); err != nil {
			c.t.Fatal(err)
		}
	}
}

// wantSum checks what a node reads, and that there has been no election.
func (c *stallingCluster) wantSum(at raft.NodeID, want int) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 5*time.Minute)
	defer cancel()
	if sum, err := c.cluster[at].Read(ctx, 0); sum != want || err != nil {
		c.t.Errorf("%s reads %d, %v; want %d", at, sum, err, want)
	}
	if term := c.cluster[at].Status().Term; term != c.initialTerm || c.leader() != c.lead {
		c.t.Errorf("%q leads term %d", c.leader(), term)
	}
	for id, m := range c.machines {
		if method, _ := m.method.Load().(string); method != "" {
			c.t.Errorf("%s has not called %s", id, method)
		}
	}
}

// The other nodes keep serving, and a read at the slow node waits for what was acknowledged.
func TestSlowApplyCausesNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{})
		c.machines[c.lead].method.Store("Apply")
		began := time.Now()
		c.add(c.one, 5)
		if took := time.Since(began); took > electionTimeout {
			t.Errorf("commands at a follower took %v", took)
		}
		c.wantSum(c.lead, 6)
	})
}

func TestSlowSnapshotCausesNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{SnapshotEntries: 5})
		c.machines[c.lead].method.Store("Snapshot")
		c.add(c.lead, 10)
		c.wantSum(c.lead, 11)
	})
}

// The leader depends on the restoring follower for its quorum.
func TestSlowRestoreCausesNoElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, raft.Settings{SnapshotEntries: 5, TrailingBytes: 1})
		c.isolated.Store(c.one)
		c.add(c.lead, 20)
		c.machines[c.one].method.Store("Restore")
		c.isolated.Store(c.other)
		c.add(c.lead, 1)
		c.wantSum(c.one, 22)
	})
}

// smallQueue holds 64 commands.
var smallQueue = raft.Settings{MaxRequestBytes: 8 << 10}

// A slow follower stops taking entries, does not hold the cluster back, and catches up later.
func TestSlowFollowerIsThrottled(t *testing.T) {
	inBubbles(t, []string{"b", "c"}, func(t *testing.T, name string) {
		c, slow := newStallingCluster(t, smallQueue), raft.NodeID(name)
		c.machines[slow].method.Store("Apply")
		c.add(c.lead, 200)
		time.Sleep(2 * electionTimeout)
		began := time.Now()
		c.add(c.lead, 50)
		if took := time.Since(began); took > electionTimeout {
			t.Errorf("commands took %v", took)
		}
		if last := c.cluster[slow].Status().Last; last > 220 {
			t.Errorf("the follower has taken %d entries", last)
		}
		time.Sleep(stall)
		c.wantSum(slow, 251)
	})
}

// A slow leader refuses its own clients, lets those of other nodes wait, and loses nothing.
func TestSlowLeaderIsThrottled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStallingCluster(t, smallQueue)
		c.machines[c.lead].method.Store("Apply")
		var err error
		var last raft.Index
		time.AfterFunc(stall/2, func() {
			last = c.cluster[c.lead].Status().Last
			_, err = inTime(t, c.cluster[c.lead].Apply, 1)
		})
		c.add(c.one, 100)
		synctest.Wait()
		if !errors.Is(err, raft.ErrOverloaded) || last > 70 {
			t.Errorf("with %d entries in the log, the leader replied %v", last, err)
		}
		c.wantSum(c.lead, 101)
	})
}

// Until the state machine has restored a snapshot, the node neither stores nor acknowledges it.
// Entries that are committed meanwhile are not applied on top of it, and cause no snapshot.
func TestNodeWaitsForRestore(t *testing.T) {
	f := newStepped(t, following(1, false), &disk{}, &counter{})
	f.Deferred = true
	acknowledged := func() (match raft.Index) {
		for _, reply := range bodiesOf[core.AppendReply](f.sent) {
			match = max(match, reply.Match)
		}
		return match
	}
	f.receive(core.AppendRequest{Entries: committing(0, 1).Entries})
	f.receive(snapshotAt(5, "5"))
	f.receive(raft.ReadReply{Commit: 5})
	f.receive(core.AppendRequest{PrevIndex: 1, PrevTerm: 1, Entries: committing(1, 1).Entries})
	f.wantSnapshotAt(0)
	if match := acknowledged(); match != 1 || f.Queued() != 1 {
		t.Errorf("acknowledged %d, queued %d tasks", match, f.Queued())
	}
	f.Deferred = false
	if err := errors.Join(f.ExecuteNext(f.clock), f.try()); err != nil {
		t.Fatal(err)
	}
	f.wantSnapshotAt(5)
	if sum, match := f.Machine.Query(0), acknowledged(); sum != 5 || match != 5 {
		t.Errorf("sum %d, acknowledged %d", sum, match)
	}
}

// Requests share one timer, but each ends at its own time.
func TestRequestsExpireInAnyOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := newProgram(t, "", nil), time.Now() // its node does not run
		var ended atomic.Int32
		limits := []time.Duration{3 * time.Second, time.Second, 4 * time.Second, 2 * time.Second}
		for _, limit := range limits {
			p.Query(0, limit, func(int, error) {
				if ended.Add(1); time.Since(began) != limit+grace {
					t.Errorf("a request with limit %v ended after %v", limit, time.Since(began))
				}
			})
		}
		time.Sleep(time.Minute)
		if int(ended.Load()) != len(limits) {
			t.Errorf("%d requests have ended", ended.Load())
		}
		p.stop()
	})
}

// No time passes here, so no timer wakes the loop.
func TestNodeResumesAsSoonAsItsMachineDoes(t *testing.T) {
	startBlocked := func(t *testing.T, s driver.Storage, first any) *driver.Driver[int, int] {
		gate, settings := make(chan struct{}), following(0, false)
		settings.MaxRequestBytes = smallQueue.MaxRequestBytes
		machine := &hooked{at: func(string) { <-gate }}
		d := startMachine(t, machine, options{Settings: settings, Storage: s})
		d.Receive(fromPeer(first))
		synctest.Wait()
		close(gate)
		synctest.Wait()
		return d
	}
	inBubble(t, "after a restore", func(t *testing.T) {
		storage := &disk{}
		startBlocked(t, storage, snapshotAt(5, "42")).Stop()
		if saved, _ := storage.Load(); saved.Snapshot.Index != 5 {
			t.Errorf("the storage has %+v", saved)
		}
	})
	inBubble(t, "after a full queue", func(t *testing.T) {
		d := startBlocked(t, &disk{}, committing(0, make([]int, 100)...))
		d.Receive(fromPeer(committing(100, 1)))
		if synctest.Wait(); d.Executed() != 101 {
			t.Errorf("the node has executed %d entries", d.Executed())
		}
	})
}

func TestCommandIsForwardedOnceAndWithoutTheMachine(t *testing.T) {
	f := newStepped(t, following(0, false), &disk{}, &counter{})
	f.Deferred = true
	f.commit(1)
	f.Propose(0, 1, time.Minute, nil)
	f.receive()
	if len(bodiesOf[raft.ProposeRequest](f.sent)) != 1 {
		t.Errorf("sent %+v", f.sent)
	}
}

func TestReadsFillTheQueue(t *testing.T) {
	settings := alone
	settings.MaxRequestBytes = smallQueue.MaxRequestBytes
	f := newStepped(t, settings, &disk{}, &counter{})
	f.Deferred, f.now = true, time.Second
	f.Node.Tick(f.now)
	var got error
	for range 100 {
		f.Read(f.now, 0, time.Minute, func(_ int, err error) { got = err })
		f.receive()
	}
	wantError(t, "the last read", got, raft.ErrOverloaded)
}
