package mesh

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"

	"maelraft/internal/base/naming"
)

// A node accepts a link only from a directory that has gone through the run by which it knows that
// peer, and stores the new run before it accepts. Only a directory has its own list of runs:
//
//	n2 → n1   I am run c, and have gone through run b
//	n2 ← n1   refused: I know you as run a
//	n2 → n1   I am run c, and have gone through run a      or n2 stops: it has been superseded

const (
	// runHeader has the node's identity and its current run, in the request and in the response.
	runHeader = "Link-Run"
	// earlierRunHeader has a run through which the sender has gone.
	earlierRunHeader = "Link-Earlier-Run"
	// knownRunHeader has the identity and the run by which a node knows the other end.
	knownRunHeader = "Link-Known-Run"
	// disputedHeader marks a refusal by a node that may itself be the copy.
	disputedHeader = "Link-Disputed"
	// movingHeader says that the sender's move is not finished.
	movingHeader = "Link-Moving"
)

func (r peerRun) String() string { return strings.TrimSpace(r.Identity + " " + r.Run) }

// parseRun is the inverse of peerRun.String.
func parseRun(text string) (r peerRun) {
	r.Identity, r.Run, _ = strings.Cut(text, " ")
	return r
}

func (r peerRun) isValid() bool { return naming.Valid(r.Identity) && naming.Valid(r.Run) }

// writeRuns adds what the receiver of a handshake needs to check the runs of both ends.
func (l *link) writeRuns(h http.Header) {
	m := l.mesh
	if m.cfg.Lineage == nil {
		return
	}
	if l.knownAs == "" {
		l.knownAs = m.cfg.Lineage.runBefore(1) // which saves an attempt after an ordinary restart
	}
	h.Set(earlierRunHeader, l.knownAs)
	h.Set(knownRunHeader, m.cfg.Lineage.current().Peers[m.memberID(l.peer)].String())
	h.Set(movingHeader, strconv.FormatBool(m.move.isPending.Load()))
}

// isForeignRun reports whether a run has this node's identity, but was that of another directory.
func (m *Mesh) isForeignRun(r peerRun) bool {
	return r.isValid() && r.Identity == m.cfg.Identity.ID && !m.cfg.Lineage.includes(r.Run)
}

// checkRuns returns an error unless each end of a link has gone through the run by which the other
// one knows it.
func (m *Mesh) checkRuns(peer *hello, h http.Header) error {
	if m.cfg.Lineage == nil || peer.run == "" {
		return nil
	}
	known := m.cfg.Lineage.current().Peers[peer.id]
	descends := known.Identity != peer.identity ||
		known.Run == peer.run || known.Run == h.Get(earlierRunHeader)
	isDisowned := m.isForeignRun(parseRun(h.Get(knownRunHeader)))
	switch {
	case !descends:
		header := http.Header{knownRunHeader: {known.String()}}
		// A stray copy must not stop the original. The nodes of two clusters disown each other.
		if isDisowned || m.move.isPending.Load() {
			header.Set(disputedHeader, "true")
		}
		err := fmt.Errorf("%s knows %s by another start, perhaps of a copy of its directory",
			m.cfg.Name, peer.name)
		return detailedRefusal{err, header}
	case isDisowned:
		return fmt.Errorf("%s knows another copy of the directory of %s", peer.name, m.cfg.Name)
	}
	return nil
}

// acceptRun stores the run of a peer whose link is otherwise acceptable. From then on, the node
// refuses every other copy of the peer's directory.
func (m *Mesh) acceptRun(peer *hello, h http.Header) error {
	m.accepting.Lock()
	defer m.accepting.Unlock()
	if err := m.checkRuns(peer, h); err != nil { // another copy may have come in between
		return err
	}
	switch err := m.storeRun(peer); {
	case err == nil:
	case h.Get(movingHeader) == "true": // that peer relies on it
		return fmt.Errorf("%s cannot store that %s has moved: %w", m.cfg.Name, peer.name, err)
	default:
		m.failures.Warn(ownDisk, "the start of a peer could not be saved",
			"peer", peer.name, "error", err)
	}
	return nil
}

// storesRuns reports whether the node is sure of its fork. Until then a peer may be a copy, and
// with its run the node would refuse the original.
func (m *Mesh) storesRuns() bool {
	_, isKnown := m.cfg.Lineage.fork()
	return m.cfg.Lineage != nil && isKnown && !m.isForking()
}

// storeRun stores the run of a peer of this node's fork.
func (m *Mesh) storeRun(peer *hello) error {
	lineage, run := m.cfg.Lineage, peerRun{peer.identity, peer.run}
	if !m.storesRuns() || m.checkFork(peer) != nil {
		return nil
	}
	if run.Run == "" || lineage.current().Peers[peer.id] == run {
		return nil
	}
	return lineage.update(func(s *storedLineage) { s.Peers[peer.id] = run })
}

// storeConnectedRuns stores the runs of the peers that have connected before the node knew its
// fork.
func (m *Mesh) storeConnectedRuns() (err error) {
	m.accepting.Lock()
	defer m.accepting.Unlock()
	for _, l := range m.allLinks() {
		l.mu.Lock()
		r := l.receiver
		l.mu.Unlock()
		if r != nil {
			err = errors.Join(err, m.storeRun(r.from))
		}
	}
	return err
}

// handleRunRefusal acts on a refusal that names the run by which the peer knows this node.
func (l *link) handleRunRefusal(h http.Header) {
	m, known := l.mesh, parseRun(h.Get(knownRunHeader))
	switch {
	case m.cfg.Lineage == nil || !known.isValid():
	case !m.isForeignRun(known):
		l.knownAs = known.Run
	case h.Get(disputedHeader) == "":
		_ = m.Stop(Conflict{Reason: fmt.Sprintf("this directory of %[1]s has been superseded: "+
			"%[2]s has met another copy of it, which has been moved or started since. "+
			"Start %[1]s from that copy, and delete this one once it serves. "+
			"If that copy is lost, %[3]s",
			m.cfg.Name, l.peer, m.advice())})
	}
}

// learnRuns stores the runs of the members that this node has never met.
func (m *Mesh) learnRuns(g *greeting) error {
	if !m.storesRuns() || g.Fork != m.Fork() {
		return nil
	}
	m.accepting.Lock()
	defer m.accepting.Unlock()
	known, learned := m.cfg.Lineage.current().Peers, map[string]peerRun{}
	for _, member := range m.members.Load().byName {
		_, isKnown := known[member.ID]
		if run := g.Runs[member.ID]; member.ID != m.id && !isKnown && run.isValid() {
			learned[member.ID] = run
		}
	}
	if len(learned) == 0 {
		return nil
	}
	return m.cfg.Lineage.update(func(s *storedLineage) { maps.Copy(s.Peers, learned) })
}
