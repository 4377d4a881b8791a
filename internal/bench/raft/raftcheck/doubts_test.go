package raftcheck

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/raft/raftmsg"
)

// plainTest describes the nodes of a test without --raft, which have directories.
var plainTest = Cluster{Premise: AnyProgram, HasDirectories: true}

// warnings checks a script, and returns the warning of each broken rule.
func warnings(t *testing.T, s *script, cluster Cluster) map[string]doubt {
	t.Helper()
	cluster.Nodes = s.nodes
	r, err := Check(bytes.NewReader(s.journal()), cluster)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]doubt{}
	for _, f := range r.Findings {
		all[f.Rule] = doubt(f.Warning)
		if f.Warning != r.Warning(f.Rule) {
			t.Errorf("the findings of %s differ in their warnings: %+v", f.Rule, r.Findings)
		}
	}
	return all
}

// startedByAll is started, and shows that all nodes are voters.
func startedByAll() *script {
	s := started()
	s.askVote("n1", "n3", 1, empty)
	return s
}

func TestBugsAreProven(t *testing.T) {
	doubted := map[string]doubt{
		"entries hold no commands":                       doubtNotSafety,
		"a refusal repeats the term of a deposed leader": doubtEchoedTerm,
		"term follows a stale request":                   doubtCampaign,
	}
	for _, story := range stories {
		s := startedByAll()
		story.play(s)
		for rule, got := range warnings(t, s, plainTest) {
			if got != doubted[story.name] {
				t.Errorf("%s: %s has the warning %q", story.name, rule, got)
			}
		}
	}
}

var one, two = position{1, 1}, position{2, 1}

// campaign has a node ask both others for a vote, with further fields.
func (s *script) campaign(node string, term int64, extras func(to string) body) {
	for _, to := range s.nodes {
		if to == node {
			continue
		}
		b := extras(to)
		b["type"], b["term"], b["last_log_index"], b["last_log_term"] = "request_vote", term, 1, 1
		s.deliver(s.request(node, to, b))
	}
}

// commitEverywhere has n2 commit an entry of an earlier term that all nodes have.
func commitEverywhere(s *script) {
	s.deliver(s.offer("n1", "n2", 1, one, 0, 1))
	s.elect("n2", 2, two, "n3")
	s.accept(s.offer("n2", "n3", 2, empty, 0, 1, 1))
	s.accept(s.offer("n2", "n1", 2, two, 0))
}

// answerAt has a node answer a write as soon as the entry has been sent to a follower.
func answerAt(s *script, node, follower string) {
	request := s.deliver(s.request("c1", node, write(two)))
	s.deliver(s.offer("n1", follower, 1, one, 1, 1))
	s.reply(request, "_ok", nil)
}

