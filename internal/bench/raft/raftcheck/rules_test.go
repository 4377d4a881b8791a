package raftcheck

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"
)

var empty position

// started returns three nodes. n1 leads in term 1, and has committed entry 1 with n2.
func started() *script {
	s := newScript(3)
	s.elect("n1", 1, empty, "n2")
	request := s.deliver(s.request("c1", "n1", write(position{1, 1})))
	s.accept(s.offer("n1", "n2", 1, empty, 0, 1))
	s.reply(request, "_ok", nil)
	s.offer("n1", "n2", 1, position{1, 1}, 1)
	return s
}

// stories continue from started. want lists the rules that each breaks, in order.
var stories = []struct {
	name, want string
	play       func(s *script)
}{
	{"the start is correct", "", func(*script) {}},
	{"entries hold no commands", "entries-carry-commands", func(s *script) {
		writeWith(s, func(int64) any { return nil })
	}},
	{"term is lost in a restart", "terms-never-fall", func(s *script) {
		s.askVote("n2", "n3", 3, position{1, 1})
		s.restart("n2")
		s.askVote("n2", "n3", 2, position{1, 1})
	}},
	{"term follows a stale request", "terms-never-fall", func(s *script) {
		s.askVote("n2", "n3", 2, position{1, 1})
		s.accept(s.offer("n1", "n2", 1, position{1, 1}, 1))
	}},
	{"a refusal repeats the term of a deposed leader", "terms-never-fall", func(s *script) {
		s.grant(s.askVote("n3", "n2", 2, position{1, 1}))
		s.reject(s.offer("n1", "n2", 1, position{1, 1}, 1))
	}},
	{"so does that of a node that has only heard of a later term", "", func(s *script) {
		s.elect("n2", 2, position{1, 1}, "n3")
		s.reply(s.deliver(s.offer("n1", "n3", 1, position{1, 1}, 1)), "_res", body{"success": false, "term": 3})
		s.reject(s.offer("n2", "n1", 2, position{1, 1}, 0))
	}},
	{"threads write replies out of order", "", func(s *script) {
		early := s.deliver(s.offer("n1", "n2", 1, position{1, 1}, 1))
		s.askVote("n2", "n3", 2, position{1, 1})
		s.reply(early, "_res", body{"success": true, "term": 2})
	}},
	{"a pre-vote does not raise the term", "", func(s *script) {
		s.send("n2", "n3", body{"type": "pre_vote", "term": 2})
		s.accept(s.offer("n1", "n2", 1, position{1, 1}, 1))
	}},
	{"stale request is accepted", "stale-terms-rejected", func(s *script) {
		s.askVote("n2", "n3", 2, position{1, 1})
		s.reply(s.deliver(s.offer("n1", "n2", 1, position{1, 1}, 1)), "_res", body{"success": true, "term": 2})
	}},
	{"vote is lost in a restart", "one-vote-per-term", func(s *script) {
		s.restart("n2")
		s.grant(s.askVote("n3", "n2", 1, empty))
	}},
	{"a candidate votes for another", "one-vote-per-term", func(s *script) {
		s.grant(s.askVote("n3", "n1", 1, empty))
	}},
	{"the same vote is repeated", "", func(s *script) { s.grant(s.askVote("n1", "n2", 1, empty)) }},
	{"a vote of an earlier term is counted", "elected-by-majority", func(s *script) {
		s.grant(s.askVote("n2", "n3", 2, position{1, 1}))
		s.askVote("n2", "n3", 3, position{1, 1})
		s.offer("n2", "n3", 3, position{1, 1}, 0)
	}},
	{"two leaders", "elected-by-majority one-leader-per-term", func(s *script) {
		s.offer("n3", "n2", 1, empty, 0)
	}},
	{"two commands at one position", "log-matching", func(s *script) {
		s.offer("n1", "n3", 1, empty, 0, 1).body["entries"] = []body{{"term": 1, "op": "other"}}
	}},
	{"two predecessors of one entry", "log-matching", func(s *script) {
		s.elect("n2", 3, position{1, 1}, "n3")
		s.offer("n2", "n3", 3, position{1, 1}, 0, 3, 3)
		s.offer("n2", "n3", 3, position{2, 2}, 0, 3)
	}},
	{"no consistency check", "log-matching", func(s *script) {
		s.accept(s.offer("n1", "n3", 1, position{1, 1}, 1))
	}},
	{"a snapshot stands for its entries", "", func(s *script) {
		s.deliver(s.request("n1", "n3", body{"type": "install_snapshot", "term": 1, "last_included_index": 1}))
		s.accept(s.offer("n1", "n3", 1, position{1, 1}, 1))
	}},
	{"entries are revealed in a later term", "", func(s *script) {
		s.grant(s.askVote("n1", "n2", 2, position{1, 1}))
		s.elect("n1", 3, position{2, 2}, "n2")
		s.accept(s.offer("n1", "n2", 3, position{1, 1}, 1, 2))
		s.elect("n2", 4, position{2, 2}, "n3")
		s.accept(s.offer("n2", "n1", 4, position{2, 2}, 1))
	}},
	{"an acknowledged entry is rejected", "acknowledged-entries-stay", func(s *script) {
		s.accept(s.offer("n1", "n2", 1, empty, 0))
		s.reject(s.offer("n1", "n2", 1, position{1, 1}, 1))
	}},
	{"a vote shows that a late request cut the log", "acknowledged-entries-stay", func(s *script) {
		s.accept(s.offer("n1", "n2", 1, empty, 0))
		s.grant(s.askVote("n3", "n2", 2, empty))
	}},
	{"a follower accepts fewer entries than it was sent", "", func(s *script) {
		request := s.deliver(s.offer("n1", "n2", 1, empty, 1, 1, 1, 1))
		s.reply(request, "_res", body{"success": true, "match_index": 1})
		s.askVote("n2", "n3", 2, position{1, 1})
	}},
	{"a read is answered while an equal one is in the log", "", func(s *script) {
		request := s.deliver(s.request("c1", "n1", body{"type": "read", "key": 1}))
		entry := body{"term": 1, "op": body{"type": "read", "key": 1}}
		s.offer("n1", "n2", 1, position{1, 1}, 1, 1).body["entries"] = []body{entry}
		s.reply(request, "_ok", nil)
	}},
	{"a rejection is written late", "", func(s *script) {
		overtaking := s.deliver(s.offer("n1", "n3", 1, position{1, 1}, 1))
		s.accept(s.offer("n1", "n3", 1, empty, 1, 1))
		s.reply(overtaking, "_res", body{"success": false})
	}},
	{"a compacted entry is rejected", "", func(s *script) {
		s.accept(s.offer("n1", "n2", 1, position{1, 1}, 1, 1))
		s.accept(s.offer("n1", "n2", 1, position{2, 1}, 2))
		s.reject(s.offer("n1", "n2", 1, position{1, 1}, 1))
	}},
	{"the log is lost in a restart", "acknowledged-entries-stay", func(s *script) {
		s.restart("n2")
		s.askVote("n2", "n3", 2, empty)
	}},
	{"a leader loses an entry that it had not synced", "", func(s *script) {
		s.offer("n1", "n2", 1, position{1, 1}, 1, 1)
		s.restart("n1")
		s.askVote("n1", "n2", 2, position{1, 1})
	}},
	{"a leader loses an entry that it has counted", "acknowledged-entries-stay", func(s *script) {
		loseOwnEntry(s, "n2")
	}},
	{"a leader loses an entry that is on a majority without it", "", func(s *script) {
		loseOwnEntry(s, "n2", "n3")
	}},
	{"commit without an acknowledgement", "commit-by-majority", func(s *script) {
		s.deliver(s.offer("n1", "n2", 1, position{1, 1}, 1, 1))
		s.offer("n1", "n2", 1, position{2, 1}, 2)
	}},
	{"vote for a longer log of an earlier term", "election-restriction", func(s *script) {
		s.offer("n1", "n2", 1, position{1, 1}, 1, 1, 1)
		s.elect("n2", 2, position{1, 1}, "n3")
		s.accept(s.offer("n2", "n3", 2, empty, 0, 1, 2))
		s.grant(s.askVote("n1", "n3", 3, position{3, 1}))
	}},
	{"a leader lacks a committed entry", "election-restriction leader-completeness committed-entries-stay", func(s *script) {
		s.elect("n3", 2, empty, "n2")
		s.offer("n3", "n2", 2, empty, 0, 2)
	}},
	{"Figure 8", "commit-in-current-term", func(s *script) {
		s.elect("n2", 2, position{1, 1}, "n3")
		s.accept(s.offer("n2", "n3", 2, empty, 0, 1))
		s.offer("n2", "n3", 2, position{1, 1}, 1)
	}},
	{"a commit index is inherited", "", func(s *script) {
		s.accept(s.offer("n1", "n2", 1, position{1, 1}, 1))
		s.elect("n2", 2, position{1, 1}, "n3")
		s.offer("n2", "n3", 2, position{1, 1}, 1)
	}},
	{"a commit index arrives in an unknown message", "", func(s *script) {
		s.deliver(s.send("n1", "n2", body{"type": "beat", "commit": 1}))
		s.elect("n2", 2, position{1, 1}, "n3")
		s.offer("n2", "n3", 2, position{1, 1}, 1)
	}},
	{"a reply precedes the commit", "state-machine-safety", func(s *script) {
		request := s.deliver(s.request("c1", "n1", write(position{2, 1})))
		s.offer("n1", "n2", 1, position{1, 1}, 1, 1)
		s.reply(request, "_ok", nil)
	}},
	{"a follower commits to the end of its log", "state-machine-safety", func(s *script) {
		request := s.deliver(s.request("c1", "n1", write(position{2, 1})))
		s.offer("n1", "n2", 1, position{1, 1}, 1, 1)
		s.elect("n2", 2, position{1, 1}, "n3")
		s.accept(s.offer("n2", "n3", 2, empty, 0, 1, 2))
		s.accept(s.offer("n2", "n1", 2, position{1, 1}, 2))
		s.reply(request, "_ok", nil)
	}},
	{"Maelraft accepts a stale request through a relay", "stale-terms-rejected", func(s *script) {
		s.askVote("n2", "n3", 2, position{1, 1})
		relay := body{"type": "relay", "from": "n1", "to": "n2", "body": body{
			"type": "append_entries", "term": 1, "message": body{"PrevIndex": 1, "PrevTerm": 1},
		}}
		s.deliver(s.send("n1", "n3", relay))
		s.deliver(s.send("n3", "n2", relay))
		s.send("n2", "n1", body{
			"type": "append_entries_ok", "term": 2, "message": body{"Success": true, "PrevIndex": 1, "Match": 1},
		})
	}},
}

