package mesh

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/base/naming"
	"maelraft/maelstrom/internal/backend"
)

// A directory that starts at a new address may be a copy, and the old one may start again. So the
// node exchanges no messages until the old one can no longer be part of its cluster's quorum:
//
//   - If all members have new addresses, the node belongs to a fork of the cluster. Forks refuse
//     each other, and the first peer of the same fork finishes the move.
//   - Otherwise half of the voters must have stored the node's new run. Every majority with the old
//     directory then includes a node that refuses it.
//
// A member that --peers leaves out stays with the original cluster, and must be replaced in the
// fork. A node that has not met its fork returns to the original if it starts at its old address,
// or if --peers leads it there.

const (
	// forkHeader has the node's fork, or unknownFork.
	forkHeader = "Link-Fork"
	// settledForkHeader has the fork of a node that refuses another, unless it is moving itself.
	settledForkHeader = "Link-Settled-Fork"
	// unknownFork stands for the fork of a node that has yet to find its cluster.
	unknownFork = "?"
	// currentVotersHeader has the names of the voters in the node's latest configuration.
	currentVotersHeader = "Link-Voters"
	// twinHeader marks a refusal because another process with the sender's identity is connected.
	twinHeader = "Link-Twin"

	// twinTimeout is much longer than the connection of a process that has ended can last.
	twinTimeout = 10 * MaxSilence
)

// errLocating refuses links until Locate has decided to which fork the node belongs.
var errLocating = errors.New("the node has moved, and is still loading its data")

// move is the state of a node that has started at a new address.
type move struct {
	isPending, isLocated, isFork atomic.Bool

	mu         sync.Mutex
	acceptedBy map[string]*hello // by name
}

// writeLineage adds the node's run, fork and voters to its hello.
func (m *Mesh) writeLineage(h http.Header) {
	lineage := m.cfg.Lineage
	if lineage == nil {
		return
	}
	if run := lineage.run(); run != "" {
		h.Set(runHeader, peerRun{m.cfg.Identity.ID, run}.String())
	}
	fork, isKnown := lineage.fork()
	if !isKnown {
		fork = unknownFork
	}
	h.Set(forkHeader, fork)
	h.Set(currentVotersHeader, strings.Join(m.members.Load().voters(), " "))
}

// readLineage is the inverse of writeLineage.
func (peer *hello) readLineage(h http.Header) error {
	run := parseRun(h.Get(runHeader))
	if run != (peerRun{}) && !run.isValid() {
		return fmt.Errorf("%s must have an identity and a run", runHeader)
	}
	peer.identity, peer.run = run.Identity, run.Run
	peer.fork, peer.voters = h.Get(forkHeader), h.Get(currentVotersHeader)
	return nil
}

// voters returns the names of the voters, without those that are being removed.
func (ms *membership) voters() (voters []string) {
	for name, member := range ms.byName {
		if member.Votes() && member.Role != backend.RoleLeaving {
			voters = append(voters, name)
		}
	}
	return sorted(voters)
}

// Fork returns the node's fork, which is empty in a cluster that was never forked.
func (m *Mesh) Fork() string { return m.cfg.Lineage.current().Fork }

// checkFork returns an error if a peer belongs to another fork.
func (m *Mesh) checkFork(peer *hello) error {
	// A link with a node that stores no runs yet must not finish the move.
	if peer.fork == unknownFork && m.move.isPending.Load() {
		return fmt.Errorf("%s has no data yet, and cannot record that %s has moved",
			peer.name, m.cfg.Name)
	}
	fork, isKnown := m.cfg.Lineage.fork()
	if !isKnown || peer.fork == unknownFork || peer.fork == fork {
		return nil
	}
	err := fmt.Errorf("%s and %s belong to different copies of a cluster: one was started with "+
		"new addresses for all nodes in --peers, and the other was not, or with another list",
		m.cfg.Name, peer.name)
	refusal := detailedRefusal{err, http.Header{}}
	if !m.move.isPending.Load() {
		refusal.header.Set(settledForkHeader, fork)
	}
	return refusal
}

