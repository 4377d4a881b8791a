package scratch

import (
	"errors"
	"fmt"
	"os"
	"time"

	"maelraft/internal/base/flock"
	"maelraft/internal/base/testdir"
	"maelraft/raft/wal"
)

const (
	// lockWait is how long a node waits for its previous process. If only a wrapper was killed, that
	// process runs until it notices the end of its input. Maelstrom waits 10 s for init_ok.
	lockWait  = 3 * time.Second
	lockPause = 10 * time.Millisecond

	// retiredSuffix names the empty file beside a directory that no node may use again.
	retiredSuffix = ".retired"
)

// lockDir locks a node's directory. The Lock of package wal would wait for a sync.
func lockDir(path string) (*directory, error) {
	files, err := wal.Dir(path)
	if err != nil {
		return nil, err
	}
	held, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	if err := awaitLock(held); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), held.Close())
	}
	return &directory{FS: files, held: held}, nil
}

var errShared = errors.New("two processes have wanted this directory at once; a tester that runs " +
	"several tests at a time must set " + testdir.Variable + " for each")

func awaitLock(dir *os.File) error {
	deadline := time.Now().Add(lockWait)
	for {
		err := flock.Lock(dir, flock.Exclusive)
		switch {
		case isRetired(dir.Name()):
			return errShared
		case !errors.Is(err, flock.ErrHeld):
			return err
		case time.Now().After(deadline):
			return errShared
		}
		time.Sleep(lockPause)
	}
}

// retire keeps all later starts out of a directory that this one could not lock. They could not
// tell whether its log is outdated, or belongs to another test.
func retire(path string) error {
	if err := os.WriteFile(path+retiredSuffix, nil, 0o600); err != nil {
		return fmt.Errorf("the temporary directory is unusable; pass --data-dir: %w", err)
	}
	return nil
}

func isRetired(path string) bool {
	_, err := os.Lstat(path + retiredSuffix)
	return err == nil
}

func (d *directory) unlock() error {
	flock.Unlock(d.held)
	return d.held.Close()
}
