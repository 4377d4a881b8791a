package mesh

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"

	"maelraft/maelstrom/internal/sockets"
)

// A node that is alone in its --peers has no peer to ask whether its cluster exists already. If the
// cluster has grown and the node has lost its data, only the members that dial it can tell it so.

const (
	// foundingDelay is a few times the interval at which a member dials.
	foundingDelay = 3 * PingInterval
	// conflictLifetime is how long a conflict lasts after the peer's last attempt to connect.
	conflictLifetime = 10 * time.Second
)

// conflict is the evidence that this node has started its cluster for the second time.
type conflict struct {
	err    error
	seenAt time.Time
}

// listenBeforeFounding gives the members of an existing cluster time to reject a node that would
// otherwise start a cluster alone.
func (m *Mesh) listenBeforeFounding(ctx context.Context) {
	if m.cfg.Dynamic && len(m.cfg.Nodes) == 1 && m.initialVoters.Load() == nil {
		sockets.Sleep(ctx, foundingDelay)
	}
}

// noteSecondCluster records a conflict if a peer's cluster began with only another node of this
// name, and this node is still alone in the cluster that it began. Other clusters are merely
// refused, so that a stray node cannot disturb a cluster of several. theirs is the peer's
// initialVoterIDs.
func (m *Mesh) noteSecondCluster(peer string, theirs url.Values) {
	name, ours := m.cfg.Name, m.initialVoters.Load()
	isAlone := ours != nil && slices.Equal(*ours, []string{m.id}) && len(m.members.Load().byName) <= 1
	founder := theirs.Get(name)
	if !isAlone || len(theirs) != 1 || founder == "" || founder == m.cfg.Identity.ID {
		return
	}
	err := fmt.Errorf("%s seems to have lost its data and started a second cluster: %s is a member "+
		"of one that another %s has started; stop %s, remove it there, and start it empty with "+
		"--join, or stop %s if that cluster is obsolete", name, peer, name, name, peer)
	if old := m.conflict.Swap(&conflict{err, time.Now()}); !old.isCurrent() {
		m.cfg.Log.Error("two clusters", "error", err)
	}
}

// Conflict returns an error while the members of an earlier cluster of this node keep dialing it.
// The node goes on, because either cluster may be the one that its operator wants.
func (m *Mesh) Conflict() error {
	if c := m.conflict.Load(); c.isCurrent() {
		return c.err
	}
	return nil
}

func (c *conflict) isCurrent() bool { return c != nil && time.Since(c.seenAt) < conflictLifetime }
