package maelstrom

import (
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/maelstrom/internal/datadir"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/wal"
)

// storage is what a node keeps its state in.
type storage interface {
	driver.Storage
	io.Closer
	// dataBytes is the size of what is on disk. It may be asked for at any time, and does not wait.
	dataBytes() int64
}

// memory is a storage for as long as the process lives.
type memory struct{ driver.MemoryStorage }

func (*memory) Close() error { return nil }

func (*memory) dataBytes() int64 { return 0 }

// openStorage opens the data directory, or a storage in memory if there is none. It also returns
// the voters with which the cluster began. A directory remembers them: a node that is started again
// with a longer list of nodes must not count on the new ones before they are members.
func (s *server) openStorage(id raft.NodeID, voters []raft.NodeID) (storage, []raft.NodeID, error) {
	dir, err := s.opts.fs, error(nil)
	switch {
	case dir != nil:
	case s.opts.DataDir == "":
		return &memory{}, voters, nil
	default:
		dir, err = nodeDir(s.opts.DataDir, id)
	}
	if err != nil {
		return nil, nil, err
	}
	disk, err := wal.Open(wal.Options{
		FS: dir, Log: s.log, Identity: wal.Identity{Node: string(id), Cluster: s.opts.ClusterName, Voters: voters},
		Convert: func(old *wal.Format2) error {
			if err := adoptFormat2(old, s.opts, voters); err != nil {
				return err
			}
			return convertRegisters(old, s.log)
		},
	})
	if err != nil {
		return nil, nil, err
	}
	return newTimedDisk(disk), disk.Identity.Voters, nil
}

// nodeDir returns the data directory of the node with this id.
func nodeDir(dataDir string, id raft.NodeID) (wal.FS, error) {
	path, err := datadir.Expand(dataDir, string(id))
	if err != nil {
		return nil, err
	}
	return wal.Dir(path)
}

// warnIfInMemory logs that a node without a data directory must not be restarted.
func (s *server) warnIfInMemory() {
	if s.opts.DataDir == "" && s.opts.fs == nil {
		s.log.Warn("state is kept in memory and will not survive a restart; " +
			"to keep it, pass --data-dir DIR/" + datadir.Placeholder)
	}
}

// timedDisk notes how long the disk takes, and how much is there.
type timedDisk struct {
	*wal.Storage
	syncs prometheus.Histogram
	size  atomic.Int64
}

func newTimedDisk(disk *wal.Storage) *timedDisk {
	d := &timedDisk{Storage: disk, syncs: newSyncs()}
	d.size.Store(disk.Size())
	return d
}

// Sync implements driver.Storage.
func (d *timedDisk) Sync() error {
	began := time.Now()
	err := d.Storage.Sync()
	d.syncs.Observe(time.Since(began).Seconds())
	d.size.Store(d.Size())
	return err
}

func (d *timedDisk) dataBytes() int64 { return d.size.Load() }

// diskError is a data directory that cannot be used. It ends the process: a node that forgets what
// it has promised must not take part, and somebody has to look.
type diskError struct{ error }

func (e diskError) Unwrap() error { return e.error }

func isDiskError(err error) bool { return errors.As(err, &diskError{}) }

// Founders returns the voters with which the cluster began to which a data directory belongs, or
// none if that cannot be told.
func Founders(path string) (names []string) {
	dir, err := wal.Dir(path)
	if err != nil {
		return nil
	}
	whose, err := wal.Whose(dir)
	if err != nil {
		return nil
	}
	for _, voter := range whose.Voters {
		names = append(names, string(voter))
	}
	return names
}
