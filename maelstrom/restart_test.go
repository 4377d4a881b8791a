package maelstrom

import (
	"fmt"
	"log/slog"
	"math"
	"testing"
	"time"

	"maelraft/kv"
	"maelraft/maelstrom/internal/node"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// BenchmarkRestart starts a node that has executed a million writes to a thousand keys, and waits
// until it has its state back: with the snapshots that it takes by default, and without any.
// Building the directory is not counted.
func BenchmarkRestart(b *testing.B) {
	const total, batch, keys = 1_000_000, 64, 1000
	for name, every := range map[string]int{"snapshots=default": 0, "snapshots=none": -1} {
		b.Run(name, func(b *testing.B) {
			a := app{Options: Options{DataDir: b.TempDir()}, isLinKV: true}
			l := a.live(b, every, false)
			for i := 0; i < total; i += batch {
				for id := i + 1; id <= i+batch; id++ {
					key, _ := kv.ParseValue(fmt.Append(nil, id%keys))
					l.core.Propose(l.now, command{Client: "c1", ID: uint64(id), Seen: 1, Op: kv.Command{Op: kv.Write, Key: key, Value: key}}, l.now+time.Minute, func(result, error) {})
				}
				l.drain(b)
			}
			last := l.core.Node.Status().Applied
			l.close(b)
			for b.Loop() {
				l := a.live(b, every, true)
				if applied := l.core.Node.Status().Applied; applied <= last {
					b.Fatalf("applied %d of %d", applied, last)
				}
				l.close(b)
			}
		})
	}
}

// incarnation is a running single-node cluster, with its own clock.
type incarnation struct {
	core *driver.Replica[command, result]
	disk node.Storage
	now  time.Duration
}

// unsynced is a storage that skips its syncs.
type unsynced struct{ driver.Storage }

func (unsynced) Sync() error { return nil }

// live starts a node and lets it be elected, so that it has applied everything.
func (a app) live(b *testing.B, every int, sync bool) *incarnation {
	b.Helper()
	machine, err := session.New(kv.New(), kv.Digest, session.Limits{})
	if err != nil {
		b.Fatal(err)
	}
	l := &incarnation{}
	settings := a.raftSettings("n1", []raft.NodeID{"n1"})
	if l.disk, err = a.openStorage(settings, slog.New(slog.DiscardHandler)); err != nil {
		b.Fatal(err)
	}
	if settings.SnapshotEntries = every; every < 0 {
		settings.SnapshotEntries, settings.SnapshotBytes = math.MaxInt, math.MaxInt
	}
	_, settings.StreamSnapshots = l.disk.(driver.Spooler)
	if l.core, err = driver.NewReplica(settings, l.disk, machine, codec, 0); err != nil {
		b.Fatal(err)
	}
	l.core.Send = func([]raft.Message) {}
	if !sync {
		l.core.Storage = unsynced{l.disk}
	}
	for l.core.Node.Status().Role != raft.Leader {
		l.now = max(l.core.Node.Tick(l.now), l.now+1)
		l.drain(b)
	}
	return l
}

func (l *incarnation) drain(b *testing.B) {
	b.Helper()
	l.core.Node.Tick(l.now)
	if err := l.core.Drain(func() time.Duration { return l.now }); err != nil {
		b.Fatal(err)
	}
}

func (l *incarnation) close(b *testing.B) {
	b.Helper()
	if err := l.disk.Close(); err != nil {
		b.Fatal(err)
	}
}
