package diagnosis

import (
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/workload/linkv"
)

var noEntry, entryOne = raftEntry{}, raftEntry{1, 1}

// startedRaft returns five nodes. n1 leads in term 1, and has committed entry 1 with n2 and n3.
func startedRaft() *raftScript {
	s := newRaftScript(5)
	s.elect("n1", 1, noEntry, "n2", "n3")
	s.agree(s.offer("n1", "n2", 1, noEntry, 0, 1))
	s.agree(s.offer("n1", "n3", 1, noEntry, 0, 1))
	s.offer("n1", "n2", 1, entryOne, 1)
	return s
}

// deposeWithWrite lets n2 commit another entry 2 than the one of a client's write at n1.
func deposeWithWrite(s *raftScript) (write *raftPacket) {
	write = s.deliver(s.send("c1", "n1", raftWrite(2, 1)))
	s.offer("n1", "n2", 1, entryOne, 1, 1)
	s.elect("n2", 2, entryOne, "n3", "n4")
	s.agree(s.offer("n2", "n3", 2, noEntry, 0, 1, 2))
	s.agree(s.offer("n2", "n4", 2, noEntry, 0, 1, 2))
	s.offer("n2", "n3", 2, raftEntry{2, 2}, 2)
	return write
}

// raftBugs continue from startedRaft. Most have the name of a bug of the solution raft.py.
var raftBugs = []struct {
	name string
	want raftcheck.Circumstance // the only one whose advice may be given
	play func(*raftScript)
}{
	{"two-votes-per-term", raftcheck.SecondVote, func(s *raftScript) {
		s.agree(s.campaign("n2", "n4", 2, entryOne))
		s.agree(s.campaign("n3", "n4", 2, entryOne))
	}},
	{"two-votes-per-term, first after a restart", raftcheck.SecondVote, func(s *raftScript) {
		s.agree(s.campaign("n2", "n4", 2, entryOne))
		s.restart("n4")
		s.agree(s.campaign("n3", "n4", 2, entryOne))
		s.agree(s.campaign("n2", "n5", 2, entryOne))
		s.agree(s.campaign("n3", "n5", 2, entryOne))
	}},
	{"two-votes-per-term, after a heartbeat", raftcheck.SecondVote, func(s *raftScript) {
		s.agree(s.campaign("n4", "n2", 1, entryOne))
	}},
	{"heartbeat-clears-vote", raftcheck.VoteLostToLeader, func(s *raftScript) {
		s.refuse(s.campaign("n4", "n1", 1, entryOne))
		s.agree(s.campaign("n4", "n2", 1, entryOne))
	}},
	{"own vote is not recorded", raftcheck.OwnVoteIgnored, func(s *raftScript) {
		s.refuse(s.campaign("n4", "n2", 1, entryOne))
		s.agree(s.campaign("n4", "n1", 1, entryOne))
	}},
	{"vote-not-saved", raftcheck.VoteLost, func(s *raftScript) {
		s.restart("n2")
		s.agree(s.campaign("n4", "n2", 1, entryOne))
	}},
	{"term is not saved", raftcheck.TermLost, func(s *raftScript) {
		s.campaign("n4", "n2", 3, noEntry)
		s.restart("n4")
		s.campaign("n4", "n2", 2, noEntry)
	}},
	{"term follows a request", raftcheck.StaleTermRepeated, func(s *raftScript) {
		s.campaign("n2", "n3", 2, entryOne)
		s.agree(s.offer("n1", "n2", 1, entryOne, 1))
	}},
	{"stale-terms-count", raftcheck.StaleTermAccepted, func(s *raftScript) {
		s.campaign("n2", "n3", 2, entryOne)
		s.agree(s.offer("n1", "n2", 1, entryOne, 1)).body["term"] = 2
	}},
	{"half-is-a-majority", raftcheck.Undecided, func(s *raftScript) {
		s.elect("n2", 2, entryOne, "n3")
	}},
	{"a vote short, or a refusal counted", raftcheck.Undecided, func(s *raftScript) {
		s.refuse(s.campaign("n2", "n4", 2, entryOne))
		s.elect("n2", 2, entryOne, "n3")
	}},
	{"refusals count", raftcheck.RefusalsCounted, func(s *raftScript) {
		s.refuse(s.campaign("n2", "n3", 2, entryOne))
		s.refuse(s.campaign("n2", "n4", 2, entryOne))
		s.offer("n2", "n3", 2, entryOne, 0)
	}},
	{"old votes count", raftcheck.OldVotesCounted, func(s *raftScript) {
		one := s.answer(s.campaign("n2", "n3", 2, entryOne), true)
		other := s.answer(s.campaign("n2", "n4", 2, entryOne), true)
		s.campaign("n2", "n3", 3, entryOne)
		s.deliver(one)
		s.deliver(other)
		s.offer("n2", "n3", 3, entryOne, 0)
	}},
	{"leader-stays-leader", raftcheck.LedWithoutCampaign, func(s *raftScript) {
		s.deliver(s.campaign("n2", "n1", 2, entryOne))
		s.offer("n1", "n2", 2, entryOne, 1)
	}},
	{"no-consistency-check", raftcheck.UnknownEntryAccepted, func(s *raftScript) {
		s.agree(s.offer("n1", "n4", 1, entryOne, 1))
	}},
	{"a leader changes its entry", raftcheck.Undecided, func(s *raftScript) {
		s.offer("n1", "n4", 1, noEntry, 0, 1).body["entries"] = []raftBody{{"term": 1, "op": "x"}}
	}},
	{"conflict-keeps-the-tail", raftcheck.TailKept, func(s *raftScript) {
		s.offer("n1", "n2", 1, entryOne, 1, 1, 1)
		s.elect("n2", 2, entryOne, "n3", "n4")
		s.offer("n2", "n3", 2, entryOne, 0, 2, 1)
	}},
	{"truncate-always", raftcheck.CutByShortRequest, func(s *raftScript) {
		s.agree(s.offer("n1", "n2", 1, noEntry, 0))
		s.refuse(s.offer("n1", "n2", 1, entryOne, 1))
	}},
	{"a candidate does not step down", raftcheck.CandidateRejects, func(s *raftScript) {
		s.campaign("n2", "n5", 2, entryOne)
		s.elect("n3", 2, entryOne, "n4", "n5")
		s.refuse(s.offer("n3", "n2", 2, entryOne, 1))
	}},
	{"a former candidate truncates always", raftcheck.CutByShortRequest, func(s *raftScript) {
		s.campaign("n2", "n5", 2, entryOne)
		s.elect("n3", 2, entryOne, "n4", "n5")
		s.agree(s.offer("n3", "n2", 2, noEntry, 0))
		s.refuse(s.offer("n3", "n2", 2, entryOne, 1))
	}},
	{"a cut log, or a wrong vote", raftcheck.Undecided, func(s *raftScript) {
		s.agree(s.offer("n1", "n2", 1, noEntry, 0))
		s.agree(s.campaign("n4", "n2", 2, noEntry))
	}},
	{"log is not saved", raftcheck.LogLost, func(s *raftScript) {
		s.restart("n2")
		s.campaign("n2", "n3", 2, noEntry)
	}},
	{"logs are saved, but one differs", raftcheck.Undecided, func(s *raftScript) {
		s.restart("n3")
		s.agree(s.offer("n1", "n3", 1, entryOne, 1))
		s.restart("n2")
		s.refuse(s.offer("n1", "n2", 1, entryOne, 1))
	}},
	{"a lost log, or a wrong vote", raftcheck.Undecided, func(s *raftScript) {
		s.restart("n2")
		s.agree(s.campaign("n4", "n2", 2, noEntry))
	}},
	{"deleted-entries-return", raftcheck.RepairedLogLost, func(s *raftScript) {
		deposeWithWrite(s)
		s.agree(s.offer("n2", "n1", 2, entryOne, 2, 2))
		s.restart("n1")
		s.refuse(s.offer("n2", "n1", 2, raftEntry{2, 2}, 2))
	}},
	{"vote-for-a-short-log", raftcheck.Undecided, func(s *raftScript) {
		s.elect("n4", 2, noEntry, "n2", "n3")
		s.offer("n4", "n2", 2, noEntry, 0, 2)
	}},
	{"a short log wins after a heartbeat", raftcheck.Undecided, func(s *raftScript) {
		s.agree(s.offer("n1", "n2", 1, noEntry, 0))
		s.elect("n4", 2, noEntry, "n2", "n3")
	}},
	{"longer-log-wins", raftcheck.OlderLogElected, func(s *raftScript) {
		deposeWithWrite(s)
		s.agree(s.campaign("n1", "n3", 3, raftEntry{2, 1}))
	}},
	{"figure-8", raftcheck.OldEntryCommitted, func(s *raftScript) {
		s.offer("n1", "n2", 1, entryOne, 1, 1)
		s.elect("n1", 2, raftEntry{2, 1}, "n2", "n3")
		s.agree(s.offer("n1", "n2", 2, entryOne, 1, 1))
		s.agree(s.offer("n1", "n3", 2, entryOne, 1, 1))
		s.offer("n1", "n2", 2, raftEntry{2, 1}, 2)
	}},
	{"half of the copies commit", raftcheck.Undecided, func(s *raftScript) {
		s.agree(s.offer("n1", "n2", 1, entryOne, 1, 1))
		s.offer("n1", "n2", 1, raftEntry{2, 1}, 2)
	}},
	{"a copy short, or a snapshot's reply counted", raftcheck.Undecided, func(s *raftScript) {
		s.agree(s.offer("n1", "n2", 1, entryOne, 1, 1))
		s.deliver(s.send("n4", "n1", raftBody{"type": "install_snapshot_res", "term": 1}))
		s.offer("n1", "n2", 1, raftEntry{2, 1}, 2)
	}},
	{"match-the-log-end", raftcheck.ShortAcknowledgementsCounted, func(s *raftScript) {
		s.offer("n1", "n2", 1, entryOne, 1, 1)
		s.agree(s.offer("n1", "n2", 1, entryOne, 1))
		s.agree(s.offer("n1", "n3", 1, entryOne, 1))
		s.offer("n1", "n2", 1, raftEntry{2, 1}, 2)
	}},
	{"old-acknowledgement-counts", raftcheck.OldAcknowledgementsCounted, func(s *raftScript) {
		write := s.deliver(s.send("c1", "n1", raftWrite(2, 1)))
		late := s.answer(s.offer("n1", "n2", 1, entryOne, 1, 1), true)
		s.elect("n1", 3, raftEntry{2, 1}, "n3", "n4")
		s.deliver(late)
		s.serve(write)
		s.offer("n1", "n3", 3, raftEntry{2, 1}, 2)
	}},
	{"match-index-survives", raftcheck.OldMatchesCounted, func(s *raftScript) {
		s.offer("n1", "n2", 1, entryOne, 1, 1)
		s.elect("n1", 2, raftEntry{2, 1}, "n2", "n3")
		s.agree(s.offer("n1", "n2", 2, entryOne, 1, 1))
		s.agree(s.offer("n1", "n3", 2, entryOne, 1, 1))
		s.elect("n1", 3, raftEntry{2, 1}, "n2", "n3")
		s.offer("n1", "n3", 3, raftEntry{2, 1}, 2)
	}},
	{"a reply precedes the commit", raftcheck.AnsweredEarly, func(s *raftScript) {
		write := s.deliver(s.send("c1", "n1", raftWrite(2, 1)))
		s.offer("n1", "n2", 1, entryOne, 1, 1)
		s.serve(write)
	}},
	{"a reply follows miscounted acknowledgements", raftcheck.Undecided, func(s *raftScript) {
		write := s.deliver(s.send("c1", "n1", raftWrite(2, 1)))
		s.offer("n1", "n2", 1, entryOne, 1, 1)
		s.agree(s.offer("n1", "n2", 1, entryOne, 1))
		s.agree(s.offer("n1", "n3", 1, entryOne, 1))
		s.serve(write)
	}},
	{"commit-to-the-log-end", raftcheck.CommittedPastRequest, func(s *raftScript) {
		write := deposeWithWrite(s)
		s.agree(s.offer("n2", "n1", 2, entryOne, 2))
		s.serve(write)
	}},
	{"reply-by-index", raftcheck.AnsweredByIndex, func(s *raftScript) {
		write := deposeWithWrite(s)
		s.agree(s.offer("n2", "n1", 2, entryOne, 2, 2))
		s.serve(write)
	}},
}

