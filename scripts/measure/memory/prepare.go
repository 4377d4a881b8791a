package main

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"

	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/session"
	"maelraft/raft/wal"
	"maelraft/scripts/rig"
)

// prepare creates the data directories of the first nodes of a cluster, each with a snapshot that
// holds all keys.
func prepare(cluster rig.Cluster, filled int) error {
	defer debug.FreeOSMemory()
	var voters []raft.NodeID
	for _, n := range cluster {
		voters = append(voters, raft.NodeID(n.Name))
	}
	machine, err := session.New(allKeys{kv.New()}, kv.Digest, session.Limits{})
	if err != nil {
		return err
	}
	snapshot := &raft.Snapshot{
		Index: 1, Term: 1, Config: raft.Configuration{Voters: voters}, State: machine.Snapshot(),
	}
	for _, n := range cluster[:filled] {
		dir, err := wal.Dir(n.Dir())
		if err != nil {
			return err
		}
		identity := wal.Identity{Node: n.Name, Cluster: "maelraft", Voters: voters}
		disk, err := wal.Open(wal.Options{FS: dir, Identity: identity})
		if err != nil {
			return err
		}
		update := raft.Update{HardState: &raft.HardState{Term: 1}, Snapshot: snapshot}
		if err := errors.Join(disk.Write(update), disk.Sync(), disk.Close()); err != nil {
			return err
		}
	}
	return nil
}

// allKeys is a store whose snapshot has all keys, though it holds none.
type allKeys struct{ *kv.Store }

// Capture implements driver.Capturer, in the format of kv.Store.Snapshot.
func (allKeys) Capture() func(to []byte) []byte {
	return func(to []byte) []byte {
		out := bytes.NewBuffer(to)
		out.Grow(*keys*len(",[,]"+key(0)+value(0)) + 32)
		out.WriteByte('[')
		if limit := neededLimit(); limit > 0 {
			fmt.Fprint(out, limit, ",")
		}
		for i := range *keys {
			out.WriteString("[" + key(i) + "," + value(i) + "],")
		}
		out.Truncate(out.Len() - len(","))
		return append(out.Bytes(), ']')
	}
}
