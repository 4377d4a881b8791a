package network

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/bench/cluster/protocol"
)

func TestMessageToClosedClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rt, _, _ := wire(t, constantLatency(0))
		c := rt.AddClient()
		timedOut, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := c.Ask(timedOut, "n0", "read", nil); err == nil {
			t.Fatal("the request has a reply")
		}
		rt.CloseClient(c)
		for _, want := range []struct{ dest, inReplyTo, why, asks string }{
			{"c1", "1", `its dest "c1" is unknown`, protocol.AskDest},
			{c.ID, "null", "without an integer in_reply_to", protocol.AskOpen},
			{c.ID, "2", "never sent", protocol.AskOpen},
			{c.ID, "1", "its reply to c0 is late", protocol.AskInTime},
			{c.ID, "1", "a second time, and that client is closed", protocol.AskOpen},
		} {
			body := fmt.Appendf(nil, `{"in_reply_to":%s}`, want.inReplyTo)
			f := rt.SendFromNode("n0", protocol.Message{Src: "n0", Dest: want.dest, Body: body})
			if f == nil || f.Mild || !strings.Contains(f.Why, want.why) || f.Asks != want.asks {
				t.Errorf("got %+v, want %+v", f, want)
			}
		}
		if late := rt.Snapshot().LateReplies; late != 0 {
			t.Errorf("%d rejected replies count as tolerated", late)
		}
	})
}