// isForking reports whether the node takes itself for part of a fork, and has met no peer of that.
func (m *Mesh) isForking() bool { return m.move.isPending.Load() && m.move.isFork.Load() }

// reconsiderFork handles a peer of another fork at an address. If --peers leads to the cluster that
// this node seemed to be leaving, the addresses were new only to this node, which has moved alone.
func (m *Mesh) reconsiderFork(peer, address, fork string) {
	m.move.mu.Lock()
	defer m.move.mu.Unlock()
	if !m.isForking() || address != m.cfg.Peers[peer] || fork != m.cfg.Lineage.from.Fork {
		return
	}
	if m.cfg.Lineage.update(func(s *storedLineage) { s.Fork = fork }) != nil {
		return // the next attempt to connect tries again
	}
	m.closeOtherForks()
	m.move.acceptedBy = nil
	m.move.isFork.Store(false)
	m.waiting.Store("")
	m.cfg.Log.Info("this node is not part of a fork: --peers leads to its cluster", "peer", peer)
}

// closeOtherForks closes the connections that the node's present fork does not allow.
func (m *Mesh) closeOtherForks() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.updateLinks()
}

// adoptFork gives a node without a log the fork of its cluster, and closes its other links.
func (m *Mesh) adoptFork(fork string) error {
	if _, isKnown := m.cfg.Lineage.fork(); isKnown {
		return nil
	}
	if fork != "" && !naming.Valid(fork) {
		return fmt.Errorf("%.80q is not the name of a fork", fork)
	}
	if err := m.cfg.Lineage.AdoptFork(fork); err != nil {
		return err
	}
	m.closeOtherForks()
	return m.storeConnectedRuns()
}

// forkOf returns the fork of some greetings, which all have the same one.
func forkOf(members []*greeting) string {
	if len(members) == 0 {
		return ""
	}
	return members[0].Fork
}

// isLocating reports whether the node has moved, and does not know its fork yet. A restored node
// needs its links to start at all, and has no addresses to compare.
func (m *Mesh) isLocating() bool {
	isMeeting := m.cfg.Bootstrap && m.initialVoters.Load() == nil
	return m.move.isPending.Load() && !m.move.isLocated.Load() && !isMeeting
}

// Locate decides whether a node at a new address has moved alone, or is part of a fork. The node
// must have reported its members.
func (m *Mesh) Locate() error {
	if !m.move.isPending.Load() {
		return nil
	}
	if m.isFork() {
		m.move.isFork.Store(true)
		fork := m.newFork()
		if err := m.cfg.Lineage.update(func(s *storedLineage) { s.Fork = fork }); err != nil {
			return err
		}
		m.cfg.Log.Warn("all nodes have new addresses: this node is part of a fork, which "+
			"refuses the nodes at the old ones", "fork", fork)
	}
	m.move.isLocated.Store(true)
	m.checkMove()
	return nil
}

// isFork reports whether the node is the only member, or whether --peers has moved this node and
// every other member that it names.
func (m *Mesh) isFork() bool {
	members := m.members.Load().byName
	if m.IsOnlyMember() {
		return true
	}
	if m.cfg.Peers[m.cfg.Name] != m.cfg.Addresses[m.cfg.Name] {
		return false
	}
	moved := 0
	for name, address := range m.cfg.Peers {
		switch recorded := members[name].Address; {
		case name == m.cfg.Name || recorded == "":
		case recorded == address:
			return false
		default:
			moved++
		}
	}
	return moved > 0
}