func TestEachRaftBugGetsItsAdviceAndNoOther(t *testing.T) {
	t.Parallel()
	for _, bug := range raftBugs {
		s := startedRaft()
		bug.play(s)
		_, advice := s.explain(t)
		want := raftAdvice[bug.want]
		if !strings.HasSuffix(advice, want) || strings.Contains(advice, "\n") ||
			want == "" && advice != "" {
			t.Errorf("%s: want %q, got %q for %+v", bug.name, want, advice, s.result.Raft.Findings)
		}
	}
}

func TestEveryCircumstanceHasAdvice(t *testing.T) {
	t.Parallel()
	for how := raftcheck.Undecided + 1; how <= raftcheck.SnapshotMislabeled; how++ {
		if raftAdvice[how] == "" {
			t.Errorf("circumstance %d has no advice", how)
		}
	}
}

// raftImpasses are followed by a wait for n2 that has lasted from the start.
var raftImpasses = []struct {
	name, busy     string
	play           func(*raftScript)
	evidence, want string // want is "" if there must be no advice
}{
	{
		"empty starter",
		"busy",
		func(*raftScript) {},
		"each other nothing",
		"Start an election timer",
	},
	{"no Raft", "", func(s *raftScript) { s.send("n1", "n2", raftBody{"type": "hi"}) }, "1 hi", ""},
	{"votes are not answered", "busy", func(s *raftScript) {
		for term := range repeated {
			s.deliver(s.campaign("n1", "n2", term+1, noEntry))
		}
	}, "n2 sent nothing", "Reply to each request_vote"},
	{"the winner is silent", "", func(s *raftScript) {
		s.agree(s.campaign("n1", "n2", 1, noEntry))
	}, "n1 had 2 of 3 votes", "send heartbeats"},
	{"equal timeouts", "", func(s *raftScript) {
		for term := 1; term <= repeated; term++ {
			for i, node := range s.nodes {
				s.refuse(s.campaign(node, s.nodes[(i+1)%3], term, noEntry))
			}
		}
	}, "in 3 terms", "random timeout"},
	{"the vote is never cleared", "", func(s *raftScript) {
		s.campaign("n2", "n3", 1, noEntry)
		for term := 2; term < 2+repeated; term++ {
			s.refuse(s.campaign("n1", "n2", term, noEntry))
		}
	}, "had not voted in term 4", "Clear it when the term increases"},
	{"the leader ignores a later term", "", func(s *raftScript) {
		s.elect("n2", 1, noEntry, "n1")
		s.refuse(s.offer("n2", "n1", 1, noEntry, 0)).body["term"] = 2
		s.now += 2 * time.Second
		s.offer("n2", "n1", 1, noEntry, 0)
	}, "n2 learned of term 2", "become a follower"},
	{"heartbeats do not restart the timer", "busy", func(s *raftScript) {
		for term := 1; term < 2*repeated; term += 2 {
			s.elect("n1", term, noEntry, "n2")
			s.agree(s.offer("n1", "n2", term, noEntry, 0))
			s.now += handling
			s.agree(s.offer("n1", "n2", term, noEntry, 0))
			s.campaign("n2", "n1", term+1, noEntry)
		}
	}, "3 times", "on each append_entries"},
	{"one campaign only", "", func(s *raftScript) {
		s.campaign("n2", "n1", 1, noEntry)
	}, "n2 sent 1 request_vote", "election timer must run"},
	{"output that is not flushed", "", func(s *raftScript) {
		s.answer(s.campaign("n1", "n2", 1, noEntry), false).sent += 2 * time.Second
	}, "n2 sent 1 request_vote_res", ""},
	{"one campaign on a busy machine", "busy", func(s *raftScript) {
		s.campaign("n2", "n1", 1, noEntry)
	}, "n2 sent 1 request_vote", "Run the test again: busy"},
	{"the leader never goes back", "", func(s *raftScript) {
		s.elect("n1", 2, raftEntry{2, 1}, "n3")
		for range repeated + 1 {
			s.refuse(s.offer("n1", "n2", 2, raftEntry{2, 1}, 0))
		}
	}, "n2 rejected 3 requests", "lower the follower's next index"},
	{"a snapshot is lost", "", func(s *raftScript) {
		s.elect("n1", 2, raftEntry{2, 1}, "n3")
		s.send("n1", "n2", raftBody{
			"type": "install_snapshot", "term": 2, "last_included_index": 2, "last_included_term": 1,
		})
		s.now += 9 * time.Second
		for range repeated + 1 {
			s.refuse(s.offer("n1", "n2", 2, raftEntry{2, 1}, 0))
		}
	}, "n2 sent 4 append_entries_res", ""},
	{"writes are not appended", "", func(s *raftScript) {
		stallWrite(s, 0)
	}, "no entry", "must append"},
	{"entries are not committed", "", func(s *raftScript) {
		stallWrite(s, 0, 1)
	}, "never reached it", "advance its commit index"},
	{"a handler waits for the commit", "", func(s *raftScript) {
		s.elect("n1", 1, noEntry, "n2")
		s.deliver(s.send("c1", "n1", raftWrite(1, 1)))
		for range repeated { // a timer on another thread
			s.agree(s.offer("n1", "n2", 1, noEntry, 0, 1))
		}
	}, "never acted on those replies", "A handler must not wait"},
	{"writes are not answered", "", func(s *raftScript) {
		stallWrite(s, 1, 1)
	}, "never answered", "reply to the client"},
	{"nothing is amiss", "", func(s *raftScript) {
		s.elect("n1", 1, noEntry, "n2")
		s.now += 9 * time.Second
		s.agree(s.offer("n1", "n2", 1, noEntry, 0))
	}, "n2 sent 1 append_entries_res, 1 request_vote_res", ""},
}

