package scenario

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
)

func TestCampaignBeforeTheLastInitIsSeen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var prologue Prologue
		c := &fakeCluster{filter: prologue.Filter}
		c.send("vote", "n0", "n1", voteRequest(1))
		results := Run(t.Context(), Config{
			Nodes: protocol.Names(3), Network: c, Prologue: &prologue,
			Now: clock.New().Now, Limit: time.Hour,
		}, []Scenario{election})
		if why := results[0].Why; !strings.Contains(why, "no node campaigned again") {
			t.Error(why)
		}
	})
}

func TestPrologueRevealsNoTimeout(t *testing.T) {
	var prologue Prologue
	c := &fakeCluster{filter: prologue.Filter}
	c.send("beat", "n0", "n1", `{"type":"append_entries","term":1,"prev_log_index":0}`)
	c.send("vote", "n1", "n0", voteRequest(2))
	s := newScript(t.Context(), Config{Network: c, Now: func() time.Duration { return 1 }})
	if prologue.showTo(s.traffic); s.Timeout() != unknownTimeout || s.HighestTerm() != 2 {
		t.Errorf("timeout %v in term %d", s.Timeout(), s.HighestTerm())
	}
}
