package operator

import (
	"testing"

	"maelraft/maelstrom/transport"
)

func TestBackupAsksDoubtfulNodesLast(t *testing.T) {
	remotes := make([]*transport.Remote, 4)
	for i, own := range []string{`{"outvoted":true}`, `{"failed":true}`, `{}`, `{}`} {
		remotes[i] = &transport.Remote{Address: "abcd"[i : i+1]}
		remotes[i].Status.Own = []byte(own)
	}
	order := ""
	for _, r := range soundFirst(remotes) {
		order += r.Address
	}
	if order != "cdab" {
		t.Errorf("the order is %s", order)
	}
}
