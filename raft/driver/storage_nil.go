package driver

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"maelraft/raft"
)

// A sole node without a storage loses its state only when its own program ends. With peers, the
// cluster seems to outlive each node, but a rolling restart loses acknowledged writes.

// storageRemedy ends the errors for a nil Storage.
const storageRemedy = "set it to the result of wal.Open, or to &driver.MemoryStorage{} " +
	"if restarts may lose acknowledged writes"

// checkNotNil rejects a nil Storage, and a nil pointer such as that of a failed wal.Open.
func checkNotNil(s Storage) error {
	if s == nil {
		return errors.New("driver: Storage must not be nil: " + storageRemedy)
	}
	if v := reflect.ValueOf(s); v.Kind() == reflect.Pointer && v.IsNil() {
		return fmt.Errorf("driver: Storage is a nil %T: %s", s, storageRemedy)
	}
	return nil
}

// checkAlone returns an error if a node whose Storage is nil starts with peers.
func checkAlone(s raft.Settings) error {
	if err := s.Validate(); err != nil {
		return err
	}
	if namesPeer(s.Members, s.ID) {
		return errors.New("driver: Options.Storage must not be nil for a node with peers: " +
			storageRemedy)
	}
	return nil
}

// checkStorageFor returns an error if a change would give peers to a node whose Storage is nil.
func (d *Driver[C, R]) checkStorageFor(ch raft.Change) error {
	adding := []raft.ChangeKind{raft.AddLearner, raft.AddVoter, raft.AddWitness, raft.Replace}
	addsPeer := slices.Contains(adding, ch.Kind) && namesPeer(ch.Nodes, d.Settings.ID)
	if d.lacksStorage && addsPeer {
		return errors.New("driver: not changed: a node whose Options.Storage is nil cannot add " +
			"peers: " + storageRemedy)
	}
	return nil
}

func namesPeer(nodes []raft.NodeID, self raft.NodeID) bool {
	return slices.ContainsFunc(nodes, func(id raft.NodeID) bool { return id != self })
}
