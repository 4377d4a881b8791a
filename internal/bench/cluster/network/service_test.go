package network

import (
	"context"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
)

// A request that is sent before the service's goroutine runs is served.
func TestRequestWaitsForServe(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rt := New(Config{Clock: clock.New(), Sleep: clock.Sleep})
		rt.AddNode("n0")
		rt.AddService("kv")
		if f := rt.SendFromNode("n0", protocol.Message{Src: "n0", Dest: "kv", Body: []byte("{}")}); f != nil {
			t.Fatal(f.Why)
		}
		ctx, served := context.WithCancel(t.Context())
		defer served()
		rt.Serve(ctx, "kv", func(string, []byte) ([]byte, int) {
			served()
			return nil, 0
		})
	})
}
