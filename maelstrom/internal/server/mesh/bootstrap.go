package mesh

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/sockets"
)

// A Raft node without data must learn with which voters its cluster began. It cannot assume that
// they are its --peers: two new nodes of three are a majority, and would start a second cluster
// beside that of the old node.

// maxGreeting is the length of the longest greeting, in bytes.
const maxGreeting = 1 << 20

// greeting is what a node tells a peer about itself and its cluster. It is sent when a connection
// opens, and whenever it changes.
type greeting struct {
	Nodes         []string `json:"nodes"`    // those that the sender has an address for
	InitialVoters []string `json:"founders"` // nil until the sender has joined a cluster
	HasLeader     bool     `json:"led"`      // the sender hears the leader; told only to new nodes
	// IDs are those of all nodes that the sender knows, itself included, by member ID. They spread,
	// so that nodes which were added later, or were away, also recognize a node that has lost its
	// data.
	IDs map[string]string `json:"ids"`
	// Runs are the peers' runs that the sender has accepted. They spread as the IDs do.
	Runs map[string]peerRun `json:"runs,omitempty"`
	Fork string             `json:"fork,omitempty"`

	knowsUs bool // IDs has this node's ID
}

// greeting returns the current greeting for the peer, as a line.
func (l *link) greeting() []byte {
	m := l.mesh
	g := greeting{Nodes: m.cfg.Nodes}
	if voters := m.initialVoters.Load(); voters != nil {
		g.InitialVoters = *voters
		g.Nodes = withRest(g.Nodes, slices.Sorted(maps.Keys(m.allLinks())))
		peer := l.peerGreeting()
		g.HasLeader = peer != nil && peer.InitialVoters == nil && m.cfg.HasLeader()
	}
	lineage := m.cfg.Lineage.current()
	g.Runs, g.Fork = lineage.Peers, lineage.Fork
	g.IDs = m.cfg.Identity.all(m.id) // last, so that news of a cluster comes with its IDs
	text, _ := json.Marshal(g)
	return append([]byte(greetingPrefix), text...)
}

// peerGreeting returns the greeting on the peer's current connection, or nil.
func (l *link) peerGreeting() *greeting {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.receiver == nil {
		return nil
	}
	return l.receiver.greeting
}

// handleGreeting records a peer's greeting.
func (l *link) handleGreeting(r *receiver, text []byte) {
	m, g := l.mesh, &greeting{}
	if len(text) > maxGreeting || json.Unmarshal(text, g) != nil {
		return
	}
	m.joining.Lock()
	defer m.joining.Unlock()
	if m.checkIdentity(r.from, g.IDs[r.from.id], g.IDs[m.id]) != nil {
		r.close() // the peer connects again, and learns the reason from the handshake
		return
	}
	g.knowsUs = g.IDs[m.id] == m.cfg.Identity.ID
	l.mu.Lock()
	r.greeting = g
	l.mu.Unlock()
	m.learnIDs()
}

// learnIDs stores the IDs in the current greetings. A peer sends its greeting only once, so this is
// repeated whenever the node may need more of them. Both nodes must have joined the cluster: until
// then, either may turn out to have lost its data. The caller holds m.joining.
func (m *Mesh) learnIDs() {
	voters := m.initialVoters.Load()
	for _, l := range m.allLinks() {
		g := l.peerGreeting()
		if g == nil {
			continue
		}
		bothHaveJoined := voters != nil && len(g.InitialVoters) > 0
		if m.cfg.Bootstrap && !bothHaveJoined {
			continue
		}
		err := errors.Join(m.cfg.Identity.AddPeers(m.neededIDs(g)), m.learnRuns(g))
		if err != nil {
			m.failures.Warn(ownDisk, "the IDs of the peers could not be saved", "error", err)
		}
	}
}

// learnNewPeers stores the IDs of nodes that have become peers since the greetings arrived.
func (m *Mesh) learnNewPeers() {
	m.joining.Lock()
	defer m.joining.Unlock()
	m.learnIDs()
}

// neededIDs returns the IDs of a greeting that the node keeps: those of its peers and of the
// initial voters. An incarnation needs none: it changes with the data.
func (m *Mesh) neededIDs(g *greeting) map[string]string {
	voters := g.InitialVoters
	if own := m.initialVoters.Load(); own != nil {
		voters = *own
	}
	needed := map[string]string{}
	for member, id := range g.IDs {
		isRelevant := m.IsPeer(member) || slices.Contains(voters, member)
		if member != m.id && naming.Valid(id) && isRelevant {
			needed[member] = id
		}
	}
	return needed
}

// withRest returns the names of first, and then the other names of rest.
func withRest(first, rest []string) []string {
	isFirst := func(name string) bool { return slices.Contains(first, name) }
	return slices.Concat(first, slices.DeleteFunc(slices.Clone(rest), isFirst))
}

