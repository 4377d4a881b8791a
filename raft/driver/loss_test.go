package driver_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// orders marshals itself. A positive command adds an order, and a negative one deletes that order.
// With losesID, its counter is an unexported field.
type orders struct {
	Items   map[int]int
	LastID  int
	lastID  int
	losesID bool
}

func (o *orders) Apply(_ raft.Index, item int) int {
	if item < 0 {
		delete(o.Items, -item)
		return 0
	}
	id := &o.LastID
	if o.losesID {
		id = &o.lastID
	}
	*id++
	o.Items[*id] = item
	return *id
}

func (o *orders) Query(id int) int           { return o.Items[id] }
func (o *orders) Snapshot() []byte           { b, _ := json.Marshal(o); return b }
func (o *orders) Restore(state []byte) error { return json.Unmarshal(state, o) }

// sessionOrders is orders for a session.Machine.
type sessionOrders struct{ *orders }

func (o sessionOrders) Apply(item int) int { return o.orders.Apply(0, item) }

// soleReplica starts a cluster of one node, and returns a function that commits a command.
func soleReplica[C, R any](
	t *testing.T, settings raft.Settings, s driver.Storage, m driver.StateMachine[C, R],
) (commit func(C), err error) {
	settings.ID, settings.Members = "n1", []raft.NodeID{"n1"}
	r, err := driver.NewReplica(settings, s, m, driver.Codec[C]{}, 0)
	if err != nil {
		return nil, err
	}
	r.Send = func([]raft.Message) {}
	r.Node.Tick(time.Second)
	return func(command C) {
		r.Propose(time.Second, command, time.Minute, func(_ R, err error) {
			if err != nil {
				t.Error(err)
			}
		})
		if err := r.Drain(func() time.Duration { return time.Second }); err != nil {
			t.Fatal(err)
		}
	}, nil
}

func TestSnapshotThatOmitsStateKeepsTheLog(t *testing.T) {
	for _, losesID := range []bool{false, true} {
		var log bytes.Buffer
		settings := raft.Settings{SnapshotEntries: 5, Log: slog.New(slog.NewTextHandler(&log, nil))}
		storage := &driver.MemoryStorage{}
		machine := &orders{Items: map[int]int{}, losesID: losesID}
		commit, _ := soleReplica(t, settings, storage, machine)
		commit(1)
		if isNamed := strings.Contains(log.String(), "orders.lastID"); isNamed != losesID {
			t.Errorf("after the first write, the log is:\n%s", &log)
		}
		for range 19 {
			commit(2)
		}
		if saved, _ := storage.Load(); (saved.Snapshot.Index == 0) != losesID {
			t.Errorf("losesID is %t, and the snapshot is at %d", losesID, saved.Snapshot.Index)
		}
		machine = &orders{Items: map[int]int{}, losesID: losesID}
		commit, _ = soleReplica(t, settings, storage, machine)
		commit(3)
		if machine.Items[1] != 1 || machine.Items[21] != 3 {
			t.Errorf("after a restart, the orders are %v", machine.Items)
		}
	}
}

func TestOmissionIsReportedAtTheFirstWrite(t *testing.T) {
	for entries, isReported := range map[int]bool{0: true, 1_000_000: false} {
		o := options{Settings: patient()}
		o.Settings.SnapshotEntries = entries
		d := startMachine(t, &orders{Items: map[int]int{}, losesID: true}, o)
		applyAll(t, d, 1)
		if err := d.SnapshotErr(); errors.Is(err, driver.ErrSnapshot) != isReported {
			t.Errorf("with SnapshotEntries %d, got %v", entries, err)
		}
	}
}

// fragile is a machine whose Apply panics at the second order.
type fragile struct {
	orders
	snapshots *atomic.Int32 `json:"-"`
}

func (f *fragile) Snapshot() []byte { f.snapshots.Add(1); return []byte("state") }

func (f *fragile) Apply(index raft.Index, item int) int {
	if f.orders.Apply(index, item) == 2 {
		panic("the second order")
	}
	return 0
}

func TestFailedMachineIsNotProbed(t *testing.T) {
	machine := &fragile{orders{Items: map[int]int{}}, new(atomic.Int32)}
	f := newStepped(t, following(0, false), &disk{}, machine)
	err := f.try(committing(0, 1, 1))
	if !errors.Is(err, driver.ErrPanic) || machine.snapshots.Load() > 0 {
		t.Errorf("%d snapshots after %v", machine.snapshots.Load(), err)
	}
}

func TestMergingRestoreIsRefused(t *testing.T) {
	for deleted, isRefused := range map[int]bool{1: true, 2: false} {
		start := func(s driver.Storage) (func(session.Command[int]), error) {
			stocked := &orders{Items: map[int]int{1: 7}, LastID: 1}
			machine, _ := session.New(sessionOrders{stocked}, nil, session.Limits{})
			return soleReplica(t, raft.Settings{SnapshotEntries: 5}, s, machine)
		}
		storage := &driver.MemoryStorage{}
		commit, _ := start(storage)
		for i, op := range []int{5, -deleted, 5, 5, 5, 5, 5} {
			commit(session.Command[int]{Client: "c", ID: uint64(1 + i), Op: op})
		}
		_, err := start(storage)
		isNamed := errors.Is(err, driver.ErrRestore) && strings.Contains(err.Error(), "orders.Items")
		if isNamed != isRefused || (err != nil) != isRefused {
			t.Errorf("after order %d was deleted, the start gives %v", deleted, err)
		}
	}
}
