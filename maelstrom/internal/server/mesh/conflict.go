package mesh

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"maelraft/internal/base/datadir"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

const (
	// ConflictFile is in the data directory of a node that must not serve.
	ConflictFile = "conflict.json"
	// expectedHeader says that the sender's membership has the receiver at the address dialed.
	expectedHeader = "Link-Expected"
	// foundingDelay is a few times the interval at which a member dials.
	foundingDelay = 3 * PingInterval
)

// Conflict is the evidence that a directory is not the member that it seems to be. The node stops,
// and does not start again while the Conflict is stored.
type Conflict struct {
	// Reason says what the node has learned, and how to resolve it.
	Reason string `json:"reason"`
	// Join is empty, or the --join that the directory contradicts. The Conflict ends with that
	// flag.
	Join []string `json:"join,omitempty"`
}

// conflict is the first Conflict of a process.
type conflict struct {
	once  sync.Once
	file  sync.Mutex // orders the write of ConflictFile and its removal
	err   atomic.Pointer[error]
	known chan struct{} // closed when the Conflict is stored
}

// Stop mutes the node for good, and stores the reason. It returns the result of Conflict.
func (m *Mesh) Stop(c Conflict) error {
	m.conflict.once.Do(func() {
		err := errors.New(c.Reason)
		m.conflict.err.Store(&err)
		m.cfg.Log.Error("conflict: this node stops", "reason", c.Reason)
		m.conflict.file.Lock()
		defer m.conflict.file.Unlock()
		if err := datadir.Write(m.cfg.Identity.dir, ConflictFile, c); err != nil {
			m.cfg.Log.Error("the conflict could not be saved: do not start this node again",
				"error", err)
		}
		close(m.conflict.known)
	})
	return m.Conflict()
}

// advice returns the way back for this node, if its data cannot be used.
func (m *Mesh) advice() string { return backend.Advice(m.cfg.CannotJoin) }

// Conflict returns the reason that was passed to Stop, or nil.
func (m *Mesh) Conflict() error {
	if err := m.conflict.err.Load(); err != nil {
		return *err
	}
	return nil
}

// Stopped returns a channel that Stop closes.
func (m *Mesh) Stopped() <-chan struct{} { return m.conflict.known }

// ReadConflict returns the Conflict in a directory, or nil if there is none.
func ReadConflict(dir string) (*Conflict, error) {
	c := &Conflict{}
	if state, err := datadir.Read(dir, ConflictFile, c); err != nil || state == datadir.Missing {
		return nil, err
	}
	return c, nil
}

// CheckConflict returns an error if a directory has a Conflict that applies to a start with a
// --join, which may be empty.
func CheckConflict(dir string, join []string) error {
	c, err := ReadConflict(dir)
	if c == nil {
		return err
	}
	if len(c.Join) > 0 && !slices.Equal(sorted(c.Join), sorted(join)) {
		return nil
	}
	return fmt.Errorf("%s records a conflict: %s", filepath.Join(dir, ConflictFile), c.Reason)
}

// ClearOldConflict removes a stored Conflict that did not apply to this start. It keeps that of
// this process, which a link may find at any moment.
func (m *Mesh) ClearOldConflict() error {
	m.conflict.file.Lock()
	defer m.conflict.file.Unlock()
	if m.Conflict() == nil {
		return datadir.Remove(m.cfg.Identity.dir, ConflictFile)
	}
	return nil
}

// StopForLostEntries is Stop for a node whose committed entries the leader lacks.
func (m *Mesh) StopForLostEntries(cause error) {
	_ = m.Stop(Conflict{Reason: fmt.Sprintf("the cluster has lost acknowledged writes, and %[1]s "+
		"may have their last copy (%[2]v). To rescue them, run 'maelraft backup --offline "+
		"--allow-removed %[3]s FILE', and restore a new cluster from that. To give them up, %[4]s",
		m.cfg.Name, cause, m.cfg.Identity.dir, m.advice())})
}

// A node that is alone in its --peers has no peer to ask whether its cluster exists already. If it
// has lost its data, only the members that dial it can tell it so.

// listenBeforeFounding gives the members of an existing cluster time to reject a node that would
// otherwise start a cluster alone.
func (m *Mesh) listenBeforeFounding(ctx context.Context) {
	if m.cfg.Dynamic && len(m.cfg.Nodes) == 1 && m.initialVoters.Load() == nil {
		sockets.Sleep(ctx, foundingDelay)
	}
}

// ListenAfterRestore is listenBeforeFounding for the first start of a restored node. Such a node
// has a log, so it must have reported its members.
func (m *Mesh) ListenAfterRestore(ctx context.Context) {
	if m.isUnservedRestore.Load() {
		sockets.Sleep(ctx, foundingDelay)
		m.isUnservedRestore.Store(false)
	}
}

// expects reports whether this node's membership has a peer at an address. An address that is only
// in --peers counts while the membership has none, since the list may be out of date.
func (m *Mesh) expects(peer, address string) bool {
	member, isMember := m.members.Load().byName[peer]
	return isMember && (member.Address == address || member.Address == "")
}

// IsOnlyMember reports whether the node's membership has this node, and no other.
func (m *Mesh) IsOnlyMember() bool {
	members := m.members.Load().byName
	return len(members) == 1 && members[m.cfg.Name].ID == m.id
}

// checkSecondCluster handles a peer that knows another node by this one's name. If that peer's
// cluster has a member at this address, and this node has started a cluster alone or has just been
// restored, then it has taken that member's place. A cluster of several that has served only
// refuses the peer, so that a stray node cannot stop it.
func (m *Mesh) checkSecondCluster(peer string, h http.Header) {
	initial := m.initialVoters.Load()
	isAlone := initial != nil && slices.Equal(*initial, []string{m.id}) && m.IsOnlyMember()
	isNew := isAlone || m.isUnservedRestore.Load()
	if !isNew || h.Get(expectedHeader) == "" {
		return
	}
	_ = m.Stop(Conflict{Reason: fmt.Sprintf("%[1]s has started a second cluster, with an empty "+
		"or restored directory: %[2]s belongs to one that has another %[1]s at this address. "+
		"To return to that cluster, %[3]s. "+
		"If that cluster is obsolete, stop its nodes and delete %[4]s",
		m.cfg.Name, peer, m.advice(),
		filepath.Join(m.cfg.Identity.dir, ConflictFile))})
}
