package mesh

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"maelraft/internal/base/naming"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
)

// The headers of nodes that follow the membership. The first five describe a node, in the
// request and in the response. runs.go, move.go and conflict.go have more.
const (
	memberHeader       = "Link-Member"
	addressHeader      = "Link-Address"
	termHeader         = "Link-Last-Term"
	indexHeader        = "Link-Configuration"
	capabilitiesHeader = "Link-Capabilities"
	// toMemberHeader is the member ID by which the sender knows the receiver.
	toMemberHeader = "Link-To-Member"
	// votersHeader has the initial voters and the IDs of their identities, as a URL query.
	votersHeader = "Link-Initial-Voters"
	// supersededHeader marks a refusal because the sender's name belongs to another node.
	supersededHeader = "Link-Superseded"
)

// addressesCapability says that a node stores the addresses of members, and follows them.
// A program of --bin does not, and checkPeer refuses it.
const addressesCapability = "addresses"

// hello is what a node says about itself in a handshake.
type hello struct {
	name           string
	id             string           // see backend.MemberID
	address        string           // may be empty
	at             backend.Position // of the latest configuration that the node has
	keepsAddresses bool

	identity, run string // empty for a node without a Lineage
	fork          string // see writeLineage
	voters        string // their names in the node's latest configuration, with spaces between them
}

// writeHello describes this node. A program has fixed peers, and needs no description.
func (m *Mesh) writeHello(h http.Header) {
	if !m.cfg.Dynamic {
		return
	}
	h.Set(memberHeader, m.id)
	h.Set(addressHeader, m.Address(m.cfg.Name))
	at := m.members.Load().at
	h.Set(termHeader, strconv.FormatUint(at.Term, 10))
	h.Set(indexHeader, strconv.FormatUint(at.Index, 10))
	h.Set(capabilitiesHeader, addressesCapability)
	m.writeLineage(h)
}

// readHello returns what the node of a name says about itself.
func readHello(name string, h http.Header) (*hello, error) {
	term, termErr := strconv.ParseUint(cmp.Or(h.Get(termHeader), "0"), 10, 64)
	index, indexErr := strconv.ParseUint(cmp.Or(h.Get(indexHeader), "0"), 10, 64)
	peer := &hello{
		name: name, id: cmp.Or(h.Get(memberHeader), name), address: h.Get(addressHeader),
		at:             backend.Position{Term: term, Index: index},
		keepsAddresses: slices.Contains(strings.Fields(h.Get(capabilitiesHeader)), addressesCapability),
	}
	if err := peer.readLineage(h); err != nil {
		return nil, err
	}
	_, incarnation := backend.SplitID(peer.id)
	switch {
	case termErr != nil || indexErr != nil:
		return nil, fmt.Errorf("%s and %s must be numbers", termHeader, indexHeader)
	case peer.id != backend.MemberID(name, incarnation),
		incarnation != "" && !naming.Valid(incarnation):
		return nil, fmt.Errorf("%s is not an ID of %s", memberHeader, name)
	case len(peer.address) > sockets.MaxAddress:
		return nil, fmt.Errorf("%s is too long", addressHeader)
	}
	return peer, nil
}

// requestHeader returns the header of this node's handshake with a peer.
func (m *Mesh) requestHeader(peer string) http.Header {
	to := m.memberID(peer)
	h := http.Header{
		"Connection": {"Upgrade"}, "Upgrade": {Protocol}, "Link-Cluster": {m.cfg.Cluster},
		"Link-From": {m.cfg.Name}, "Link-To": {peer}, "Link-Life": {m.process},
		"Link-Id": {m.cfg.Identity.ID}, "Link-Known-Id": {m.cfg.Identity.PeerID(to)},
	}
	m.writeHello(h)
	if m.cfg.Dynamic {
		h.Set(toMemberHeader, to)
		h.Set(votersHeader, m.initialVoterIDs().Encode())
	}
	return h
}

// memberID returns the member ID by which this node knows a peer.
func (m *Mesh) memberID(peer string) string {
	if h := m.lastHello(peer); h != nil {
		return h.id
	}
	return cmp.Or(m.members.Load().idOf(peer), peer)
}

// idOf returns the ID of the member with a name, or "" if no node has that name.
func (ms *membership) idOf(name string) string {
	id := ms.byName[name].ID
	if id == backend.MemberID(name, backend.Reserved) {
		return ""
	}
	return id
}

// checkHandshake returns the sender of a handshake, or the HTTP status and the reason for refusing
// its link.
func (m *Mesh) checkHandshake(r *http.Request) (peer *hello, status int, err error) {
	h, name := r.Header, m.cfg.Name
	from, to := h.Get("Link-From"), h.Get("Link-To")
	switch protocol := h.Get("Upgrade"); {
	case strings.HasPrefix(protocol, protocolName) && protocol != Protocol:
		return nil, http.StatusUpgradeRequired, fmt.Errorf(
			"%s runs another version of maelraft: it speaks %s, not %s", name, Protocol, protocol)
	case protocol != Protocol:
		return nil, http.StatusUpgradeRequired, errors.New("only nodes connect here")
	case !m.Serves(r):
		return nil, http.StatusForbidden, fmt.Errorf(
			"this is cluster %q, not %q", m.cfg.Cluster, h.Get("Link-Cluster"))
	case to != name:
		return nil, http.StatusMisdirectedRequest, fmt.Errorf("this is %s, not %q", name, to)
	case !m.mayConnect(from, h.Get(addressHeader)):
		return nil, http.StatusForbidden, fmt.Errorf("%s has no %q among its --peers", name, from)
	}
	if err := sockets.CheckCaller(r.TLS, from); err != nil {
		return nil, http.StatusForbidden, err
	}
	if m.isLocating() {
		return nil, http.StatusServiceUnavailable, errLocating
	}
	if peer, err = readHello(from, h); err != nil {
		return nil, http.StatusBadRequest, err
	}
	return peer, http.StatusForbidden, m.checkSender(peer, h)
}