// Join waits until the node knows its cluster. It returns all nodes and the number of initial
// voters, which for a node without data come first.
//
// New nodes start a cluster when all of them are connected and none knows an existing one.
// Otherwise the node joins the cluster of the peers that have data. It is no member of that until
// it is added, unless it is an initial voter.
func (m *Mesh) Join(ctx context.Context) (nodes []string, voters int, err error) {
	m.listenBeforeFounding(ctx)
	for ; m.initialVoters.Load() == nil; sockets.Sleep(ctx, PingInterval) {
		waiting, err := m.tryToJoin()
		if err = cmp.Or(err, m.Conflict(), ctx.Err()); err != nil {
			return nil, 0, err
		}
		m.waiting.Store(waiting)
		if waiting != "" {
			m.failures.Info(ownStart, "a new cluster starts when all of its nodes are up, "+
				"and a new node joins one that has a leader", "waiting", waiting)
		}
	}
	initial := *m.initialVoters.Load()
	if len(m.cfg.InitialVoters) > 0 {
		return m.cfg.Nodes, len(initial), nil
	}
	return withRest(initial, m.cfg.Nodes), len(initial), nil
}

// KnowsCluster reports whether the node has the initial voters, so that Join needs no link.
func (m *Mesh) KnowsCluster() bool { return m.initialVoters.Load() != nil }

// Waiting returns what the node is waiting for, in Join or after a move, or "".
func (m *Mesh) Waiting() string {
	waiting, _ := m.waiting.Load().(string)
	return waiting
}

// Adopt replaces Join for a node to which a member has told the initial voters and the fork. It
// returns all nodes, the initial voters first.
func (m *Mesh) Adopt(voters []string, fork string) (nodes []string, err error) {
	m.joining.Lock()
	defer m.joining.Unlock()
	if err := m.adoptFork(fork); err != nil {
		return nil, err
	}
	m.initialVoters.Store(&voters)
	m.learnIDs()
	return withRest(voters, m.cfg.Nodes), nil
}

// tryToJoin joins or starts the cluster, or says what the node is waiting for.
func (m *Mesh) tryToJoin() (waiting string, err error) {
	m.joining.Lock()
	defer m.joining.Unlock()
	find := m.findCluster
	if len(m.cfg.InitialVoters) > 0 {
		find = m.findRestoredCluster // a peer that rejects the node may be of the old cluster
	} else if peer := m.rejectedBy.Load(); peer != nil {
		return "", m.Stop(Conflict{Reason: LostDataError(m.cfg.Name, *peer, m.advice()).Error()})
	}
	voters, members, waiting := find()
	if waiting != "" {
		return waiting, nil
	}
	for _, g := range members {
		if err := m.cfg.Identity.AddPeers(m.neededIDs(g)); err != nil {
			return "", err
		}
	}
	if err := m.adoptFork(forkOf(members)); err != nil {
		return "", err
	}
	m.initialVoters.Store(&voters)
	m.learnIDs()
	return "", nil
}

// findCluster returns the initial voters and the greetings of the nodes in their cluster, or what
// the node is waiting for.
//
// A node joins an existing cluster only through a peer that knows it, or that hears the leader.
// This node may have lost its data, and a peer that has been away cannot know that. A leader has a
// majority without this node, so it has everything that this node once acknowledged, and a peer
// that hears the leader has learned the IDs of the members.
func (m *Mesh) findCluster() (voters []string, members []*greeting, waiting string) {
	var newPeers []*greeting
	mayJoin := false
	for _, name := range m.cfg.Nodes {
		l := m.link(name)
		if l == nil {
			continue
		}
		switch g := l.peerGreeting(); {
		case g == nil:
			waiting = "for " + name
		case voters != nil && len(g.InitialVoters) > 0 && g.Fork != forkOf(members):
			return nil, nil, "--peers names nodes of a cluster and of its copy"
		case len(g.InitialVoters) > 0:
			voters, members = g.InitialVoters, append(members, g)
			mayJoin = mayJoin || g.HasLeader || g.knowsUs
		case !slices.Equal(sorted(g.Nodes), sorted(m.cfg.Nodes)):
			waiting = name + " has another list of --peers, " + strings.Join(g.Nodes, ",")
		case originOf(g.IDs[name]) != "":
			waiting = name + " was restored from a backup, and this node was not: restore this node too"
		default:
			newPeers = append(newPeers, g)
		}
	}
	switch {
	case mayJoin:
		return voters, members, ""
	case voters != nil:
		return nil, nil, "for the leader"
	case waiting != "":
		return nil, nil, waiting
	}
	return commonOrder(m.cfg.Nodes, newPeers), newPeers, ""
}

// commonOrder returns the order of the initial voters on which all new nodes agree: that of their
// lists if those are equal, and otherwise that of the names.
func commonOrder(nodes []string, peers []*greeting) []string {
	differs := func(g *greeting) bool { return !slices.Equal(g.Nodes, nodes) }
	if slices.ContainsFunc(peers, differs) {
		return sorted(nodes)
	}
	return nodes
}

func sorted(nodes []string) []string { return slices.Sorted(slices.Values(nodes)) }

// LostDataError is the error for a node without data whose name a peer already knows.
func LostDataError(name, peer, advice string) error {
	return fmt.Errorf("%s has lost its data, including its votes and acknowledged entries "+
		"(%s knows another %s). Check --data-dir, or %s", name, peer, name, advice)
}