func TestVariantsOfRaftGetWarnings(t *testing.T) {
	for name, c := range map[string]struct {
		rule *rule
		want doubt
		play func(*script)
	}{
		"an old entry on all nodes": {commitInCurrentTerm, doubtEverywhere, func(s *script) {
			commitEverywhere(s)
			s.offer("n2", "n3", 2, two, 2)
		}},
		"its client is answered": {stateMachineSafety, doubtEverywhere, func(s *script) {
			request := s.deliver(s.request("c1", "n2", write(two)))
			commitEverywhere(s)
			s.reply(request, "_ok", nil)
		}},
		"its leader is elected again": {commitByMajority, doubtEverywhere, func(s *script) {
			commitEverywhere(s)
			s.offer("n2", "n3", 2, two, 2)
			s.grant(s.askVote("n2", "n3", 3, two))
			s.offer("n2", "n3", 3, two, 2)
		}},
		"a follower commits": {stateMachineSafety, doubtOwnCopy, func(s *script) {
			answerAt(s, "n2", "n2")
		}},
		"it then leads": {commitByMajority, doubtOwnCopy, func(s *script) {
			answerAt(s, "n2", "n2")
			s.grant(s.askVote("n2", "n3", 2, two))
			s.offer("n2", "n3", 2, two, 2)
		}},
		"it commits more as the leader": {commitByMajority, certain, func(s *script) {
			answerAt(s, "n2", "n2")
			s.elect("n2", 2, two, "n3")
			s.offer("n2", "n3", 2, two, 3, 2)
		}},
		"a follower without the entry": {stateMachineSafety, certain, func(s *script) {
			answerAt(s, "n3", "n2")
		}},
		"a busy follower": {acknowledgedEntriesStay, doubtRefusal, func(s *script) {
			s.reject(s.offer("n1", "n2", 1, one, 1))
		}},
		"a refusal after a restart": {acknowledgedEntriesStay, certain, func(s *script) {
			s.restart("n2")
			s.reject(s.offer("n1", "n2", 1, one, 1))
		}},
		"a refusal after a snapshot": {acknowledgedEntriesStay, certain, func(s *script) {
			s.accept(s.offer("n1", "n2", 1, one, 1, 1))
			s.deliver(s.request("n1", "n2",
				body{"type": "install_snapshot", "term": 1, "last_included_index": 1}))
			s.reject(s.offer("n1", "n2", 1, two, 1))
		}},
		"an annotated command": {logMatching, doubtDetails, func(s *script) {
			op := write(one)
			op["applied"] = true
			s.offer("n1", "n3", 1, empty, 0, 1).body["entries"] = []body{{"term": 1, "op": op}}
		}},
		"a campaign is repeated": {leaderCompleteness, doubtCampaign, func(s *script) {
			s.askVote("n2", "n3", 2, one)
			s.accept(s.offer("n1", "n2", 1, one, 1, 1))
			s.offer("n1", "n2", 1, two, 2)
			s.elect("n2", 2, two, "n3")
		}},
		"a vote for two after it": {oneVotePerTerm, certain, func(s *script) {
			s.askVote("n2", "n3", 2, one)
			s.accept(s.offer("n1", "n2", 1, one, 1))
			s.grant(s.askVote("n3", "n2", 2, one))
		}},
		"a leader's term falls": {termsNeverFall, certain, func(s *script) {
			s.elect("n2", 2, one, "n3")
			s.accept(s.offer("n1", "n2", 1, one, 1))
		}},
		"a refused vote repeats the term": {termsNeverFall, doubtEchoedTerm, func(s *script) {
			s.grant(s.askVote("n1", "n2", 3, one))
			s.reply(s.askVote("n3", "n2", 2, one), "_res", body{"vote_granted": false})
		}},
		"a refusal has another term": {termsNeverFall, certain, func(s *script) {
			s.grant(s.askVote("n1", "n2", 3, one))
			refusal := body{"vote_granted": false, "term": 1}
			s.reply(s.askVote("n3", "n2", 2, one), "_res", refusal)
		}},
		"a vote follows many warnings": {termsNeverFall, certain, func(s *script) {
			s.grant(s.askVote("n1", "n2", 9, one))
			for term := range int64(5) {
				s.reply(s.askVote("n3", "n2", 2+term, one), "_res", body{"vote_granted": false})
			}
			s.grant(s.askVote("n3", "n2", 6, one))
		}},
		"a node leaves": {commitByMajority, doubtMembers, func(s *script) {
			s.send("n2", "n1", body{"type": "leave"})
			s.offer("n1", "n2", 1, one, 2, 1)
		}},
		"no majority excuses two votes": {oneVotePerTerm, certain, func(s *script) {
			s.send("n2", "n1", body{"type": "leave"})
			s.grant(s.askVote("n3", "n2", 1, empty))
		}},
	} {
		s := startedByAll()
		c.play(s)
		if got, ok := warnings(t, s, plainTest)[c.rule.name]; !ok || got != c.want {
			t.Errorf("%s: broken: %v, with the warning %q", name, ok, got)
		}
		if got := warnings(t, s, Cluster{Premise: PaperRaft})[c.rule.name]; got != certain {
			t.Errorf("%s: the paper's Raft has the warning %q", name, got)
		}
	}
}

func TestFollowerOfFiveNodesCannotCommit(t *testing.T) {
	s := newScript(5)
	s.elect("n1", 1, empty, "n2", "n3", "n4", "n5")
	s.accept(s.offer("n1", "n2", 1, empty, 0, 1))
	answerAt(s, "n2", "n2")
	if got, ok := warnings(t, s, plainTest)[stateMachineSafety.name]; !ok || got != certain {
		t.Errorf("broken: %v, with the warning %q", ok, got)
	}
}

func TestFirstLeaderMayBeAppointed(t *testing.T) {
	for want, begin := range map[doubt]func(*script){
		doubtAppointed: func(*script) {},
		certain:        func(s *script) { s.askVote("n1", "n2", 1, empty) },
	} {
		s := newScript(3)
		begin(s)
		s.offer("n1", "n2", 1, empty, 0)
		s.elect("n2", 2, empty, "n1", "n3")
		if got, ok := warnings(t, s, plainTest)[electedByMajority.name]; !ok || got != want {
			t.Errorf("broken: %v, with the warning %q", ok, got)
		}
	}
}

func TestRestartWithoutADirectoryExcusesWhatItMayCause(t *testing.T) {
	doubleVote := func(s *script) { s.grant(s.askVote("n3", "n2", 1, empty)) }
	usurp := func(s *script) { s.offer("n3", "n2", 1, empty, 0) }
	for i, c := range []struct {
		restarted string
		rule      *rule
		play      func(*script)
		want      doubt
	}{
		{"n2", oneVotePerTerm, doubleVote, doubtNoStorage},
		{"n1", oneVotePerTerm, doubleVote, certain},
		{"n2", oneLeaderPerTerm, usurp, doubtNoStorage},
		{"", oneLeaderPerTerm, usurp, certain},
		{"n2", electedByMajority, usurp, certain},
	} {
		s := newScript(3)
		for _, node := range s.nodes {
			s.restart(node)
		}
		s.elect("n1", 1, empty, "n2")
		s.askVote("n1", "n3", 1, empty)
		s.restart(c.restarted)
		c.play(s)
		got, ok := warnings(t, s, Cluster{Premise: AnyProgram})[c.rule.name]
		if !ok || got != c.want {
			t.Errorf("%d: broken: %v, with the warning %q", i, ok, got)
		}
	}
}

