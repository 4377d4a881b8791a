package network

import (
	"testing"

	"maelraft/internal/bench/cluster/protocol"
)

func TestPacketsDoNotWaitForInit(t *testing.T) {
	t.Parallel()
	for kind, want := range map[string]int{"gossip": 0, protocol.PacketType: 1} {
		rt := New(constantLatency(0))
		rt.AddNode("n0")
		ib := rt.AddNode("n1")
		rt.HoldPeers("n1")
		rt.SendFromNode("n0", protocol.Message{
			Src: "n0", Dest: "n1", Kind: kind, Body: []byte("{}"),
		})
		if ib.size() != want {
			t.Errorf("%s: %d messages are queued", kind, ib.size())
		}
	}
}
