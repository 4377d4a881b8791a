package scenario

import (
	"testing"
	"time"

	"maelraft/internal/bench/raft/raftmsg"
)

// The wait for the first leader is a multiple of the timeout, so that must not grow with the wait.
func TestTimeoutIsBoundedWithoutALeader(t *testing.T) {
	var now time.Duration
	v := newView(func() time.Duration { return now })
	var term int64
	elect := func(after time.Duration, candidate, voter string) {
		now, term = now+after, term+1
		for _, m := range []raftmsg.Message{
			{Kind: raftmsg.RequestVote, From: candidate, To: voter, Term: term},
			{Kind: raftmsg.VoteReply, From: voter, To: candidate, Term: term, Granted: true},
		} {
			v.sent(&Message{Message: m})
		}
	}
	const timeout = 300 * time.Millisecond
	elect(timeout, "n0", "n1")
	for range 4 {
		elect(timeout, "n1", "n0")
	}
	if elect(timeout, "n0", "n1"); v.Timeout() != timeout {
		t.Errorf("with winners that send no heartbeat, the timeout is %v", v.Timeout())
	}
	if elect(time.Minute, "n0", "n1"); v.Timeout() != unknownTimeout {
		t.Errorf("with nodes that back off, the timeout is %v", v.Timeout())
	}
}

func TestRepeatedVoteRequestIsNoTimeout(t *testing.T) {
	var now time.Duration
	v := newView(func() time.Duration { return now })
	send := func(after time.Duration, kind raftmsg.Kind, from, to string, term int64) {
		now += after
		m := &Message{Kind: kind, From: from, To: to, Term: term}
		v.sent(m)
		v.delivered(m)
	}
	send(time.Second, raftmsg.RequestVote, "n0", "n2", 1)
	send(0, raftmsg.AppendEntries, "n1", "n0", 1)
	send(200*time.Millisecond, raftmsg.RequestVote, "n0", "n2", 1)
	send(800*time.Millisecond, raftmsg.RequestVote, "n0", "n2", 2)
	if v.Timeout() != time.Second {
		t.Errorf("the timeout is %v, want 1s", v.Timeout())
	}
}
