package raftcheck

import (
	"strings"
	"testing"
)

// snapshot sends and delivers an InstallSnapshot, with its reply.
func (s *script) snapshot(from, to string, term int64, last position) {
	s.reply(s.deliver(s.request(from, to, body{
		"type": "install_snapshot", "term": term,
		"last_included_index": last.index, "last_included_term": last.term,
	})), "_res", nil)
}

// installed returns three nodes. n1 leads in term 1, and has committed four entries with n2. n3 has
// received a snapshot of the first three.
func installed() *script {
	s := started()
	s.accept(s.offer("n1", "n2", 1, position{1, 1}, 1, 1, 1, 1))
	s.accept(s.offer("n1", "n2", 1, position{4, 1}, 4))
	s.snapshot("n1", "n3", 1, position{3, 1})
	return s
}

func TestSnapshots(t *testing.T) {
	const lost = "acknowledged-entries-stay"
	takeLastEntry := func(s *script) { s.accept(s.offer("n1", "n3", 1, position{3, 1}, 3, 1)) }
	for _, c := range []struct {
		name, rule, says string
		how              Circumstance
		play             func(s *script)
	}{
		{"a snapshot is not stored", lost, "snapshot up to index 3", SnapshotLost, func(s *script) {
			takeLastEntry(s)
			s.restart("n3")
			s.askVote("n3", "n2", 2, empty)
		}},
		{"the entry after a snapshot is not stored", lost, "restarted", Undecided, func(s *script) {
			takeLastEntry(s)
			s.restart("n3")
			s.askVote("n3", "n2", 2, position{3, 1})
		}},
		{"a reply repeats an old term", "terms-never-fall", "restarted", Undecided, func(s *script) {
			s.askVote("n3", "n2", 2, empty)
			s.restart("n3")
			s.snapshot("n1", "n3", 1, position{3, 1})
		}},
		{"an old one cuts the log", lost, "ends at index 3", OldSnapshotInstalled, func(s *script) {
			takeLastEntry(s)
			s.snapshot("n1", "n3", 1, position{3, 1})
			s.reject(s.offer("n1", "n3", 1, position{4, 1}, 4))
		}},
		{"a candidate forgets its last term", lost, "compacted", LastTermLost, func(s *script) {
			s.askVote("n2", "n3", 2, position{4, 0})
		}},
		{"a voter too", "election-restriction", "compacted", Undecided, func(s *script) {
			s.grant(s.askVote("n3", "n2", 2, position{3, 1}))
		}},
		{"a wrong last term", "log-matching", "has term 1", SnapshotMislabeled, func(s *script) {
			s.elect("n2", 2, position{4, 1}, "n1")
			s.snapshot("n2", "n3", 2, position{4, 2})
		}},
		{name: "the reply may answer only one chunk", play: func(s *script) {
			s.restart("n3")
			s.askVote("n3", "n2", 2, empty)
		}},
		{name: "a snapshot hides the term of a held entry", play: func(s *script) {
			takeLastEntry(s)
			s.accept(s.offer("n1", "n2", 1, position{4, 1}, 4, 1))
			s.snapshot("n1", "n3", 1, position{5, 1})
			s.reject(s.offer("n1", "n3", 1, position{4, 1}, 4))
		}},
		{name: "a snapshot replaces conflicting entries", play: func(s *script) {
			s.offer("n1", "n2", 1, position{4, 1}, 4, 1, 1)
			s.elect("n2", 2, position{4, 1}, "n3")
			s.snapshot("n2", "n1", 2, position{4, 1})
			s.askVote("n1", "n3", 3, position{4, 1})
		}},
		{name: "a former leader has compacted entries of its own", play: func(s *script) {
			s.elect("n2", 2, position{4, 1}, "n3")
			s.accept(s.offer("n2", "n1", 2, position{4, 1}, 4, 2, 2))
			s.restart("n2")
			s.elect("n1", 3, position{6, 2}, "n3")
			s.reject(s.offer("n1", "n2", 3, position{4, 1}, 4))
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := installed()
			c.play(s)
			r := s.check(t)
			if got := strings.Join(broken(r), " "); got != c.rule {
				t.Fatalf("got %+v, want the rule %q", r.Findings, c.rule)
			}
			for _, f := range r.Findings {
				if f.Circumstance != c.how || !strings.Contains(f.Text, c.says) {
					t.Errorf("got %+v, want circumstance %d and the words %q", f, c.how, c.says)
				}
			}
		})
	}
}

func TestForwardedRequestSwitchesNoRuleOff(t *testing.T) {
	s := started()
	s.deliver(s.request("n2", "n1", body{"type": "read", "key": 0, "snapshot": false}))
	s.accept(s.offer("n1", "n3", 1, position{1, 1}, 1)) // n3 has never received that entry
	if r := s.check(t); r.HidesSnapshots || strings.Join(broken(r), " ") != "log-matching" {
		t.Errorf("got %+v", r)
	}
}
