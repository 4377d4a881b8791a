package mesh

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"maelraft/internal/base/datadir"
)

// Nodes that were restored from different backups have logs that look alike and are not. The ID of
// a restored node therefore ends with its origin, which stands for the backup and the voters. The
// rest is random as in any ID, so the nodes of the old cluster refuse it, and a restored cluster
// refuses a node that is restored a second time. That needs every node to know the IDs of the
// others, so a restored cluster starts as any new one does: when all of its nodes have met.

// originSeparator precedes the origin in an ID.
const originSeparator = "-from-"

// RestoredIdentityFile is the name of the file for the result of RestoredIdentity.
const RestoredIdentityFile = identityFile

// RestoredIdentity returns a new Identity for a restored node, as it is stored.
func RestoredIdentity(origin string) []byte {
	id := strings.ToLower(rand.Text()) + originSeparator + origin
	return datadir.Encode(&Identity{ID: id, Peers: map[string]string{}})
}

// originOf returns the origin in an ID, or "" if the node was not restored.
func originOf(id string) string {
	_, origin, _ := strings.Cut(id, originSeparator)
	return origin
}

// IsRestored reports whether the node's directory was made from a backup.
func (m *Mesh) IsRestored() bool { return originOf(m.cfg.Identity.ID) != "" }

// isNewlyRestored reports whether the node was restored, and has yet to meet the other voters.
func (m *Mesh) isNewlyRestored() bool {
	isUnknown := func(voter string) bool {
		return voter != m.cfg.Name && m.cfg.Identity.PeerID(voter) == ""
	}
	return m.IsRestored() && slices.ContainsFunc(m.cfg.InitialVoters, isUnknown)
}

// findRestoredCluster is findCluster for a newly restored node, whose data names the voters. The
// node starts when all of them are connected and new, or when one has started after meeting it.
func (m *Mesh) findRestoredCluster() (voters []string, members []*greeting, waiting string) {
	for _, name := range m.cfg.InitialVoters {
		var g *greeting
		if l := m.link(name); l != nil {
			g = l.peerGreeting()
		}
		switch {
		case name == m.cfg.Name:
		case g == nil:
			waiting = "for " + name
		case originOf(g.IDs[name]) != originOf(m.cfg.Identity.ID):
			waiting = name + " was not restored from the same backup"
		case len(g.InitialVoters) == 0:
			members = append(members, g)
		case g.knowsUs:
			return m.cfg.InitialVoters, []*greeting{g}, ""
		default:
			waiting = name + " has started without this node"
		}
	}
	return m.cfg.InitialVoters, members, waiting
}

// CheckOrigin returns an error if a handshake is from a node that has another origin than this one.
// A node without an origin has started empty, and gets its state from the leader.
func (m *Mesh) CheckOrigin(r *http.Request) error {
	ours, theirs := originOf(m.cfg.Identity.ID), originOf(r.Header.Get("Link-Id"))
	if ours == "" || theirs == "" || ours == theirs {
		return nil
	}
	err := fmt.Errorf("%s and %.64q were restored from different backups, or with different --peers",
		m.cfg.Name, r.Header.Get("Link-From"))
	m.cfg.Refusals.Add(r.RemoteAddr, err.Error())
	return err
}
