package proc

import (
	"sync"
	"time"
)

// entry describes a process at the time of a listing.
type entry struct {
	pid, parent, group int
	state              state
	mark               string   // the value of markName in its environment
	pipes              []uint64 // the inodes of its standard streams that are pipes, if known
	memory             int64    // resident bytes
	cpu                time.Duration
}

// state says whether a process can execute. More active states come first.
type state int

const (
	running state = iota // or sleeping
	stopped
	exited // but not yet reaped
)

// parseState parses a state as /proc and ps print it.
func parseState(letter byte) state {
	switch letter {
	case 'T', 't':
		return stopped
	case 'Z', 'X':
		return exited
	}
	return running
}

// table lists the processes of the system. A listing can take tens of milliseconds, so the nodes
// of a test share it if it is recent enough.
type table struct {
	read func() ([]entry, error) // from /proc on Linux, and from ps elsewhere

	mu      sync.Mutex
	begun   time.Time
	listing []entry
	err     error
}

var systemTable = &table{read: readOwn}

// list returns a listing that was begun after the given time. The caller must not modify it.
func (t *table) list(after time.Time) ([]entry, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.begun.After(after) {
		t.begun = time.Now()
		t.listing, t.err = t.read()
	}
	return t.listing, t.err
}
