// Package scratch is the storage of a node that runs in a test without a data directory. It keeps
// the log in the test's temporary directory, and never syncs: a write survives a kill, and no test
// survives its machine.
//
// The node has its whole state in memory, and reads the log only when it starts. So it can go on if
// the directory is unusable or full. It first ensures that no later start loads that log, which
// would lack its later votes and entries. A restarted node finds all its data or none.
package scratch

import (
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"

	"maelraft/internal/base/testdir"
	"maelraft/raft"
	"maelraft/raft/wal"
)

// Options configure Open.
type Options struct {
	Identity wal.Identity
	// Restarted says that the node has run before in this test. Otherwise any files that it finds
	// are those of an earlier test.
	Restarted bool
	Log       *slog.Logger
}

// Storage implements node.Storage.
type Storage struct {
	log  *slog.Logger
	dir  *directory   // nil if the node has none
	disk *wal.Storage // nil if the state is only in memory
}

// Open opens the node's log. It fails only if it can neither use the log nor rule out its use.
func Open(o Options) (*Storage, error) {
	s := &Storage{log: o.Log}
	path, err := makeDir(o.Identity.Node)
	if err != nil {
		s.warn(err)
		return s, nil
	}
	if s.dir, err = lockDir(path); err != nil {
		if err := retire(path); err != nil {
			return nil, err
		}
		s.warn(err)
		return s, nil
	}
	if err := s.openLog(o); err != nil {
		if err := s.discard(err); err != nil {
			return nil, errors.Join(err, s.Close())
		}
	}
	return s, nil
}

// makeDir creates the directory of a node, unless it exists.
func makeDir(node string) (string, error) {
	test, err := testdir.Find()
	if err != nil {
		return "", err
	}
	path := filepath.Join(test, "node-"+url.PathEscape(node))
	return path, os.MkdirAll(path, 0o700)
}

func (s *Storage) openLog(o Options) (err error) {
	if !o.Restarted {
		if err := s.dir.empty(); err != nil {
			return err
		}
	} else if names, _ := s.dir.List(); len(names) == 0 {
		s.log.Warn("this node was restarted, and finds no log: the files were deleted, or a wrapper "+
			"passes on neither its stdin nor its stdout", "dir", s.dir.Path(""))
	}
	s.disk, err = wal.Open(wal.Options{FS: s.dir, Identity: o.Identity, Log: o.Log})
	return err
}

// discard deletes the log after it has failed. From then on, the state is only in memory.
func (s *Storage) discard(cause error) error {
	if err := s.dir.empty(); err != nil {
		return fmt.Errorf("the temporary log has failed (%v), and cannot be deleted: %w", cause, err)
	}
	if s.disk != nil {
		_ = s.disk.Close() // its contents no longer matter
		s.disk = nil
	}
	s.warn(cause)
	return nil
}

func (s *Storage) warn(cause error) {
	s.log.Warn("state is kept in memory and will not survive a restart, because the temporary "+
		"directory is unusable; set TMPDIR, or pass --data-dir", "error", cause)
}

// Load implements driver.Storage.
func (s *Storage) Load() (raft.Saved, error) {
	if s.disk == nil {
		return raft.Saved{}, nil
	}
	return s.disk.Load()
}

// Write implements driver.Storage.
func (s *Storage) Write(update raft.Update) error {
	if s.disk == nil {
		return nil
	}
	if err := s.disk.Write(update); err != nil {
		return s.discard(err)
	}
	return nil
}

// Sync implements driver.Storage. It makes no system call, but lets the log record how much of it
// is complete, so that damage there does not pass for a torn write.
func (s *Storage) Sync() error {
	if s.disk == nil {
		return nil
	}
	return s.disk.Sync()
}

// DataBytes implements node.Storage. It is 0, as the node has no data directory.
func (s *Storage) DataBytes() int64 { return 0 }

// Close releases the directory. The files stay, because the node may be restarted.
func (s *Storage) Close() (err error) {
	if s.disk != nil {
		err = s.disk.Close()
	}
	if s.dir != nil {
		err = errors.Join(err, s.dir.unlock())
	}
	return err
}
