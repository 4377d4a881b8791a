// Package disk gives a node's data directory the faults of a real disk: a power cut, a wipe and
// slow syncs. It needs no privilege, and works for a program in any language.
//
// Linux reports some system calls of the node and its children to the bench (watch_linux.go). A
// ledger follows them, and has a copy of each file as of its last sync (ledger_linux.go). A power
// cut sets the files back to those copies. A real disk may keep any write that was not synced, so
// the ledger leaves a file as it is whenever it is in doubt.
package disk

import (
	"os"
	"path/filepath"
	"sync"
	"time"
)

// The limits of a directory whose power can be cut. The bench holds the files open, and keeps a
// copy of their data in memory. The holes of a sparse file do not count.
const (
	MaxBytes = 256 << 20
	MaxFiles = 10_000
)

// Disk is the data directory of one node, over all of its restarts.
type Disk struct {
	dir    string
	ledger *ledger // nil unless the power can be cut

	mu      sync.Mutex
	delay   time.Duration
	changed chan struct{} // closed and replaced by Slow
	watched Watched
}

// Watched is what the bench has seen of a node's system calls.
type Watched struct {
	// Delayed counts the syncs that Slow has delayed.
	Delayed int
	// RefusedRing reports that the node has asked for io_uring. Its syncs would be invisible, so
	// the bench answers that the system has none.
	RefusedRing bool
}

// Outcome is the effect of a power cut.
type Outcome struct {
	Lost []Loss
	Kept []Doubt
	// HadFiles reports that the directory was not empty.
	HadFiles bool
}

// Loss is the part of a file that was not synced.
type Loss struct {
	File  string // relative to the directory
	Bytes int64
}

// Doubt names a file that a power cut has left as it was, although it may not have been synced.
type Doubt struct {
	File string // relative to the directory
	Why  string
}

// New returns the disk of a directory, which it creates. CutPower needs canCut, which costs a copy
// of a file at each sync.
func New(dir string, canCut bool) (*Disk, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil { // the kernel reports real paths
		return nil, err
	}
	d := &Disk{dir: dir, changed: make(chan struct{})}
	if canCut {
		d.ledger = newLedger(dir)
	}
	return d, nil
}

// CutPower sets each file back to its last sync. The node must have exited. After an error, such as
// for a directory beyond the limits, the files are still in a state that a power cut can leave.
func (d *Disk) CutPower() (Outcome, error) { return d.ledger.cut() }

// Wipe empties the directory. The node must have exited.
func (d *Disk) Wipe() error {
	defer d.Close()
	return empty(d.dir)
}

// empty removes the contents of a directory, even those that the node has made read-only. It
// follows no symbolic link.
func empty(dir string) error {
	_ = filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			_ = os.Chmod(path, 0o755) // RemoveAll reports what remains
		}
		return nil
	})
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	return os.Mkdir(dir, 0o755)
}

// Close releases the files that the disk holds open. Their present contents then count as synced.
func (d *Disk) Close() {
	if d.ledger != nil {
		d.ledger.close()
	}
}

// Slow makes each sync take longer by a delay, which may be 0. It applies to waiting syncs too.
func (d *Disk) Slow(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.delay = delay
	close(d.changed)
	d.changed = make(chan struct{})
}

// Watched returns what the bench has seen so far.
func (d *Disk) Watched() Watched {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.watched
}
