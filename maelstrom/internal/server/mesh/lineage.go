package mesh

import (
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"sync"

	"maelraft/internal/base/datadir"
)

// An Identity is copied with its directory, so it cannot tell a directory from its copies. The
// Lineage can. Each start of a node appends a random run to it, and each peer stores the latest run
// that it has accepted. Two copies share their earlier runs and none of the later ones, so a peer
// accepts only the copy that it has met first, and what descends from that (runs.go).
//
// A whole cluster that starts at new addresses is a fork. Its nodes have no links with those of
// another fork, whatever their runs are (move.go).

const (
	// lineageFile records the runs of the directory, and its fork.
	lineageFile = "lineage.json"
	// moveFile exists from a start at a new address until the peers have recorded that move.
	moveFile = "move.json"
	// maxRuns limits the file. A peer that misses so many starts of a node no longer accepts it.
	maxRuns = 100_000
)

// Lineage is the history of a data directory, and what the node knows of its peers' histories.
type Lineage struct {
	dir         string
	from        *location // where the node has moved from, or nil
	hasMoveFile bool      // at the start

	saving sync.Mutex // orders the writes of the file
	mu     sync.Mutex
	stored storedLineage
	isNew  bool // the node has no log, and has yet to learn its fork
}

type storedLineage struct {
	Fork  string             `json:"fork,omitempty"`  // empty for a cluster that was never forked
	Peers map[string]peerRun `json:"peers,omitempty"` // by member ID
	Runs  []string           `json:"runs"`            // the current one last
}

// peerRun is a run of the node that has an identity.
type peerRun struct {
	Identity string `json:"identity"`
	Run      string `json:"run"`
}

// location is where a node has run.
type location struct {
	Address string `json:"address"`
	Fork    string `json:"fork"`
}

// OpenLineage reads the Lineage in the directory of an identity, for a start at an address. It
// writes nothing.
func OpenLineage(identity *Identity, address string, hasLog bool) (*Lineage, error) {
	l := &Lineage{dir: identity.dir, isNew: !hasLog}
	if _, err := datadir.Read(l.dir, lineageFile, &l.stored); err != nil {
		return nil, err
	}
	if l.stored.Peers == nil {
		l.stored.Peers = map[string]peerRun{}
	}
	from := location{identity.Address, l.stored.Fork}
	moveState, err := datadir.Read(l.dir, moveFile, &from)
	if err != nil {
		return nil, err
	}
	// An unfinished move has exchanged no Raft message, so each start decides it anew.
	l.stored.Fork = from.Fork
	l.hasMoveFile = moveState != datadir.Missing
	if hasLog && from.Address != "" && from.Address != address {
		l.from = &from
	}
	return l, nil
}

// SaveMove stores that the node has moved, or that it is back at the address that its peers know.
// It must precede Identity.SetLocation, which overwrites the previous address.
func (l *Lineage) SaveMove() error {
	switch {
	case l.HasMoved():
		return datadir.Write(l.dir, moveFile, l.from)
	case l.hasMoveFile:
		return l.finishMove()
	}
	return nil
}

// ReadFork returns the fork that a directory stores.
func ReadFork(dir string) (string, error) {
	var stored storedLineage
	_, err := datadir.Read(dir, lineageFile, &stored)
	return stored.Fork, err
}

// StartRun appends and stores a run. If that fails, as on a full disk, the previous run continues.
func (l *Lineage) StartRun() error {
	return l.update(func(s *storedLineage) {
		runs := s.Runs[max(0, len(s.Runs)-maxRuns+1):]
		s.Runs = append(slices.Clip(runs), strings.ToLower(rand.Text()[:12]))
	})
}

// HasMoved reports whether the node has started at another address than its peers know.
func (l *Lineage) HasMoved() bool { return l.from != nil }

// finishMove stores the fork, and then forgets the previous location.
func (l *Lineage) finishMove() error {
	if err := l.update(func(*storedLineage) {}); err != nil {
		return err
	}
	return datadir.Remove(l.dir, moveFile)
}

// update stores a change, and makes it visible only when it is durable. Links never wait for the
// disk merely to read.
func (l *Lineage) update(change func(*storedLineage)) error {
	l.saving.Lock()
	defer l.saving.Unlock()
	l.mu.Lock()
	next := l.stored
	l.mu.Unlock()
	next.Peers = maps.Clone(next.Peers)
	change(&next)
	if err := datadir.Write(l.dir, lineageFile, next); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stored = next
	return nil
}

// current returns the stored state, which is never changed in place. The receiver may be nil.
func (l *Lineage) current() storedLineage {
	if l == nil {
		return storedLineage{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stored
}

// run returns the current run, or "".
func (l *Lineage) run() string { return l.runBefore(0) }

// runBefore returns the run that precedes the current one by some starts, or "".
func (l *Lineage) runBefore(starts int) string {
	runs := l.current().Runs
	if starts >= len(runs) {
		return ""
	}
	return runs[len(runs)-1-starts]
}

// includes reports whether the directory has gone through a run.
func (l *Lineage) includes(run string) bool { return slices.Contains(l.current().Runs, run) }

// fork returns the node's fork. A node that has yet to find its cluster does not know it.
func (l *Lineage) fork() (fork string, isKnown bool) {
	if l == nil {
		return "", true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stored.Fork, !l.isNew
}

// AdoptFork stores the fork of the cluster that a node without a log has found.
func (l *Lineage) AdoptFork(fork string) error {
	if _, isKnown := l.fork(); isKnown {
		return nil
	}
	if fork != l.current().Fork {
		if err := l.update(func(s *storedLineage) { s.Fork = fork }); err != nil {
			return err
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isNew = false
	return nil
}