func TestJournalWithGapsMayHideARestart(t *testing.T) {
	s := startedByAll()
	s.grant(s.askVote("n3", "n2", 1, empty))
	s.text.WriteString("damaged\n")
	if got := warnings(t, s, Cluster{Premise: AnyProgram}); got[oneVotePerTerm.name] == certain {
		t.Error(got)
	}
}

func TestFieldOfRequestVoteMayMarkASort(t *testing.T) {
	for name, c := range map[string]struct {
		extras  func(from, to string, term int64) body
		names   string
		isDoubt bool
	}{
		"a version": {func(_, _ string, _ int64) body { return body{"version": 3} }, "", false},
		"an id": {func(_, to string, term int64) body {
			return body{"trace": fmt.Sprint(to, "/", term)}
		}, "", false},
		"the sender": {func(from, _ string, _ int64) body { return body{"who": from} }, "", false},
		"in base64": {func(from, _ string, _ int64) body {
			return body{"addr": []byte(from)}
		}, "", false},
		"by its number": {func(from, _ string, _ int64) body {
			return body{"from": from[1]}
		}, "", false},
		"a pre-vote": {func(_, _ string, term int64) body {
			return body{"trial": term == 2}
		}, "", true},
		"a group": {func(_, _ string, term int64) body {
			return body{"header": body{"shard": term}}
		}, "", true},
		"in text": {func(_, _ string, term int64) body {
			return body{"header": fmt.Sprintf(`{"trace":1,"term":%d}`, term)}
		}, "", false},
		"named": {func(_, _ string, term int64) body {
			return body{"clock": term}
		}, "clock=other", false},
	} {
		s := newScript(3)
		s.campaign("n1", 2, func(to string) body { return c.extras("n1", to, 2) })
		s.campaign("n2", 3, func(to string) body { return c.extras("n2", to, 3) })
		for _, to := range []string{"n1", "n2"} {
			s.send("n3", to, body{"type": "request_vote_res", "term": 3, "vote_granted": true})
		}
		cluster := plainTest
		cluster.Names = raftmsg.ValidNames(c.names)
		got, ok := warnings(t, s, cluster)[oneVotePerTerm.name]
		if !ok || strings.Contains(string(got), "may mark a pre-vote") != c.isDoubt {
			t.Errorf("%s: broken: %v, with the warning %q", name, ok, got)
		}
	}
}

func TestSecondTypeOfRequestVoteMayBeAPreVote(t *testing.T) {
	s := startedByAll()
	poll := body{"type": "poll", "term": 2, "last_log_index": 0, "last_log_term": 0}
	s.reply(s.deliver(s.request("n3", "n2", poll)), "_res", body{"vote_granted": true})
	if got := warnings(t, s, plainTest); got[electionRestriction.name] == certain {
		t.Error(got)
	}
}

// A new leader of Paxos proposes the old entries again, under its own term.
func TestElectionWithoutLogsMayNotBeRaft(t *testing.T) {
	s := newScript(3)
	elect := func(node string, term int64) {
		for _, to := range slices.DeleteFunc(slices.Clone(s.nodes), func(n string) bool {
			return n == node
		}) {
			s.grant(s.deliver(s.request(node, to, body{"type": "request_vote", "term": term})))
		}
	}
	elect("n1", 1)
	s.accept(s.offer("n1", "n2", 1, empty, 0, 1))
	s.offer("n1", "n2", 1, one, 2, 1)
	elect("n2", 2)
	s.offer("n2", "n3", 2, empty, 0, 2)
	s.offer("n3", "n1", 2, empty, 0)
	got := warnings(t, s, plainTest)
	for r, want := range map[*rule]doubt{
		commitByMajority: certain, committedEntriesStay: doubtNoLastLog, oneLeaderPerTerm: certain,
	} {
		if d, ok := got[r.name]; !ok || d != want {
			t.Errorf("%s: broken: %v, with the warning %q", r.name, ok, d)
		}
	}
}

func TestDeposedLeaderMayRepeatALaterCommit(t *testing.T) {
	last := position{2, 2}
	for name, commitInTermTwo := range map[string]func(*script){
		"another leader": func(s *script) {
			s.elect("n2", 2, one, "n1", "n3")
			s.accept(s.offer("n2", "n1", 2, one, 0, 2))
			s.accept(s.offer("n2", "n1", 2, last, 2))
		},
		"it leads again": func(s *script) {
			s.elect("n1", 2, one, "n2", "n3")
			s.accept(s.offer("n1", "n2", 2, one, 1, 2))
		},
	} {
		for commit, isBroken := range map[int64]bool{2: false, 3: true} {
			s := startedByAll()
			commitInTermTwo(s)
			s.offer("n1", "n3", 1, empty, commit, 1, 2, 2)
			if got := warnings(t, s, plainTest); (len(got) > 0) != isBroken {
				t.Errorf("%s, leaderCommit %d: %v", name, commit, got)
			}
			if len(warnings(t, s, Cluster{Premise: PaperRaft})) == 0 {
				t.Errorf("%s: the paper's Raft may do that too", name)
			}
		}
	}
}
