package availability

import (
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"maelraft/internal/bench/faults"
)

func TestBothNodesFailOver(t *testing.T) {
	s := scenario{nodes: 3, latency: 10 * ms, script: isolatedLeader, duration: 12 * time.Second}
	r := measure(t, s, 1, 1)
	for _, o := range slices.Concat(r.ours, r.peer) {
		if o.firstWrite < millis(detection) || o.firstWrite == never || o.bytes <= o.messages {
			t.Errorf("failover after %v ms, with %d bytes in %d messages", o.firstWrite, o.bytes, o.messages)
		}
	}
}

func TestBothNodesKeepTheirLogsAcrossKills(t *testing.T) {
	r := measure(t, scenario{nodes: 1, nemesis: kills, rate: 10, interval: time.Second}, 1, 1)
	for _, o := range slices.Concat(r.ours, r.peer) {
		if o.invalid != nil || o.firstWrite == never {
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

// In both scenarios, a round trip of the majority exceeds the default election timeout of the peer.
func TestPeerRecoversWithItsTimeouts(t *testing.T) {
	for _, s := range []scenario{
		{nodes: 3, latency: 190 * ms, timeout: 5 * time.Second},
		{nodes: 3, latency: 10 * ms, script: slowFailover, timeout: 4 * time.Second},
	} {
		s.duration, s.rate = 2*time.Minute, 1
		if o := simulate(t, s, 1, peerNode); o.firstWrite == never {
			t.Errorf("%v: the peer served no write", s)
		}
	}
}

func TestRelayFilterDropsOnlyDetours(t *testing.T) {
	const (
		detour = `{"src":"n0","dest":"n1","body":{"type":"relay","to":"n2","body":{}}}` + "\n"
		direct = `{"src":"n0","dest":"n2","body":{"type":"relay","to":"n2","body":{}}}` + "\n"
		reply  = `{"src":"n0","dest":"c1","body":{"type":"read_ok","value":"relay"}}` + "\n"
	)
	var out strings.Builder
	in := iotest.OneByteReader(strings.NewReader(detour + direct + detour + reply))
	if _, err := io.Copy(&relayFilter{out: &out}, in); err != nil || out.String() != direct+reply {
		t.Errorf("got %q, %v", out.String(), err)
	}
}

// The leader keeps its majority, so the follower that lacks a link to it needs a relay.
func TestOnlyRelaysServeAtANodeThatIsCutFromTheLeader(t *testing.T) {
	oneCut := &script{strike: func(l link) bool { return atLeader(l) && atFollower(l) }}
	s := scenario{nodes: 3, latency: 10 * ms, script: oneCut}
	with, without := simulate(t, s, 1, ourNode), simulate(t, s, 1, ourNodeWithoutRelays)
	if with.missed != 0 || without.missed == 0 || without.invalid != nil {
		t.Errorf("missed %d with relays, and %d without; invalid: %v",
			with.missed, without.missed, without.invalid)
	}
}
