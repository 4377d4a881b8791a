package driver_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// orders has no Snapshot and Restore. A positive command adds an order, and a negative one deletes
// that order.
type orders struct {
	Items  map[int]int
	LastID int
}

func (o *orders) Apply(_ raft.Index, item int) int {
	if item < 0 {
		delete(o.Items, -item)
		return 0
	}
	o.LastID++
	o.Items[o.LastID] = item
	return o.LastID
}

func (o *orders) Query(id int) int { return o.Items[id] }

// marshaled counts its orders in an unexported field, and marshals itself.
type marshaled struct {
	orders
	count int
}

func (m *marshaled) Apply(index raft.Index, item int) int {
	m.count++
	return m.orders.Apply(index, item)
}

func (m *marshaled) Snapshot() []byte           { b, _ := json.Marshal(m); return b }
func (m *marshaled) Restore(state []byte) error { return json.Unmarshal(state, m) }

// hiddenCounter has the fields of a marshaled, without its Snapshot and Restore.
type hiddenCounter marshaled

// stub has methods that do nothing.
type stub struct{ orders }

func (*stub) Snapshot() []byte     { return nil }
func (*stub) Restore([]byte) error { return nil }

// soleReplica starts a cluster of one node, and returns a function that commits a command.
func soleReplica(
	t *testing.T, settings raft.Settings, s driver.Storage, m driver.StateMachine[int, int],
) (commit func(int), err error) {
	settings.ID, settings.Members = "n1", []raft.NodeID{"n1"}
	r, err := driver.NewReplica(settings, s, m, driver.Codec[int]{}, 0)
	if err != nil {
		return nil, err
	}
	r.Send = func([]raft.Message) {}
	r.Node.Tick(time.Second)
	return func(command int) {
		r.Propose(time.Second, command, time.Minute, func(_ int, err error) {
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
	type machine = driver.StateMachine[int, int]
	empty := func() orders { return orders{Items: map[int]int{}} }
	for warning, newMachine := range map[string]func() machine{
		"":                 func() machine { return new(empty()) },
		"unexported count": func() machine { return &marshaled{orders: empty()} },
		"it is nil":        func() machine { return &stub{empty()} },
	} {
		var log bytes.Buffer
		settings := raft.Settings{SnapshotEntries: 5, Log: slog.New(slog.NewTextHandler(&log, nil))}
		storage := &driver.MemoryStorage{}
		commit, _ := soleReplica(t, settings, storage, newMachine())
		for item := range 20 {
			commit(1 + item)
		}
		saved, _ := storage.Load()
		if (saved.Snapshot.Index > 0) != (warning == "") || !strings.Contains(log.String(), warning) {
			t.Errorf("want %q; the snapshot is at %d:\n%s", warning, saved.Snapshot.Index, &log)
		}
		restarted := newMachine()
		commit, _ = soleReplica(t, settings, storage, restarted)
		commit(30)
		if restarted.Query(1) != 1 || restarted.Query(21) != 30 {
			t.Errorf("after a restart, the machine is %+v", restarted)
		}
	}
}

// private marshals itself, but has no exported field.
type private struct{ sum int }

func (p *private) Apply(_ raft.Index, n int) int { p.sum += n; return p.sum }
func (p *private) Query(int) int                 { return p.sum }
func (p *private) Snapshot() []byte              { return []byte("{}") }
func (p *private) Restore([]byte) error          { return nil }

func TestEmptyObjectAfterACommandKeepsTheLog(t *testing.T) {
	storage := &driver.MemoryStorage{}
	commit, _ := soleReplica(t, raft.Settings{SnapshotEntries: 5}, storage, &private{})
	for range 10 {
		commit(1)
	}
	if saved, _ := storage.Load(); saved.Snapshot.Index > 0 {
		t.Error("{} has replaced the log")
	}
}

func TestMachineThatJSONWouldAlterIsRefused(t *testing.T) {
	_, err := soleReplica(t, raft.Settings{}, &driver.MemoryStorage{}, &hiddenCounter{})
	if err == nil || !strings.Contains(err.Error(), "the field count is not exported; export it") {
		t.Errorf("got %v", err)
	}
}
