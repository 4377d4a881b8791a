package scenario

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
)

// deafClient is a Client that no node serves.
type deafClient struct{}

func (deafClient) Write(string, int, int) bool { return false }
func (deafClient) Read(string, int) bool       { return false }

// playAgainst runs a scenario on nodes whose timer calls tick, and returns how long that took.
func playAgainst(t *testing.T, period time.Duration, client Client, tick func(*fakeCluster, int),
) (r result.Scenario, took time.Duration) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c, now := &fakeCluster{}, clock.New().Now
		go func() {
			for i := 1; clock.Sleep(t.Context(), period); i++ {
				tick(c, i)
			}
		}()
		r = Run(t.Context(), Config{
			Nodes: protocol.Names(3), Network: c, Client: client, Now: now, Limit: time.Hour,
			Done: func(result.Scenario) {},
		}, []Scenario{election})[0]
		took = now()
	})
	return r, took
}

func TestUnreadableMessagesEndTheScenariosSoon(t *testing.T) {
	const (
		beat = `{"type":"append_entries","term":1,"msg_id":1,"prev_log_index":0,"entries":[]}`
		ack  = `{"type":"append_entries_res","term":1,"in_reply_to":1,"success":true}`
		vote = `{"type":"request_vote","term":1,"msg_id":1}`
	)
	for _, c := range []struct {
		request, reply, missing string
		client                  Client
	}{
		{`{"type":"hello","epoch_no":1}`, "", "term", nil},
		{`{"type":"request_vote","round_no":1}`, "", "term", nil},
		{vote, `{"type":"x","term":1,"in_reply_to":1,"aye":true}`, "vote_granted", nil},
		{beat, `{"type":"x","term":1,"in_reply_to":1,"aye":true}`, "success", nil},
		{strings.Replace(beat, "[]", `"AQID"`, 1), ack, "entries", deafClient{}},
	} {
		r, took := playAgainst(t, 4*time.Second, c.client, func(cluster *fakeCluster, _ int) {
			cluster.send("", "n0", "n1", c.request)
			if c.reply != "" {
				cluster.send("", "n1", "n0", c.reply)
			}
		})
		named := strings.Contains(r.Unreadable, "lacks "+c.missing) &&
			strings.Contains(r.Unreadable, `{"type"`)
		if !named || r.Why != r.Unreadable || took >= 10*time.Second {
			t.Errorf("%s, %s: after %v: %+v", c.request, c.reply, took, r)
		}
	}
}

func TestNodesWithoutALeaderEndTheScenariosSoon(t *testing.T) {
	for want, campaigns := range map[string]int{
		"no node sent a RequestVote": 0, "no node campaigned again": 1, "s for a leader": 1000,
	} {
		r, took := playAgainst(t, 400*time.Millisecond, nil, func(c *fakeCluster, i int) {
			if i <= campaigns {
				c.send("", "n0", "n1", fmt.Sprintf(`{"type":"hello","n":%d}`, i))
				c.send("", "n0", "n1", voteRequest(i))
			}
		})
		if !strings.Contains(r.Why, want) || r.Unreadable != "" || took > 11*time.Second {
			t.Errorf("after %v: %+v, want %q", took, r, want)
		}
	}
}