// stallWrite lets a leader get a write and send entries, and then heartbeats with a commit index.
func stallWrite(s *raftScript, commit int, entries ...int) {
	s.elect("n1", 1, noEntry, "n2")
	s.deliver(s.send("c1", "n1", raftWrite(1, 1)))
	s.agree(s.offer("n1", "n2", 1, noEntry, 0, entries...))
	for range repeated {
		s.agree(s.offer("n1", "n2", 1, noEntry, commit))
	}
}

func TestScenarioThatIsNotReachedShowsWhatTheNodesDid(t *testing.T) {
	t.Parallel()
	for _, c := range raftImpasses {
		s := newRaftScript(3)
		c.play(s)
		s.result.Busy = c.busy
		s.result.Scenarios = []result.Scenario{{Awaited: []string{"n2"}, WaitTo: 10 * time.Second}}
		evidence, advice := s.explain(t)
		if !strings.Contains(evidence, c.evidence) || !strings.Contains(advice, c.want) ||
			c.want == "" && advice != "" {
			t.Errorf("%s: got the advice %q after:\n%s", c.name, advice, evidence)
		}
		s.result.Violations = []*protocol.Violation{{}} // the bench has discarded a line
		if _, advice := s.explain(t); advice != "" {
			t.Errorf("%s: a rejected line may explain it, but got %q", c.name, advice)
		}
	}
}

