package raftmsg

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// leadershipBodies has the body for each word of a script. %d is the term.
var leadershipBodies = map[string]string{
	"append": `{"type":"append_entries","term":%d,"prev_log_index":0,"prev_log_term":0}`,
	"refuse": `{"type":"append_entries_res","term":%d,"success":false}`,
	"vote":   `{"type":"request_vote","term":%d,"last_log_index":0,"last_log_term":0}`,
	"pre":    `{"type":"pre_vote","term":%d,"last_log_index":0,"last_log_term":0}`,
	"gossip": `{"type":"gossip","term":%d,"entries":[1,2]}`,
	"relay": `{"type":"relay","from":"a","to":"c","body":` +
		`{"type":"append_entries","term":%d,"prev_log_index":0,"prev_log_term":0}}`,
}

func TestLeadership(t *testing.T) {
	t.Parallel()
	// Each step is a sender, a receiver, a word and a term. It takes one second.
	for _, c := range []struct{ name, script, want string }{
		{"a candidate is no leader", "a b vote 1", ""},
		{"another protocol", "a b gossip 1", ""},
		{"the highest term", "a b append 1, b c append 2, a b append 1", "b"},
		{"slow heartbeats", "a b append 1, b c gossip 1, b c gossip 1", "a"},
		{"silence", "a b append 1" + strings.Repeat(", b c gossip 1", 4), ""},
		{
			"a stale leader outlives its successor",
			"a b vote 1, b c append 2" + strings.Repeat(", a b append 1", 5), "",
		},
		{"the terms start again", "a b append 7, b c vote 1, b c append 1", "b"},
		{"a candidate that is cut off", "a b append 1, c a vote 5, c b vote 5", "a"},
		{"a late request for votes", "a b append 1, a c vote 1", "a"},
		{"the leader campaigns", "a b append 1, a b vote 2", ""},
		{"the leader asks for pre-votes", "a b append 1, a b pre 2", ""},
		{"the leader has a higher term", "a b append 1, a c refuse 2", ""},
		{"the leader is told a higher term", "a b append 1, b a refuse 2", ""},
		{"that reply is lost", "a b append 1, b a refuse 2, a b append 1", "a"},
		{"a refusal in its own term", "a b append 1, b a refuse 1", "a"},
		{"the first hop of a relay", "a b relay 1", "a"},
		{"a later hop", "b c relay 1", ""},
	} {
		l, now := overhear(t, c.script)
		if got, _ := l.Leader(now); got != c.want {
			t.Errorf("%s: the leader is %q", c.name, got)
		}
	}
}

// overhear returns a Leadership that has observed a script, and the time of its last step.
func overhear(t *testing.T, script string) (l *Leadership, now time.Duration) {
	t.Helper()
	l = NewLeadership(Names{})
	for step := range strings.SplitSeq(script, ", ") {
		var src, dest, word string
		var term int
		if _, err := fmt.Sscan(step, &src, &dest, &word, &term); err != nil {
			t.Fatal(err)
		}
		now += time.Second
		l.Observe(now, src, dest, fmt.Appendf(nil, leadershipBodies[word], term))
	}
	return l, now
}

func TestLeadershipListsEachLeaderOnce(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"a b append 1, a c append 1, a b append 3":               "[{1s a 1} {3s a 3}]",
		"a b append 1, b c append 2, a b append 1":               "[{1s a 1} {2s b 2}]",
		"a b append 1, b c append 1, a b append 1, b c append 1": "[{1s a 1} {2s b 1}]",
		"a b append 1, a b append 2, a b vote 1, a b append 1":   "[{1s a 1} {2s a 2} {4s a 1}]",
	} {
		l, _ := overhear(t, script)
		if got := fmt.Sprint(l.Leaders()); got != want {
			t.Errorf("%s: %s", script, got)
		}
	}
}

func TestLeadershipStopsReadingOtherPrograms(t *testing.T) {
	t.Parallel()
	large := fmt.Appendf(nil, `{"type":"gossip","data":%q}`, strings.Repeat("x", sample))
	request := fmt.Appendf(nil, leadershipBodies["append"], 1)
	for _, isRaft := range []bool{false, true} {
		l := NewLeadership(Names{})
		if isRaft {
			l.Observe(0, "a", "b", request)
		}
		l.Observe(0, "a", "b", large)
		l.Observe(0, "b", "a", request)
		if got, _ := l.Leader(0); (got == "b") != isRaft || l.IsRaft() != isRaft {
			t.Errorf("with an early Raft message: %v, the leader is %q", isRaft, got)
		}
	}
}
