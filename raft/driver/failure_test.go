package driver_test

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

// spy is a state machine that records the calls of its methods.
type spy struct{ calls []string }

func (s *spy) at(method string) { s.calls = append(s.calls, method) }

func (s *spy) Apply(raft.Index, int) int { s.at("Apply"); return 0 }
func (s *spy) Query(int) int             { s.at("Query"); return 0 }
func (s *spy) Known(int) (int, bool)     { s.at("Known"); return 0, false }
func (s *spy) Charged() int64            { s.at("Charged"); return 0 }
func (s *spy) Snapshot() []byte          { s.at("Snapshot"); return []byte("0") }
func (s *spy) Restore([]byte) error      { s.at("Restore"); return nil }

func TestFailedNodeCallsItsMachineNoMore(t *testing.T) {
	for name, queue := range map[string]func(*stepped){
		"entries and a snapshot": func(f *stepped) { f.commit(1, 1) },
		"the leader's snapshot":  func(f *stepped) { f.receive(snapshotAt(5, "42")) },
		"a new command":          func(f *stepped) { f.Propose(0, 1, time.Minute, nil) },
		"a check of the size": func(f *stepped) {
			f.commit(1)
			_ = f.ExecuteNext(f.clock)
			f.idle(1)
		},
	} {
		machine, storage := &spy{}, &disk{}
		f := newStepped(t, following(2, false), storage, machine)
		f.Deferred = true
		queue(f)
		machine.calls, storage.failSync = nil, true
		nextTerm := fromPeer(core.AppendRequest{})
		nextTerm.Term++
		wantError(t, name, errors.Join(f.Node.Step(f.now, nextTerm), f.try()), driver.ErrStorage)
		for range f.Queued() + 1 { // the last call finds no task
			_ = f.ExecuteNext(f.clock)
		}
		if len(machine.calls) > 0 {
			t.Errorf("%s: the node has called %v", name, machine.calls)
		}
	}
}

func TestStorageFailureCountsAfterFail(t *testing.T) {
	storage := &spooler{}
	storage.unwritable.Store(true)
	f := newStepped(t, following(1, true), storage, &fast{})
	f.holdJobs()
	f.receive(snapshotAt(5, "42"))
	f.Fail()
	f.runJobs()
	wantError(t, "Drain", f.try(), driver.ErrStorage)
	var got error
	f.Propose(0, 1, time.Minute, func(_ int, err error) { got = err })
	f.receive()
	wantError(t, "a known command", got, raft.ErrUnknown)
}

// The user of a replica recovers from the panic of a callback, and fails the node.
func TestFailEndsEachRequestOnce(t *testing.T) {
	r := newReplica(t, &disk{}, "a")
	var got []error
	r.Propose(0, 1, time.Minute, func(_ int, err error) {
		if got = append(got, err); err == nil {
			panic("a bug")
		}
	})
	r.Propose(0, 2, time.Minute, func(_ int, err error) { got = append(got, err) })
	r.Node.Tick(second())
	defer func() {
		_ = recover()
		if r.Fail(); !slices.Equal(got, []error{nil, raft.ErrUnknown}) {
			t.Errorf("the requests ended with %v", got)
		}
	}()
	_ = r.Drain(second)
}

// A second sync could succeed although the first has lost data.
func TestFailedStorageIsLeftAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startWatched(t, patient())
		n.disk.fullIn.Store("Sync")
		n.Propose(1, time.Hour, nil)
		n.wantAfter(2*time.Second, driver.StorageFailed)
		calls, verified := len(n.disk.calls), n.disk.verified.Load()
		n.Hears("b")
		synctest.Wait()
		if n.Stop(); len(n.disk.calls) > calls || n.disk.verified.Load() > verified {
			t.Errorf("after the failure: %v, or VerifyStored", n.disk.calls[calls:])
		}
		if got := strings.Count(n.log.String(), "STORAGE FAILED"); got != 1 {
			t.Errorf("the failure is logged %d times", got)
		}
	})
}

// panicDuring starts a node whose Apply panics at entry 2, while the given fault of the storage
// holds up entry 3.
func panicDuring(t *testing.T, storage *faultyDisk, fault *atomic.Value) *driver.Driver[int, int] {
	machine := &stalling{}
	machine.method.Store("Apply")
	d := startMachine(t, machine, options{Settings: patient(), Storage: storage})
	d.Propose(13, time.Hour, nil)
	time.Sleep(stall - time.Second)
	fault.Store("Write")
	d.Propose(1, time.Hour, nil)
	time.Sleep(2 * time.Second)
	wantError(t, "Err", d.Err(), driver.ErrPanic)
	return d
}

func TestFailedNodeStopsWaitingForRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := &faultyDisk{}
		d := panicDuring(t, storage, &storage.fullIn)
		storage.fullIn.Store("")
		time.Sleep(time.Second)
		d.Stop()
		if saved, _ := storage.Load(); len(saved.Entries) != 2 {
			t.Errorf("the log is %+v", saved.Entries)
		}
	})
}

func TestFailureCountsWhileTheLoopIsBlocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := &faultyDisk{}
		d := panicDuring(t, storage, &storage.hangsIn)
		wantError(t, "Hash", (<-startHash(d, d.Executed())).err, driver.ErrPanic)
		go d.Stop()
		synctest.Wait()
		_, err := d.WaitForLeaderChange(t.Context(), driver.Leadership{})
		wantError(t, "WaitForLeaderChange", err, d.Err())
	})
}

// The commit index is all that is left to store.
func TestStopWritesNothingAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := &spooler{}
		storage.unwritable.Store(true)
		o := options{Settings: following(1, true), Storage: storage}
		d := startMachine(t, &streamingCounter{}, o)
		commitNoOp(d, "b", 1)
		wantError(t, "Err", d.Err(), driver.ErrStorage)
		calls := len(storage.calls)
		if d.Stop(); len(storage.calls) > calls {
			t.Errorf("Stop has called %v", storage.calls[calls:])
		}
	})
}

func TestFailEndsRequestsInEveryPlace(t *testing.T) {
	settings := following(0, false)
	settings.MaxRequestBytes = smallQueue.MaxRequestBytes
	f := newStepped(t, settings, &disk{}, &spy{})
	f.Deferred = true
	var changed error
	f.Change(0, raft.Change{Kind: raft.Lead}, time.Minute, func(err error) { changed = err })
	ended := map[error]int{}
	for range 100 {
		f.Propose(0, 1, time.Minute, func(_ int, err error) { ended[err]++ })
	}
	f.Fail()
	f.receive() // the node reports the change, which has ended already
	refused := ended[raft.ErrOverloaded]
	abandoned := ended[raft.ErrUnavailable] + ended[raft.ErrUnknown]
	if changed != raft.ErrUnknown || refused == 0 || refused+abandoned != 100 {
		t.Errorf("the change ended with %v, and the commands with %v", changed, ended)
	}
}

// The batch that commits a command is interrupted, so the node no longer knows the request.
func TestGoexitInTheLoopLeavesTheOutcomeUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		forwarded := make(chan uint64, 100)
		d := start(t, options{Settings: following(0, false), Send: func(messages []raft.Message) {
			for _, m := range messages {
				if request, ok := m.Body.(raft.ProposeRequest); ok {
					forwarded <- request.Commands[0].Seq
				} else if reply, ok := m.Body.(core.AppendReply); ok && reply.Match > 0 {
					runtime.Goexit()
				}
			}
		}})
		d.Receive(fromPeer(core.AppendRequest{}))
		go func() {
			m := committing(0, 1)
			m.Entries[0].Request = core.RequestID{Node: "a", Seq: <-forwarded}
			d.Receive(fromPeer(m))
		}()
		_, err := inTime(t, d.Apply, 1)
		wantError(t, "Apply", err, raft.ErrUnknown, driver.ErrStopped)
		_, err = inTime(t, d.Apply, 1)
		wantError(t, "the next Apply", err, raft.ErrUnavailable, driver.ErrStopped)
	})
}

// panickingHandler cannot say whether it wants a record.
type panickingHandler struct{ slog.Handler }

func (panickingHandler) Enabled(context.Context, slog.Level) bool { panic("a bug") }
func (h panickingHandler) WithAttrs([]slog.Attr) slog.Handler     { return h }

func TestPanicInTheLevelOfTheLogIsHarmless(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		applyAll(t, start(t, options{Log: slog.New(panickingHandler{quiet.Handler()})}), 1)
	})
}

func TestDamagedStorageDoesNotStart(t *testing.T) {
	storage := &disk{}
	_ = storage.Write(raft.Update{Commit: 5}) // beyond the end of the log
	if _, err := driver.NewReplica(alone, storage, &counter{}, driver.Codec[int]{}, 0); err == nil {
		t.Error("the node has started")
	}
}
