package maelstrom

import (
	"fmt"
	"log/slog"
	"math"
	"testing"
	"time"

	"maelraft/kv"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

type (
	command = session.Command[kv.Command]
	result  = session.Result[kv.Result]
)

// BenchmarkRestart starts a node that has executed a million writes to a thousand keys, and waits
// until it has its state back: with the snapshots that it takes by default, and without any.
// Building the directory is not counted.
func BenchmarkRestart(b *testing.B) {
	const total, batch, keys = 1_000_000, 64, 1000
	for name, every := range map[string]int{"snapshots=default": 0, "snapshots=none": -1} {
		b.Run(name, func(b *testing.B) {
			a := app{DataDir: b.TempDir(), isLinKV: true}
			n := a.startSingle(b, every, false)
			for i := 0; i < total; i += batch {
				for id := i + 1; id <= i+batch; id++ {
					key, _ := kv.ParseValue(fmt.Append(nil, id%keys))
					n.core.Propose(n.now, command{Client: "c1", ID: uint64(id), Seen: 1, Op: kv.Command{Op: kv.Write, Key: key, Value: key}}, n.now+time.Minute, func(result, error) {})
				}
				n.drain(b)
			}
			last := n.core.Node.Status().Applied
			must(b, n.disk.Close())
			for b.Loop() {
				n := a.startSingle(b, every, true)
				if applied := n.core.Node.Status().Applied; applied <= last {
					b.Fatalf("applied %d of %d", applied, last)
				}
				must(b, n.disk.Close())
			}
		})
	}
}

// singleNode is a running single-node cluster, with its own clock.
type singleNode struct {
	core *driver.Replica[command, result]
	disk node.Storage
	now  time.Duration
}

// unsynced is a storage that skips its syncs.
type unsynced struct{ driver.Storage }

func (unsynced) Sync() error { return nil }

// startSingle starts a node and lets it be elected, so that it has applied everything.
func (a app) startSingle(b *testing.B, every int, sync bool) *singleNode {
	b.Helper()
	machine, err := session.New(kv.New(), kv.Digest, session.Limits{})
	must(b, err)
	n := &singleNode{}
	settings := a.raftSettings("n1", []raft.NodeID{"n1"})
	if n.disk, err = a.openStorage(settings, slog.New(slog.DiscardHandler)); err != nil {
		b.Fatal(err)
	}
	if settings.SnapshotEntries = every; every < 0 {
		settings.SnapshotEntries, settings.SnapshotBytes = math.MaxInt, math.MaxInt
	}
	_, settings.StreamSnapshots = n.disk.(driver.Spooler)
	if n.core, err = driver.NewReplica(settings, n.disk, machine, builtin.LinKV().Codec, 0); err != nil {
		b.Fatal(err)
	}
	n.core.Send = func([]raft.Message) {}
	if !sync {
		n.core.Storage = unsynced{n.disk}
	}
	for n.core.Node.Status().Role != raft.Leader {
		n.now = max(n.core.Node.Tick(n.now), n.now+1)
		n.drain(b)
	}
	return n
}

func (n *singleNode) drain(b *testing.B) {
	b.Helper()
	n.core.Node.Tick(n.now)
	must(b, n.core.Drain(func() time.Duration { return n.now }))
}
