package mesh

import (
	"net/http"
	"slices"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

func TestPeerThatDropsAddressesIsRefused(t *testing.T) {
	cfg := newReleasedNode(t, "n1")
	cfg.Dynamic = true
	if err := New(cfg).checkPeer(plain("n2")); err == nil {
		t.Error("a peer without the capability addresses gets a link")
	}
}

func TestEqualListsKeepTheirOrder(t *testing.T) {
	nodes := []string{"n2", "n1"}
	if got := commonOrder(nodes, []*greeting{{Nodes: nodes}}); !slices.Equal(got, nodes) {
		t.Errorf("got %v", got)
	}
}

// A node that is accepted has an ID of its own name, which is the name that TLS has verified.
func FuzzHandshake(f *testing.F) {
	f.Add("n2", "n2@x", "db2:4000", "7", "n1=a&n2=b")
	f.Add("n9", "n3@x", "db9:4000", "", "")
	f.Add("n2", "n2@", "", "-1", "%")
	f.Fuzz(func(t *testing.T, from, id, address, index, voters string) {
		m := nodeOfFive("n1", three, ids{})
		m.cfg.Dynamic = true
		peer, _, err := m.checkHandshake(&http.Request{Header: http.Header{
			"Upgrade": {Protocol}, "Link-To": {"n1"}, "Link-From": {from}, memberHeader: {id},
			addressHeader: {address}, indexHeader: {index}, votersHeader: {voters},
		}})
		if err != nil {
			return
		}
		if name, _ := backend.SplitID(peer.id); name != from || name == "n1" {
			t.Errorf("%q is accepted as %q", from, peer.id)
		}
	})
}
