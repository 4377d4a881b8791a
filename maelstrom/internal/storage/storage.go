// Package storage opens a node's data directory, and refuses one that is not that node's.
package storage

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/datadir"
	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/backup"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/internal/server/mesh"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// Options say where a node's data is, and whose it must be.
type Options struct {
	DataDir string // may contain {node}
	FS      wal.FS // replaces DataDir if it is set

	Node        raft.NodeID
	Voters      []raft.NodeID // the initial ones
	ClusterName string
	Service     string
	IsLinKV     bool // the service is the built-in lin-kv

	InitialVoters int // the flag --initial-voters, for a directory of format 2
}

// Identity returns the owner that the node's log must name.
func (o Options) Identity() wal.Identity {
	cluster := QualifiedName(o.ClusterName, o.Service, o.IsLinKV)
	return wal.Identity{Node: string(o.Node), Cluster: cluster, Voters: o.Voters}
}

// QualifiedName qualifies the name of a cluster with its service, so that the checks of that name
// reject the data directory and the peers of another service. The built-in lin-kv keeps the name
// that released versions use.
func QualifiedName(cluster, service string, isLinKV bool) string {
	if isLinKV {
		return cluster
	}
	return cluster + naming.ServiceSeparator + service
}

// Open opens the node's data directory, or a storage in memory if it has none.
func Open(o Options, log *slog.Logger) (node.Storage, error) {
	dir := o.FS
	if dir == nil && o.DataDir == "" {
		return &memoryStorage{}, nil
	}
	if dir == nil {
		name := o.Node.Name()
		path, err := datadir.Expand(o.DataDir, name)
		if err != nil {
			return nil, err
		}
		if err := cmp.Or(checkNestedDir(path, name), checkServedDir(path)); err != nil {
			return nil, err
		}
		if dir, err = wal.Dir(path); err != nil {
			return nil, err
		}
	}
	if err := backup.CheckFinished(dir); err != nil {
		return nil, err
	}
	disk, err := wal.Open(wal.Options{
		FS: dir, Log: log, Identity: o.Identity(),
		Convert: func(old *wal.Format2) error {
			if !o.IsLinKV {
				return errors.New("it belongs to the service lin-kv")
			}
			if err := adoptFormat2(old, o); err != nil {
				return err
			}
			return builtin.ConvertFormat2(old, log)
		},
	})
	if err != nil {
		return nil, err
	}
	return newMeteredDisk(disk), nil
}

// checkNestedDir returns an error if the node's data is in a subdirectory of its data directory.
func checkNestedDir(path, name string) error {
	if Founders(path) != nil {
		return nil
	}
	nested := filepath.Join(path, name)
	if Founders(nested) == nil {
		return checkOwnerReadable(nested)
	}
	return fmt.Errorf("the data of %s is in %s, not in %s: did you leave out /%s?",
		name, nested, path, datadir.Placeholder)
}

// checkServedDir returns an error if the files that serve has left in a directory show that no node
// may run there.
func checkServedDir(path string) error {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return nil // wal.Open creates the directory, or says why it cannot
	}
	identity, err := mesh.ReadIdentity(path)
	if err != nil {
		return err
	}
	if identity.HasHadLog() && OwnerOf(path).Node == "" {
		lost := fmt.Errorf("%s has had a log, and has no readable one (log-*): "+
			"the node has forgotten its votes, so %s", path, backend.NewNameAdvice)
		return cmp.Or(checkOwnerReadable(path), lost)
	}
	return mesh.CheckConflict(path, nil)
}

// memoryStorage stores nothing. Raft has the log and the snapshot in memory, and a node loads its
// storage only when it starts, so a copy would never be read.
type memoryStorage struct{}

func (*memoryStorage) Load() (raft.Saved, error) { return raft.Saved{}, nil }
func (*memoryStorage) Write(raft.Update) error   { return nil }
func (*memoryStorage) Sync() error               { return nil }
func (*memoryStorage) Close() error              { return nil }
func (*memoryStorage) DataBytes() int64          { return 0 }

// meteredDisk records the duration of each sync, and the size of the data.
type meteredDisk struct {
	*wal.Storage
	syncs prometheus.Histogram
	size  atomic.Int64
}

// Without that interface, the driver would hold each snapshot in memory.
var _ driver.Spooler = (*meteredDisk)(nil)

func newMeteredDisk(disk *wal.Storage) *meteredDisk {
	d := &meteredDisk{Storage: disk, syncs: prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "maelraft_disk_sync_duration_seconds",
		Help:    "Time to make a batch of changes durable.",
		Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16), // 0.1 ms to 3.3 s
	})}
	d.size.Store(disk.Size())
	return d
}

// Describe implements prometheus.Collector.
func (d *meteredDisk) Describe(descs chan<- *prometheus.Desc) { d.syncs.Describe(descs) }

// Collect implements prometheus.Collector.
func (d *meteredDisk) Collect(metrics chan<- prometheus.Metric) { d.syncs.Collect(metrics) }

// Sync implements driver.Storage.
func (d *meteredDisk) Sync() error {
	start := time.Now()
	err := d.Storage.Sync()
	d.syncs.Observe(time.Since(start).Seconds())
	d.size.Store(d.Size())
	return err
}

// Close also returns an earlier failure of the storage, such as one in the node's last sync.
func (d *meteredDisk) Close() error {
	failure := d.VerifyStored()
	return cmp.Or(failure, d.Storage.Close())
}

func (d *meteredDisk) DataBytes() int64 { return d.size.Load() }

// Dir returns the data directory, for reports of problems with the disk.
func (d *meteredDisk) Dir() string { return filepath.Clean(d.FS.Path("")) }

// Founders returns the initial voters of the cluster to which a data directory belongs, or nil if
// the directory does not say.
func Founders(path string) (names []string) {
	for _, voter := range OwnerOf(path).Voters {
		names = append(names, string(voter))
	}
	return names
}