func TestStaleReadIsExplainedByTheRoleOfItsNode(t *testing.T) {
	t.Parallel()
	var earlier *raftPacket
	confirm := func(s *raftScript, leader string, term int, end raftEntry) {
		s.agree(s.offer(leader, "n3", term, end, 0))
		s.agree(s.offer(leader, "n2", term, end, 0))
	}
	for _, c := range []struct {
		name, node, want string
		before, during   func(*raftScript)
	}{
		{name: "a follower", node: "n2", want: "Only the leader"},
		{
			name: "a follower that has asked for an earlier read", node: "n2",
			before: func(s *raftScript) {
				earlier = s.deliver(s.send("c2", "n2", raftBody{"type": "read", "key": 1}))
				s.send("n2", "n1", raftBody{"type": "read_index"})
			},
			during: func(s *raftScript) { s.serve(earlier) },
		},
		{
			name: "stale-read", node: "n1", want: "confirm your term",
			before: func(s *raftScript) { s.elect("n2", 2, entryOne, "n3", "n4") },
		},
		{
			name: "read-before-commit", node: "n1", want: "a no-op will do",
			before: func(s *raftScript) { s.elect("n1", 2, entryOne, "n2", "n3") },
			during: func(s *raftScript) {
				s.offer("n1", "n2", 2, entryOne, 0, 2)
				confirm(s, "n1", 2, entryOne)
			},
		},
		{
			name: "a confirmed leader", node: "n1",
			during: func(s *raftScript) { confirm(s, "n1", 1, entryOne) },
		},
	} {
		s := startedRaft()
		if c.before != nil {
			c.before(s)
		}
		read := s.deliver(s.send("c1", c.node, raftBody{"type": "read", "key": 1}))
		if c.during != nil {
			c.during(s)
		}
		s.serve(read)
		op := &history.Op{
			Operation: &linkv.Read{}, Node: c.node, Client: "c1", MsgID: read.id,
			Phase: history.Load, Outcome: history.OK, Returned: history.Moment{Time: s.now},
		}
		anomaly := checker.Anomaly{Name: "not-linearizable", Ops: []*history.Op{op}}
		s.result.Checked.Strict.Add(anomaly)
		cause := result.Cause{Text: "not-linearizable (1)", Strict: checker.Invalid}
		_, advice := s.explain(t, cause)
		if !strings.Contains(advice, c.want) || c.want == "" && advice != "" {
			t.Errorf("%s: got %q", c.name, advice)
		}
	}
}
