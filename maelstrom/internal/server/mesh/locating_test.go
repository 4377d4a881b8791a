package mesh

import "testing"

// A node that has moved makes no link until it knows its fork, unless it needs links to start.
func TestMovedNodeLinksOnlyToMeet(t *testing.T) {
	for _, mustMeet := range []bool{false, true} {
		m := &Mesh{cfg: Config{Bootstrap: mustMeet}}
		m.move.isPending.Store(true)
		if mayLink := !m.isLocating(); mayLink != mustMeet {
			t.Errorf("it must meet its peers: %t; it may link: %t", mustMeet, mayLink)
		}
	}
}
