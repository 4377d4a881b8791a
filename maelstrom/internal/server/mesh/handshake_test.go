package mesh

import (
	"bufio"
	"net/http"
	"slices"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

// A node that follows the membership sends every header that release 2 reads, with the same
// value, and accepts that release's handshake.
func TestDynamicHandshakeExtendsRelease(t *testing.T) {
	request, _ := transcript(t, "sender.txt")
	released, err := http.ReadRequest(bufio.NewReader(strings.NewReader(request)))
	if err != nil {
		t.Fatal(err)
	}
	dynamic := func(name string) *Mesh {
		cfg := newReleasedNode(t, name)
		cfg.Dynamic = true
		return New(cfg)
	}
	n2 := dynamic("n2")
	n2.process = released.Header.Get("Link-Life")
	sent := n2.requestHeader("n1")
	for key, want := range released.Header {
		if key != "User-Agent" && !slices.Equal(sent[key], want) {
			t.Errorf("%s is %q, want %q", key, sent[key], want)
		}
	}
	if peer, _, err := dynamic("n1").checkHandshake(released); err != nil || *peer != *plain("n2") {
		t.Errorf("got %+v, %v", peer, err)
	}
}

// Equal lists keep their order, because a node of release 2 starts with that order.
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