func TestRules(t *testing.T) {
	var covered []string
	for _, story := range stories {
		s := started()
		story.play(s)
		r := s.check(t)
		if got := strings.Join(broken(r), " "); got != story.want || len(r.Inconclusive) > 0 {
			t.Errorf("%s: want %q, got %+v, inconclusive: %q",
				story.name, story.want, r.Findings, r.Inconclusive)
		}
		covered = append(covered, broken(r)...)
	}
	for _, rule := range rules {
		if !slices.Contains(covered, rule.name) {
			t.Errorf("no story breaks %s", rule.name)
		}
	}
}

func TestFindingNamesItsProof(t *testing.T) {
	s := started()
	s.restart("n2")
	s.grant(s.askVote("n3", "n2", 1, empty))
	f := s.check(t).Findings[0]
	if !strings.HasPrefix(f.Text, "In term 1, n2 voted for n1 and also for n3. It restarted") ||
		f.Section != "§5.2" || !slices.Equal(f.Nodes, []string{"n2", "n1", "n3"}) ||
		!slices.Equal(f.Messages, []int{1, 10}) || f.At != s.packets[10].sent ||
		f.Proof[0] != "0.003 s  n2 -> n1  RequestVote reply: term 1, voteGranted true" {
		t.Errorf("%+v", f)
	}
}