// newFork returns a name on which all nodes with the same --peers agree.
func (m *Mesh) newFork() string {
	addresses := m.cfg.Peers
	if len(addresses) == 0 {
		addresses = m.cfg.Addresses
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", m.cfg.Lineage.from.Fork, addresses)) // sorted
	return fmt.Sprintf("%x", sum[:8])
}

// recordAcceptance records that a peer has accepted this node's link, and so has stored its run.
func (m *Mesh) recordAcceptance(peer *hello) {
	if !m.move.isPending.Load() {
		return
	}
	if peer.run == "" {
		return // without a Lineage, the peer would still accept this node's old directory
	}
	m.move.mu.Lock()
	if m.checkFork(peer) != nil { // reconsiderFork has come in between
		m.move.mu.Unlock()
		return
	}
	if m.move.acceptedBy == nil {
		m.move.acceptedBy = map[string]*hello{}
	}
	m.move.acceptedBy[peer.name] = peer
	m.move.mu.Unlock()
	m.checkMove()
}

// checkMove finishes the move if it can, and otherwise says what the node is waiting for.
func (m *Mesh) checkMove() {
	m.move.mu.Lock()
	defer m.move.mu.Unlock()
	if !m.move.isPending.Load() || !m.move.isLocated.Load() {
		return
	}
	waiting := m.moveObstacle()
	if waiting == "" {
		if err := m.cfg.Lineage.finishMove(); err != nil {
			waiting = "for the disk to store the move: " + err.Error()
		}
	}
	switch previous := m.Waiting(); {
	case waiting == "":
		m.move.isPending.Store(false)
		m.cfg.Log.Info("the move is finished: delete any directory that is left at the old address",
			"from", m.cfg.Lineage.from.Address)
		if err := m.storeConnectedRuns(); err != nil {
			m.cfg.Log.Warn("the starts of the peers could not be saved", "error", err)
		}
	case previous != "":
	case m.move.isFork.Load():
		m.cfg.Log.Info("if only this node has moved, correct --peers or leave it out",
			"waiting", waiting)
	default:
		m.cfg.Log.Info("this node has a new address, and serves when its peers have "+
			"recorded that. If they stay down and no copy of this directory exists, stop the "+
			"node and delete "+filepath.Join(m.cfg.Lineage.dir, moveFile), "waiting", waiting)
	}
	m.waiting.Store(waiting)
}

// moveObstacle returns what keeps the move from finishing, or "". The caller holds m.move.mu.
func (m *Mesh) moveObstacle() string {
	accepted := m.move.acceptedBy
	if m.move.isFork.Load() {
		if len(accepted) == 0 && !m.IsOnlyMember() {
			return "for a peer that has moved with the same --peers"
		}
		return ""
	}
	// This node may be far behind, so the latest configuration that it has heard of counts.
	members := m.members.Load()
	at, voters := members.at, members.voters()
	for _, name := range slices.Sorted(maps.Keys(accepted)) {
		if peer := accepted[name]; peer.voters != "" && peer.at.IsAfter(at) {
			at, voters = peer.at, strings.Fields(peer.voters)
		}
	}
	half := (len(voters) + 1) / 2
	others := slices.DeleteFunc(voters, func(name string) bool { return name == m.cfg.Name })
	needed := min(half, len(others))
	hasAccepted := func(v string) bool { return accepted[v] != nil }
	missing := slices.DeleteFunc(slices.Clone(others), hasAccepted)
	if lacking := needed - (len(others) - len(missing)); lacking > 0 {
		return fmt.Sprintf("for %d of %s to record its move", lacking, strings.Join(missing, ", "))
	}
	return ""
}

// namesakeError refuses a node because another process of its name is connected.
func namesakeError(connected, refused *hello) error {
	err := fmt.Errorf("another %s is connected: two nodes have one name", refused.name)
	if refused.identity == "" || refused.identity != connected.identity {
		return err
	}
	return detailedRefusal{err, http.Header{twinHeader: {"true"}}}
}

// handleTwinRefusal stops a node that has moved while its old directory is still in use. That one
// goes on voting, so this one must not take its place later.
func (l *link) handleTwinRefusal(h http.Header) {
	m := l.mesh
	switch {
	case h.Get(twinHeader) == "" || !m.move.isPending.Load():
		l.twinSince = time.Time{}
	case l.twinSince.IsZero():
		l.twinSince = time.Now()
	case time.Since(l.twinSince) > twinTimeout:
		_ = m.Stop(Conflict{Reason: fmt.Sprintf("this directory is a copy of that of %[1]s, "+
			"which is running and connected to %[2]s. Delete this copy. To move %[1]s, "+
			"stop it first, and then copy its directory", m.cfg.Name, l.peer)})
	}
}
