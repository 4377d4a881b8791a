package mesh

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
)

// Nodes that were restored from different backups have logs that look alike and are not. The ID of
// a restored node therefore ends with its origin, which stands for the backup and the voters. The
// rest is random as in any ID, so the nodes of the old cluster refuse it, and a restored cluster
// refuses a node that is restored a second time.

// originSeparator precedes the origin in an ID.
const originSeparator = "-from-"

// RestoredIdentityFile is the name of the file for the result of RestoredIdentity.
const RestoredIdentityFile = identityFile

// RestoredIdentity returns a new Identity for a restored node, as it is stored.
func RestoredIdentity(origin string) []byte {
	id := strings.ToLower(rand.Text()) + originSeparator + origin
	text, _ := json.Marshal(&Identity{ID: id, Peers: map[string]string{}})
	return text
}

// CheckOrigin returns an error if a handshake is from a node that has another origin than this one.
// A node without an origin has started empty, and gets its state from the leader.
func (m *Mesh) CheckOrigin(r *http.Request) error {
	_, ours, _ := strings.Cut(m.cfg.Identity.ID, originSeparator)
	_, theirs, _ := strings.Cut(r.Header.Get("Link-Id"), originSeparator)
	if ours == "" || theirs == "" || ours == theirs {
		return nil
	}
	err := fmt.Errorf("%s and %.64q were restored from different backups, or with different --peers",
		m.cfg.Name, r.Header.Get("Link-From"))
	m.cfg.Refusals.Add(r.RemoteAddr, err.Error())
	return err
}
