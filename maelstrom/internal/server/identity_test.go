package server

import (
	"os"
	"path/filepath"
	"testing"

	"maelraft/maelstrom/internal/server/mesh"
)

// A node refuses a peer with a known name and another ID: it has lost its data, or belongs to
// another cluster. Nodes that meet for the first time store each other's IDs.
func TestLinksCheckIdentity(t *testing.T) {
	b := &bootstraps{counts: map[string]int{}}
	inCluster(t, 3, func(c *config) {
		b.own(c, []string{"n1", "n2", "n3"})
		if c.name == "n1" {
			c.identity.Peers["n2"] = "id-of-n2" // or the two would share no ID, like two clusters
			c.identity.Peers["n3"] = "another n3"
		}
	}, func(c *testCluster) {
		for _, link := range []struct {
			from, to string
			up       bool
		}{{"n1", "n2", true}, {"n2", "n3", true}, {"n1", "n3", false}, {"n3", "n1", false}} {
			if sends, _ := c.up(link.from, link.to); sends != link.up {
				t.Errorf("%s → %s: %v", link.from, link.to, c.members[link.from].mesh.Status()[link.to])
			}
		}
		if id := c.members["n2"].identity.PeerID("n3"); id != "id-of-n3" {
			t.Errorf("n2 takes n3 for %q", id)
		}
	})
}

// An identity lasts exactly as long as the data.
func TestIdentityIsKeptWithTheData(t *testing.T) {
	t.Parallel()
	o := Options{Local: 2, DataDir: t.TempDir(), ID: "n2"}
	open := func(name string) *mesh.Identity {
		i, err := mesh.LoadIdentity(filepath.Join(o.DataDir, name))
		must(t, err)
		must(t, i.SaveIfNew())
		return i
	}
	first := open("n2")
	must(t, open("n1").AddPeers(map[string]string{"n2": first.ID}))
	if again := open("n2"); again.ID != first.ID || open("n1").PeerID("n2") != first.ID || o.lostDataWitness() != "" {
		t.Errorf("%v has become %v", first, again)
	}
	must(t, os.RemoveAll(o.NodeDir()))
	if peer := o.lostDataWitness(); peer != "n1" {
		t.Errorf("n2 has lost its data, and the witness is %q", peer)
	}
	if open("n2").ID == first.ID {
		t.Error("it has the same identity all the same")
	}
}
