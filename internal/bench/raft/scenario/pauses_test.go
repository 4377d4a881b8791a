package scenario

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
)

// The tests run in virtual time, in which stall stands for a delay on a busy machine.
const (
	testPause = 4 * time.Millisecond
	stall     = 30 * time.Millisecond
)

const grantedVote = `{"type":"request_vote_res","term":1,"vote_granted":true}`

func TestLessonPausesAtTheBreakpoint(t *testing.T) {
	c := &fakeCluster{pause: testPause}
	r := play(t, c, func(s *Script) {
		s.pauseAt(RequestVote)
		c.send("a", "n1", "n0", voteRequest(1))
		c.send("b", "n1", "n2", voteRequest(1))
		time.Sleep(stall)
		s.Step("candidate", "n1 campaigns.")
		c.events = append(c.events, "step")
		s.Watch(0, Any())
		c.events = append(c.events, "waited")
		s.Reached()
	})[0]
	if want := []string{"step", "deliver a", "deliver b", "waited"}; !slices.Equal(c.events, want) {
		t.Errorf("%s: got %q, want %q", r.Outcome(), c.events, want)
	}
}

func TestLessonStepWaitsForASlowNode(t *testing.T) {
	for name, late := range map[string]struct {
		breakpoint      bool
		src, dest, body string
	}{
		"reply":               {false, "n0", "n1", grantedVote},
		"rest of a broadcast": {true, "n1", "n2", voteRequest(1)},
	} {
		c := &fakeCluster{pause: testPause}
		r := play(t, c, func(s *Script) {
			if late.breakpoint {
				s.pauseAt(RequestVote)
			}
			c.send("request", "n1", "n0", voteRequest(1))
			time.AfterFunc(stall, func() { c.send("late", late.src, late.dest, late.body) })
			s.Step("step", "The late message is in flight.")
			s.Reached()
		})[0]
		if !r.Reached || r.Steps[0].At != r.From+stall+testPause/2 {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestLessonIsNotReachedIfTimersInterfere(t *testing.T) {
	c := &fakeCluster{pause: testPause}
	results := play(t, c, func(s *Script) {
		s.pauseAt(AppendEntries)
		time.Sleep(2 * maxPause)
		s.Step("leader", "n0 leads.")
		s.Reached()
	}, func(s *Script) {
		c.send("request", "n1", "n0", voteRequest(1))
		s.forbidInLesson("n1 timed out", RequestVote)
		s.Reached()
	})
	for i, want := range []string{"took more than", "n1 timed out"} {
		if got := results[i].Outcome(); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestOnlyLessonsPause(t *testing.T) {
	c := &fakeCluster{}
	r := play(t, c, func(s *Script) {
		s.pauseAt(RequestVote)
		s.Step("step", "Nothing waits.")
		if c.send("request", "n1", "n0", voteRequest(1)) != network.Pass {
			t.Error("the request did not pass")
		}
		s.forbidInLesson("n1 timed out", RequestVote)
		s.Reached()
	})[0]
	if !r.Reached || r.Steps[0].At != r.From {
		t.Errorf("%+v", r)
	}
}

// A follower of Maelraft need not reply, and a snapshot need not go to all nodes.
func TestLessonStepWaitsForNothingThatNeedNotCome(t *testing.T) {
	c := &fakeCluster{pause: testPause}
	results := play(t, c, func(s *Script) {
		s.pauseAt(InstallSnapshot)
		c.send("quiet", "n1", "n2", `{"type":"append_entries","term":1,"message":{"PrevIndex":0}}`)
		c.send("snapshot", "n0", "n1", `{"type":"install_snapshot","term":1}`)
		s.Step("sent", "")
		s.Reached()
	})
	if r := results[0]; !r.Reached {
		t.Error(r.Why)
	}
}
