package join

import (
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

func TestRefusalNamesTheWorkload(t *testing.T) {
	got := serviceRemedy("a of service kafka", "a")
	if !strings.HasSuffix(got, "--workload kafka") {
		t.Errorf("another service: %q", got)
	}
	if got := serviceRemedy("a of service kafka", "b of service kafka"); got != "" {
		t.Errorf("another name: %q", got)
	}
}

// A node without data has forgotten its votes, even if it has kept its incarnation.
func TestVoterWithoutDataIsRefused(t *testing.T) {
	voter := backend.Member{Name: "n2", ID: "n2@00000000000000a7", Role: backend.RoleVoter}
	n, changes := fakeNode(n1, voter)
	if w := post(n, validRequest); w.Code != statusClusterRefuses || len(*changes) > 0 {
		t.Errorf("status %d and the changes %v: %s", w.Code, *changes, w.Body)
	}
}
