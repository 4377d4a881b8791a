package overlay

import (
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/raft"
	"maelraft/raft/driver"
)

type memory struct{ driver.MemoryStorage }

func (*memory) Close() error     { return nil }
func (*memory) DataBytes() int64 { return 0 }

// trio is three nodes whose messages take 10 ms. n1 is the leader.
type trio struct {
	nodes    map[string]*Node
	isolated atomic.Value // the name of a node whose messages do not arrive
	relays   atomic.Int64 // that have been sent
}

func startTrio(t *testing.T) *trio {
	c := &trio{nodes: map[string]*Node{}}
	service, err := builtin.Find(builtin.Default)
	if err != nil {
		t.Fatal(err)
	}
	names, log := []string{"n1", "n2", "n3"}, slog.New(slog.DiscardHandler)
	for i, name := range names {
		settings := raft.Settings{
			Start: raft.FirstStart,
			ID:    raft.NodeID(name), Members: []raft.NodeID{"n1", "n2", "n3"}, Seed: uint64(i + 1),
		}
		n, err := New(node.Config{
			ID: name, Nodes: names, Send: c.sender(t, name),
			Service: service, Settings: settings, Storage: &memory{}, Drops: drops.New(log), Log: log,
		}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		c.nodes[name] = n
		t.Cleanup(func() { _ = n.Close() })
	}
	for _, name := range names {
		c.nodes[name].Start()
	}
	time.Sleep(2 * time.Second)
	if s := c.nodes["n1"].Status(); s.Role != raft.Leader || s.Term != 1 {
		t.Fatalf("n1 is %s in term %d", s.Role, s.Term)
	}
	return c
}

func (c *trio) sender(t *testing.T, from string) func(to string, body []byte) bool {
	return func(to string, body []byte) bool {
		message := object(t, string(body))
		if message.Type() == backend.TypeRelay {
			c.relays.Add(1)
		}
		if cut := c.isolated.Load(); cut != from && cut != to {
			time.AfterFunc(10*time.Millisecond, func() { c.nodes[to].Receive(from, message) })
		}
		return true
	}
}

// Late replies cause no detours while the transport reports that the link works. A relayed message
// would overtake others, be rejected and be sent again.
func TestSlowLinkIsNoCut(t *testing.T) {
	for _, isReported := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := startTrio(t)
			c.relays.Store(0)
			c.isolated.Store("n3") // no message in flight has arrived
			for range 20 {
				if isReported {
					for _, other := range []string{"n1", "n2"} {
						c.nodes[other].PeerChanged("n3", backend.PeerLinked)
						c.nodes["n3"].PeerChanged(other, backend.PeerLinked)
					}
				}
				time.Sleep(100 * time.Millisecond)
			}
			if relays := c.relays.Load(); (relays == 0) != isReported {
				t.Errorf("reported: %v; %d relays", isReported, relays)
			}
		})
	}
}

// A follower does not start an election while a long message from the leader is arriving.
func TestLongLineIsNoSilence(t *testing.T) {
	for _, isReported := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c := startTrio(t)
			c.isolated.Store("n1")
			for range 8 { // twice the election timeout
				if isReported {
					c.nodes["n2"].PeerChanged("n1", backend.PeerSending)
					c.nodes["n3"].PeerChanged("n1", backend.PeerSending)
				}
				time.Sleep(50 * time.Millisecond)
			}
			s := c.nodes["n2"].Status()
			if keepsLeader := s.Leader == "n1" && s.Term == 1; keepsLeader != isReported {
				t.Errorf("reported: %v; %q leads in term %d", isReported, s.Leader, s.Term)
			}
		})
	}
}
