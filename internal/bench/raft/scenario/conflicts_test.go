package scenario

import (
	"testing"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network"
)

// servedClient is a Client whose operations all succeed.
type servedClient struct{}

func (servedClient) Write(string, int, int) bool { return true }
func (servedClient) Read(string, int) bool       { return true }

func TestDeposedLeaderCannotForwardItsLostWrites(t *testing.T) {
	c := &fakeCluster{}
	results := play(t, c, func(s *Script) {
		s.cfg.Client = servedClient{}
		go func() { // n1 succeeds n0
			for clock.Sleep(s.ctx, 70*time.Millisecond) {
				c.send("beat", "n1", "n0", `{"type":"append_entries","term":2,"prev_log_index":0}`)
				c.send("ack", "n0", "n1", `{"type":"append_entries_res","term":2,"success":true}`)
			}
		}()
		s.replaceEntries("n0", 1)
		for body, want := range map[string]network.Action{
			`{"type":"write","key":1,"value":1}`:       network.Drop,
			`{"type":"propose","term":2,"message":{}}`: network.Drop,
			voteRequest(2): network.Pass,
		} {
			if got := c.send("late", "n0", "n1", body); got != want {
				t.Errorf("%s: action %d, want %d", body, got, want)
			}
		}
		s.Reached()
	})
	if !results[0].Reached {
		t.Error(results[0].Outcome())
	}
}