// mayConnect reports whether this node can have a link with a node, which needs an address.
func (m *Mesh) mayConnect(name, address string) bool {
	if name == m.cfg.Name {
		return false
	}
	if m.IsPeer(name) || slices.Contains(m.cfg.Nodes, name) {
		return true
	}
	return m.cfg.Dynamic && naming.Valid(name) && address != ""
}

// checkSender returns an error if either end of a link is not the node that the other one knows.
func (m *Mesh) checkSender(peer *hello, h http.Header) error {
	ourID := h.Get("Link-Known-Id")
	to := cmp.Or(h.Get(toMemberHeader), m.cfg.Name)
	theirs, _ := url.ParseQuery(h.Get(votersHeader))
	knowsAnotherID := ourID != "" && ourID != m.cfg.Identity.ID
	if to != m.id || knowsAnotherID {
		m.checkSecondCluster(peer.name, h)
	}
	if to != m.id {
		ourID = "" // it is that of another incarnation; the sender decides which one is current
		if m.cfg.Incarnation == "" {
			m.rejectedBy.Store(&peer.name) // a node that has joined is later than one that has not
		}
	}
	if err := m.checkIdentity(peer, h.Get("Link-Id"), ourID); err != nil {
		return err
	}
	if isOtherCluster(m.initialVoterIDs(), theirs) {
		return fmt.Errorf("%s belongs to another cluster of the same name: "+
			"the two began with different nodes", m.cfg.Name)
	}
	if err := m.checkFork(peer); err != nil {
		return err
	}
	return m.checkRuns(peer, h)
}

// detailedRefusal is a refusal with headers on which the sender acts.
type detailedRefusal struct {
	error
	header http.Header
}

// checkPeer returns an error if a link must not begin or continue. Its result can change while the
// link is up.
func (m *Mesh) checkPeer(peer *hello) error {
	// Such a peer would store another membership, and skip set_limit.
	if m.cfg.Dynamic && !peer.keepsAddresses {
		return fmt.Errorf("%s cannot work with %s, which runs a program of --bin or a release "+
			"before 11 (docs/upgrading.md)", m.cfg.Name, peer.name)
	}
	return cmp.Or(m.checkFork(peer), m.checkIncarnation(peer))
}

// supersededError says that a name belongs to another node than the one that uses it.
type supersededError string

func (e supersededError) Error() string { return string(e) }

// checkIdentity returns an error unless both nodes have the IDs by which the other one knows them.
func (m *Mesh) checkIdentity(peer *hello, peerID, ourID string) error {
	switch known := m.cfg.Identity.PeerID(peer.id); {
	case ourID != "" && ourID != m.cfg.Identity.ID:
		m.rejectedBy.Store(&peer.name)
		return fmt.Errorf("%s knows another %s", peer.name, m.cfg.Name)
	case known != "" && known != peerID:
		return supersededError(fmt.Sprintf("%s knows another %s", m.cfg.Name, peer.name))
	}
	return nil
}

// checkIncarnation returns an error if the membership has another incarnation of a peer's name. The
// node with the later configuration is right, so that a node that is behind can be caught up by a
// leader of which it knows only the predecessor.
func (m *Mesh) checkIncarnation(peer *hello) error {
	members := m.members.Load()
	current := members.idOf(peer.name)
	if current == "" || current == peer.id || peer.at.IsAfter(members.at) {
		return nil
	}
	return supersededError(fmt.Sprintf("%s is not a member: %s knows another %s, %s",
		peer.id, m.cfg.Name, peer.name, current))
}

// initialVoterIDs returns the initial voters, each with the ID of its identity or with "". They
// identify the cluster, even after all of them have been replaced.
func (m *Mesh) initialVoterIDs() url.Values {
	voters := url.Values{}
	if initial := m.initialVoters.Load(); initial != nil {
		known := m.cfg.Identity.all(m.id)
		for _, name := range *initial {
			voters.Set(name, known[name])
		}
	}
	return voters
}

// isOtherCluster reports whether two results of initialVoterIDs show different clusters. Either may
// be incomplete, and one initial voter in common is proof of the same cluster.
func isOtherCluster(ours, theirs url.Values) bool {
	shareName, conflict := false, false
	for name := range ours {
		shareName = shareName || theirs.Has(name)
		switch a, b := ours.Get(name), theirs.Get(name); {
		case a == "" || b == "":
		case a == b:
			return false
		default:
			conflict = true
		}
	}
	areDisjoint := !shareName && len(ours) > 0 && len(theirs) > 0
	return conflict || areDisjoint
}