func TestUncheckedRulesSayWhy(t *testing.T) {
	for _, c := range []struct {
		why          string
		inconclusive bool
		prepare      func(s *script)
	}{
		{"the membership changed", false, func(s *script) {
			s.offer("n1", "n2", 1, position{1, 1}, 1).body["entries"] = []body{{"term": 1, "config": body{}}}
		}},
		{"does not carry a list", true, func(s *script) {
			s.offer("n1", "n2", 1, position{1, 1}, 1).body["entries"] = "AAEC"
		}},
		{"the disk did not keep up", true, func(s *script) { s.note = "2 messages are missing in between" }},
		{"no message between nodes", true, func(s *script) { s.nodes = []string{"a", "b"} }},
	} {
		s := started()
		c.prepare(s)
		s.offer("n1", "n2", 1, position{1, 1}, 5) // breaks commit-by-majority
		r := s.check(t)
		rule := r.Rules[slices.Index(rules, commitByMajority)]
		if rule.Checked || !strings.Contains(rule.Why, c.why) || len(r.Findings) > 0 ||
			len(r.Inconclusive) > 0 != c.inconclusive {
			t.Errorf("%s: %+v, %+v, %q", c.why, rule, r.Findings, r.Inconclusive)
		}
	}
}

func TestUnknownSnapshotsLeaveARuleUnchecked(t *testing.T) {
	s := started()
	s.deliver(s.send("n1", "n3", body{"type": "take_my_snap"}))
	rule := s.check(t).Rules[slices.Index(rules, acknowledgedEntriesStay)]
	if rule.Checked || !strings.Contains(rule.Why, "snapshots") {
		t.Errorf("%+v", rule)
	}
}

