package systemtest

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"maelraft/internal/bench/check"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/store"
)

// ring returns a broadcast node that forwards messages around a ring of three. With echoes, it also
// forwards messages that it has already seen, which is the bug. Without, it is correct but resends
// one message every 8 ms.
func ring(echoes bool) func(*sketch) {
	return flooding(func(s *setNode) {
		next := map[string]string{"n0": "n1", "n1": "n2", "n2": "n0"}[s.id]
		if !echoes {
			s.spread = func(message int, _ string) { s.gossip(message, next) }
			s.every(8*time.Millisecond, func() {
				if len(s.has) > 0 {
					s.gossip(s.has[0], next)
				}
			})
			return
		}
		s.spread = func(int, string) {}
		for _, kind := range []string{"broadcast", "gossip"} {
			store := s.on[kind]
			s.on[kind] = func(m letter) { store(m); s.gossip(m.int("message"), next) }
		}
	})
}

// A forwarding loop is invalid although all replies are correct. Frequent periodic messages are
// valid.
func TestForwardingLoopIsDetected(t *testing.T) {
	for _, echoes := range []bool{true, false} {
		o := toyOptions(t, 1)
		o.Workload, o.Topology, o.Rate, o.Latency = "broadcast", "grid", 10, 10
		r, _, err := run(t, "echoes", o, using(launchSketch(ring(echoes))))
		if err != nil || r.Official != checker.Valid || (r.Strict == checker.Invalid) != echoes ||
			(r.Checked.Strict.Counts[checker.Flood] > 0) != echoes {
			t.Errorf("echoes %v: %s, %s, %v, %v", echoes, r.Official, r.Strict, r.Reasons, err)
		}
		h, _, err := check.Read(filepath.Join(r.Store, store.HistoryFile))
		if err != nil || fmt.Sprint(h.Talk()) != "map[n0:[n1] n1:[n2] n2:[n0]]" {
			t.Errorf("links recorded in the history: %v, %v", h.Talk(), err)
		}
	}
}

// TCP sends a packet when it gets one, so a cut ends its traffic as it ends a loop.
func TestPacketsAreNoForwardingLoop(t *testing.T) {
	node := flooding(func(s *setNode) {
		s.on[protocol.PacketType] = func(m letter) { s.send(m.src, protocol.PacketType, fields{}) }
		spread := s.spread
		s.spread = func(message int, from string) {
			spread(message, from)
			for _, peer := range []string{"n0", "n1", "n2"} {
				if message == 0 && peer != s.id {
					s.send(peer, protocol.PacketType, fields{})
				}
			}
		}
	})
	o := toyOptions(t, 1)
	o.Workload, o.Topology, o.Rate, o.Latency = "broadcast", "total", 10, 10
	r, _, err := run(t, "packets", o, using(launchSketch(node)))
	if err != nil || r.Strict != checker.Valid {
		t.Errorf("%s, %v, %v", r.Strict, r.Reasons, err)
	}
}
