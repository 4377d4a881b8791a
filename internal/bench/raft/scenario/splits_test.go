package scenario

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func heartbeat(term int) string {
	return fmt.Sprintf(`{"type":"append_entries","term":%d,"prev_log_index":0}`, term)
}

func TestStepsRecordSplitVotes(t *testing.T) {
	c := &fakeCluster{}
	r := play(t, c, func(s *Script) {
		campaign := func(term int, candidates ...string) {
			for _, id := range candidates {
				c.send("request", id, "n0", voteRequest(term))
			}
		}
		campaign(2, "n1", "n2")
		s.Step("open", "A late vote may still decide term 2.")
		campaign(3, "n1", "n1")
		campaign(4, "n1", "n2")
		c.send("beat", "n1", "n0", heartbeat(4))
		s.Step("elected", "Term 3 had one candidate, and term 4 has a winner.")
		c.send("beat", "n2", "n0", heartbeat(5))
		s.Step("later", "Term 2 has been told.")
		s.Reached()
	})[0]
	var got []string
	for _, step := range r.Steps {
		got = append(got, fmt.Sprint(step.SplitTerms))
	}
	if text := strings.Join(got, " "); text != "[] [2] []" {
		t.Errorf("the steps have the split terms %s", text)
	}
}

// The captions of the lesson follow n1 in term 2, so no other election may be the one that is won.
func TestElectionLessonFollowsTheWinner(t *testing.T) {
	for _, won := range []struct {
		id, other string
		term      int
		reached   bool
	}{{"n1", "n2", 2, true}, {"n1", "n2", 3, false}, {"n2", "n1", 2, false}} {
		c := &fakeCluster{pause: testPause}
		r := play(t, c, func(s *Script) {
			time.AfterFunc(350*time.Millisecond, func() {
				for _, id := range []string{"n1", "n2"} { // the heartbeats that the first step held
					c.send("ack", id, "n0", `{"type":"append_entries_res","term":1,"success":true}`)
				}
				time.Sleep(stall)
				c.send("request", "n1", "n0", voteRequest(2))
				c.send("request", "n1", "n2", voteRequest(2))
				time.Sleep(stall)
				c.send("vote", "n2", "n1", `{"type":"request_vote_res","term":2,"vote_granted":true}`)
				time.Sleep(stall)
				c.send("beat", won.id, "n0", heartbeat(won.term))
				c.send("beat", won.id, won.other, heartbeat(won.term))
			})
			election.Play(s)
		})[0]
		if r.Reached != won.reached || r.Reached == strings.Contains(r.Why, "a second candidate") {
			t.Errorf("%s wins term %d: %s", won.id, won.term, r.Outcome())
		}
	}
}
