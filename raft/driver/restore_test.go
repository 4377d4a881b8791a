package driver_test

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// The first node continues the backup's log, gives the state to a node that joins, and restarts.
func TestStartFromBackup(t *testing.T) {
	for _, streams := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			nodes, ready := cluster{}, make(chan struct{})
			send := func(messages []raft.Message) {
				<-ready
				for _, m := range messages {
					nodes[m.To].Receive(m)
				}
			}
			o := options{
				Settings: alone, Machine: &audited{}, Storage: &keptSpooler{},
				Send: send, Log: quiet,
			}
			o.Settings.StreamSnapshots = streams
			first, err := driver.StartFromBackup(o, 700, strings.NewReader("3/15"))
			if err != nil {
				t.Fatal(err)
			}
			joining := raft.Settings{ID: "b", Members: alone.Members}
			nodes["a"] = first
			nodes["b"] = startMachine(t, &audited{}, options{Settings: joining, Send: send})
			close(ready)
			applyAll(t, first, 5)
			add := raft.Change{Kind: raft.AddLearner, Nodes: []raft.NodeID{"b"}}
			if err := first.Change(t.Context(), add); err != nil {
				t.Error(err)
			}
			time.Sleep(time.Second)
			got, err := inTime(t, nodes["b"].Read, 0)
			if got != 4020 || first.Status().Commit < 702 {
				t.Errorf("streams %t: the new node reads %d, %v", streams, got, err)
			}
			nodes.stop()
			o.Send = nil
			if got, err := inTime(t, startMachine(t, &audited{}, o).Read, 0); got != 4020 {
				t.Errorf("streams %t: after a restart: %d, %v", streams, got, err)
			}
		})
	}
}

func TestStartFromBackupRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		used := &spooler{}
		old := start(t, options{Storage: used})
		applyAll(t, old, 1)
		old.Stop()
		streaming, three := snapshotting(true), alone
		invalid := alone
		invalid.Heartbeat = -1
		three.Members = []raft.NodeID{"a", "b", "c"}
		for want, c := range map[string]struct {
			settings raft.Settings
			storage  *spooler
			index    raft.Index
			state    io.Reader
		}{
			"has been used":        {alone, used, 7, strings.NewReader("3")},
			"and the state":        {alone, &spooler{}, 7, nil},
			"Members must be only": {three, &spooler{}, 7, strings.NewReader("3")},
			"Heartbeat":            {invalid, &spooler{}, 7, strings.NewReader("3")},
			"needs the index":      {alone, &spooler{}, 0, strings.NewReader("3")},
			"rejected a snapshot":  {streaming, &spooler{}, 7, strings.NewReader("x")},
			"backup: disk on fire": {streaming, &spooler{}, 7, iotest.ErrReader(errDisk)},
		} {
			calls := len(c.storage.calls)
			o := options{
				Settings: c.settings, Machine: &streamingCounter{}, Storage: c.storage, Log: quiet,
			}
			_, err := driver.StartFromBackup(o, c.index, c.state)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
			if len(c.storage.calls) > calls || c.storage.open.Load() > 0 {
				t.Errorf("%s: the storage has changed", want)
			}
		}
	})
}

func TestAnyUseOfAStorageRefusesABackup(t *testing.T) {
	for name, u := range map[string]raft.Update{
		"a run":      {Lives: 1},
		"a term":     {HardState: &raft.HardState{Term: 1}},
		"a snapshot": {Snapshot: &raft.Snapshot{Index: 5, Term: 1}},
	} {
		o := options{Settings: alone, Machine: &counter{}, Storage: &disk{}, Log: quiet}
		_ = o.Storage.Write(u)
		_, err := driver.StartFromBackup(o, 7, strings.NewReader("3"))
		if err == nil || !strings.Contains(err.Error(), "has been used") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// With streaming, both the Restore of this machine and its promoted RestoreStream reject the state.
func TestDamagedBackupIsRefused(t *testing.T) {
	for _, streams := range []bool{false, true} {
		o := options{
			Settings: snapshotting(streams), Machine: &audited{}, Storage: &spooler{}, Log: quiet,
		}
		_, err := driver.StartFromBackup(o, 7, strings.NewReader("x"))
		wantError(t, "StartFromBackup", err, driver.ErrRestore)
	}
}

func TestBackupThatIsNotDurableDoesNotStart(t *testing.T) {
	for _, storage := range []*disk{{failWrite: true}, {failSync: true}} {
		o := options{Settings: alone, Machine: &counter{}, Storage: storage, Log: quiet}
		_, err := driver.StartFromBackup(o, 7, strings.NewReader("3"))
		wantError(t, "StartFromBackup", err, driver.ErrStorage, errDisk)
	}
}