func TestJournalThatEndsEarly(t *testing.T) {
	s := started()
	s.now += 5 * time.Second
	s.deliver(s.offer("n3", "n2", 2, position{1, 1}, 0)) // the votes are in the missing part
	s.note = "the 7 messages from there on are missing"
	if r := s.check(t); len(r.Findings) > 0 || !strings.Contains(r.Note, "first 4.0 s") || len(r.Inconclusive) != 1 {
		t.Errorf("%+v", r)
	}
}

func FuzzCheck(f *testing.F) {
	for _, story := range stories {
		s := started()
		story.play(s)
		f.Add(s.journal())
	}
	f.Fuzz(func(t *testing.T, journal []byte) {
		if _, err := Check(bytes.NewReader(journal), Cluster{Nodes: []string{"n1", "n2", "n3"}}); err != nil {
			t.Error(err)
		}
	})
}

func TestLostEntryMayBeAnUncheckedHeartbeat(t *testing.T) {
	s := started()
	s.deliver(s.offer("n1", "n3", 1, empty, 1, 1))
	s.accept(s.offer("n1", "n3", 1, position{1, 1}, 1))
	s.reject(s.offer("n1", "n3", 1, position{1, 1}, 1, 1))
	f := s.check(t).Findings
	if len(f) != 1 || !strings.Contains(f[0].Text, "only by accepting a heartbeat") ||
		f[0].Circumstance != Undecided {
		t.Errorf("%+v", f)
	}
}

// loseOwnEntry lets the leader commit an entry with some followers, and restart without it.
func loseOwnEntry(s *script, followers ...string) {
	for _, id := range followers {
		s.accept(s.offer("n1", id, 1, empty, 0, 1, 1, 1))
	}
	s.offer("n1", "n2", 1, position{3, 1}, 3)
	s.restart("n1")
	s.askVote("n1", "n2", 2, position{1, 1})
}

func TestFindingNamesTheMessageBeforeTheRestart(t *testing.T) {
	s := started()
	s.restart("n2")
	s.grant(s.askVote("n3", "n2", 1, empty))
	const want = "n2 sent its vote to n1 at 0.003 s, in term 1"
	if got := s.check(t).Findings[0].Promise; got.Text != want || got.At != 3*time.Millisecond {
		t.Errorf("got %+v", got)
	}
}

func TestOwnCopyCountsOnlyWithAKnownMajority(t *testing.T) {
	s := started() // no candidate asks n3, so it may be no member
	loseOwnEntry(s, "n2")
	journal := s.journal()
	for _, cluster := range []Cluster{{Premise: SomeRaft}, {ChangesMembers: true}} {
		cluster.Nodes, cluster.HasDirectories = s.nodes, true
		if r, err := Check(bytes.NewReader(journal), cluster); err != nil || len(r.Findings) > 0 {
			t.Errorf("%+v: got %+v, %v", cluster, r.Findings, err)
		}
	}
}
