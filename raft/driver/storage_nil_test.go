package driver_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// refusesStorage reports whether an error is definite, and names the field and the remedy.
func refusesStorage(err error) bool {
	if err == nil || errors.Is(err, raft.ErrUnknown) {
		return false
	}
	return strings.Contains(err.Error(), "Storage ") && strings.Contains(err.Error(), "wal.Open")
}

func TestOnlyASoleNodeStartsWithoutAStorage(t *testing.T) {
	var nilPointer *driver.MemoryStorage
	for _, c := range []struct {
		members   []raft.NodeID
		storage   driver.Storage
		isRefused bool
	}{
		{[]raft.NodeID{"a"}, nil, false},
		{[]raft.NodeID{"a"}, nilPointer, true},
		{[]raft.NodeID{"a", "b"}, nil, true},
		{[]raft.NodeID{"a", "b"}, nilPointer, true},
		{[]raft.NodeID{"a", "b"}, &driver.MemoryStorage{}, false},
		{[]raft.NodeID{"b"}, nil, true}, // the node is to be added
		{[]raft.NodeID{"b"}, &driver.MemoryStorage{}, false},
	} {
		settings := raft.Settings{ID: "a", Members: c.members}
		o := options{Settings: settings, Machine: &counter{}, Storage: c.storage, Log: quiet}
		d, err := driver.Start(o)
		if err == nil {
			d.Stop()
		}
		if refusesStorage(err) != c.isRefused || (err != nil) != c.isRefused {
			t.Errorf("members %v, storage %T: got %v", c.members, c.storage, err)
		}
	}
}

func TestNodeWithoutAStorageAddsNoPeer(t *testing.T) {
	inBubble(t, "started from a backup", func(t *testing.T) {
		o := options{Settings: alone, Machine: &counter{}, Log: quiet}
		d, err := driver.StartFromBackup(o, 7, strings.NewReader("3"))
		if err != nil {
			t.Fatal(err)
		}
		defer d.Stop()
		for _, kind := range []raft.ChangeKind{
			raft.AddLearner, raft.AddVoter, raft.AddWitness, raft.Replace,
		} {
			change := raft.Change{Kind: kind, Nodes: []raft.NodeID{"b"}}
			ended := make(chan error, 1)
			d.Ask(change, time.Minute, func(err error) { ended <- err })
			if err := <-ended; !refusesStorage(err) {
				t.Errorf("%s: got %v", kind, err)
			}
		}
		removal := raft.Change{Kind: raft.Remove, Nodes: []raft.NodeID{"b"}}
		if err := d.Change(t.Context(), removal); refusesStorage(err) {
			t.Errorf("a removal: %v", err)
		}
		same := raft.Change{Kind: raft.Replace, Nodes: alone.Members}
		if err := d.Change(t.Context(), same); err != nil {
			t.Errorf("a change without a peer: %v", err)
		}
	})
	inBubble(t, "with a MemoryStorage", func(t *testing.T) {
		d := start(t, options{Storage: &driver.MemoryStorage{}})
		change := raft.Change{Kind: raft.AddLearner, Nodes: []raft.NodeID{"b"}}
		if err := d.Change(t.Context(), change); err != nil {
			t.Error(err)
		}
	})
}
