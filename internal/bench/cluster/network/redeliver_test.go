package network

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/protocol"
)

// A node's new process receives the oldest ten messages with Redeliver, and none without. It makes
// no difference whether they were sent before or after the kill.
func TestRedeliver(t *testing.T) {
	t.Parallel()
	const sent = 15
	const oldest = "0@20 1@20 2@20 3@20 4@20 5@20 6@20 7@20 8@20 9@20 "
	for _, c := range []struct {
		redeliver        bool
		beforeKill, lost int
		want             string
	}{
		{false, 4, sent, "init@20"},
		{true, 0, 5, oldest + "init@20"},
		{true, 4, 5, oldest + "init@20"},
		{true, 12, 5, oldest + "init@20"},
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg := constantLatency(10)
			cfg.Redeliver = c.redeliver
			rt := New(cfg)
			rt.AddNode("n0")
			ib := rt.AddNode("n1")
			for i := range sent {
				if i == c.beforeKill {
					rt.SetWeather(Weather{Down: map[string]bool{"n1": true}})
				}
				post(t, rt, "n0", "n1", fmt.Sprint(i))
			}
			time.Sleep(20 * time.Millisecond)

			rt.SetWeather(Weather{})
			client := rt.AddClient()
			rt.sendFromClient(protocol.Message{Src: client.ID, Dest: "n1", Body: []byte(`{"type":"init"}`)})
			stdin := &recorder{clock: rt.Clock}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			rt.Feed(ctx, "n1", ib, stdin)

			if got, lost := stdin.String(), rt.Snapshot().Lost; got != c.want || lost != c.lost {
				t.Errorf("%+v: received %q, lost %d", c, got, lost)
			}
			if bytes := rt.waiting.Load(); bytes != 0 {
				t.Errorf("%+v: %d bytes still count as queued", c, bytes)
			}
		})
	}
}
