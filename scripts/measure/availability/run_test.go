package availability

import (
	"slices"
	"testing"
	"time"

	"maelraft/maelstrom/workbench/faults"
)

func TestBothNodesFailOver(t *testing.T) {
	s := scenario{nodes: 3, latency: 10 * ms, script: isolatedLeader, duration: 12 * time.Second}
	r := measure(t, s, 1, 1)
	for _, o := range slices.Concat(r.ours, r.peer) {
		if o.firstWrite < millis(detection) || o.firstWrite == never || o.messages == 0 {
			t.Errorf("failover after %v ms, with %d messages", o.firstWrite, o.messages)
		}
	}
}

func TestBothNodesKeepTheirLogsAcrossKills(t *testing.T) {
	r := measure(t, scenario{nodes: 1, nemesis: kills, rate: 10, interval: time.Second}, 1, 1)
	for _, o := range slices.Concat(r.ours, r.peer) {
		if o.invalid != nil || len(o.writes) == 0 {
			t.Errorf("%d writes, invalid: %v", len(o.writes), o.invalid)
		}
	}
}

func TestPauseStopsBothNodes(t *testing.T) {
	s := scenario{nodes: 1, nemesis: []string{faults.Pause}, rate: 10, duration: 20 * time.Second}
	r := measure(t, s, 1, 1)
	for _, o := range slices.Concat(r.ours, r.peer) {
		if o.invalid != nil || o.served == o.requests || o.served == 0 {
			t.Errorf("%d of %d requests were served, invalid: %v", o.served, o.requests, o.invalid)
		}
	}
}
