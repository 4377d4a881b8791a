package faults

import (
	"strings"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/protocol"
)

// A fault is said to hit the leader only if a leader is known.
func TestKindNamesOnlyAKnownLeader(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{Kill, Pause, LeaderCut} {
		for _, leader := range []string{"", "n2"} {
			d := NewDisturbances([]string{fault}, protocol.Names(3), time.Second, 1)[0]
			claimed := false
			for range 50 {
				kind := d.begin(leader).Kind
				claimed = claimed || kind == LeaderCut || strings.HasSuffix(kind, " "+hitLeader)
			}
			if claimed != (leader != "") {
				t.Errorf("%s with leader %q: said to hit the leader: %v", fault, leader, claimed)
			}
		}
	}
}
