package raft

import (
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// soloEmpty returns n2 on an empty storage, and what it sends at first.
func soloEmpty(t *testing.T, voters string, settings Settings) (*solo, []Message) {
	t.Helper()
	settings.ID, settings.Members = "n2", configFromText(0, voters).Voters
	s := &solo{T: t, settings: settings, now: time.Millisecond, outcomes: map[Ticket]error{}}
	s.restart()
	return s, s.wait(0)
}

// answer has a peer in a term reply to the node's poll. Its log has one entry of lastTerm, if that
// is not zero.
func (s *solo) answer(from NodeID, term, lastTerm Term, config string) []Message {
	s.Helper()
	return s.receiveIn(term, from, s.recoveryReply(lastTerm, config))
}

func (s *solo) recoveryReply(lastTerm Term, config string) RecoveryReply {
	return RecoveryReply{
		Nonce: s.node.r.recoveryNonce(), LastIndex: Index(min(lastTerm, 1)), LastTerm: lastTerm,
		Config: *configFromText(0, config),
	}
}

// answerAsLeader has n1 reply that it leads a term, and that the node has no vote.
func (s *solo) answerAsLeader(term Term, config string) []Message {
	s.Helper()
	reply := s.recoveryReply(term, config)
	reply.NonVoter = true
	return s.receiveIn(term, "n1", reply)
}

func (s *solo) wantState(when string, term Term, vote NodeID, awaited ...NodeID) {
	s.Helper()
	want, got := HardState{Term: term, VotedFor: vote}, s.node.Status()
	if got.HardState != want || s.disk.HardState != want || !slices.Equal(got.Awaited, awaited) {
		s.Errorf("%s: the node has %+v and awaits %v, its disk has %+v; want %+v and %v",
			when, got.HardState, got.Awaited, s.disk.HardState, want, awaited)
	}
}

// votes reports whether the node gives any sign of support to a candidate with a long log.
func (s *solo) votes() bool {
	s.wait(soloTimeout) // it forgets its leader
	term := s.node.Status().Term
	request := core.VoteRequest{LastIndex: 100, LastTerm: term}
	sent := s.receive("n3", PreVoteRequest{Vote: request})
	sent = append(sent, s.receiveIn(term+1, "n3", request)...)
	return slices.ContainsFunc(sent, func(m Message) bool {
		return m.Body == core.VoteReply{Granted: true} || m.Body == PreVoteReply{Granted: true}
	})
}

const (
	three = "n1 n2 n3"
	// recovering is in users' storages, so it must not change.
	recovering NodeID = "(recovering to 0)"
)

// soloWiped returns n2 after n1 and n3 have reported the term 5, and entries.
func soloWiped(t *testing.T) *solo {
	t.Helper()
	s, _ := soloEmpty(t, three, Settings{})
	s.answer("n1", 5, 4, three)
	s.answer("n3", 2, 1, three)
	s.wantState("with all replies", 6, recovering)
	return s
}

func TestOnlyAnEmptyNodeOfUnknownStartAsks(t *testing.T) {
	for _, c := range []struct {
		voters string
		start  Start
		waits  bool
	}{
		{three, UnknownStart, true},
		{three, Restart, true},
		{three, FirstStart, false},
		{"n2", UnknownStart, false},
		{"n2", Restart, true},
		{"n1", UnknownStart, true},
	} {
		s, _ := soloEmpty(t, c.voters, Settings{Start: c.start})
		s.wait(time.Minute)
		if waits := s.disk.VotedFor == recovering; waits != c.waits {
			t.Errorf("%+v: the disk has %+v", c, s.disk.HardState)
		}
	}
	s, sent := soloEmpty(t, three, Settings{Start: FirstStart})
	s.settings.Start = Restart
	s.restart()
	if len(sent) > 0 || !s.votes() {
		t.Errorf("a new node has sent %v, or does not vote after a restart in term 0", sent)
	}
}

func TestCallerMayDeclareAFirstStartLater(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.settings.Start = FirstStart
	s.restart()
	s.wantState("with FirstStart", 0, "")

	s = soloWiped(t)
	s.settings.Start = FirstStart
	s.restart()
	s.wantState("with FirstStart in a cluster that is not new", 6, recovering, "n1", "n3")
}

func TestRecoveryNeedsAllOtherVoters(t *testing.T) {
	const five = "n1 n2 n3 n4 n5"
	s, sent := soloEmpty(t, five, Settings{})
	wantSentTo[RecoveryRequest](t, "at the start", sent, "n1", "n3", "n4", "n5")
	for _, id := range []NodeID{"n1", "n3", "n4"} {
		wantSentTo[RecoveryRequest](t, "after a reply", s.answer(id, 3, 3, five))
	}
	s.wantState("with a quorum of replies", 0, recovering, "n5")
	wantSentTo[RecoveryRequest](t, "a timeout later", s.wait(soloTimeout), "n1", "n3", "n4", "n5")
	s.answer("n1", 7, 3, five)
	s.answer("n1", 4, 3, five) // an earlier reply
	s.answer("n5", 1, 0, five)
	s.wantState("with all replies", 8, recovering)
}

func TestRecoveryAsksTheNewestVoters(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.answer("n1", 2, 2, three)
	longer := s.recoveryReply(2, "n2 n4, outgoing n1 n2 n5")
	longer.LastIndex, longer.Config.Addresses = 5, map[NodeID]string{"n4": "there"}
	wantSentTo[RecoveryRequest](t, "for a longer log", s.receiveIn(2, "n3", longer), "n4", "n5")
	if got := s.config().Addresses["n4"]; got != "there" {
		t.Errorf("the address of n4 is %q", got)
	}
	older := s.recoveryReply(1, three)
	older.LastIndex = 9
	s.receiveIn(2, "n5", older)
	s.answer("n1", 2, 2, three)
	s.wantState("after replies with older logs", 0, recovering, "n4")
	wantSentTo[RecoveryRequest](t, "for a later term", s.answer("n4", 3, 3, "n2 n4 n6"), "n6")
	s.answer("n6", 3, 3, "n2 n4 n6")
	s.wantState("with all replies", 4, recovering)
}

func TestRecoveryAsksAnOutdatedNodeAgain(t *testing.T) {
	s, _ := soloEmpty(t, "n1 n2", Settings{})
	s.answer("n1", 2, 2, "n2")
	wantSentTo[RecoveryRequest](t, "a timeout later", s.wait(soloTimeout), "n1")
}

// answerAsWiped has a peer reply that is recovering too.
func (s *solo) answerAsWiped(from NodeID, term Term) {
	s.Helper()
	reply := s.recoveryReply(0, three)
	reply.Recovering = true
	s.receiveIn(term, from, reply)
}

// n1 has been away, while n2 and n3 have elected another leader and added voters.
func TestWipedNodesDoNotVouchForAnOutdatedOne(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.answer("n1", 1, 1, three)
	s.answerAsWiped("n3", 0)
	s.wantState("as a voter", 0, recovering)

	s, _ = soloEmpty(t, "n1 n3 n4", Settings{})
	s.answerAsLeader(1, "n1 n3 n4, learners n2")
	s.answerAsWiped("n3", 0)
	s.wantState("as a learner", 0, recovering, "n4")

	s, _ = soloEmpty(t, three, Settings{Start: Restart})
	s.answerAsWiped("n1", 0)
	s.answerAsWiped("n3", 0)
	s.wantState("if all initial voters are wiped", 0, recovering)
}

// The others would wait for this node before their first election.
func TestClusterIsNewIfItsOnlyEntryIsWiped(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.answer("n1", 2, 2, three)
	s.answer("n3", 2, 0, three)
	s.answer("n3", 3, 0, three)
	s.answerAsWiped("n1", 3)
	s.wantState("after one pass with empty logs", 3, recovering)
	s.answer("n3", 3, 0, three)
	s.answerAsWiped("n1", 3)
	s.wantState("with all voters empty", 3, "", "n1", "n3")
}

// answerAsEmpty has a run of a peer report an empty log.
func (s *solo) answerAsEmpty(from NodeID, term Term, run uint64) []Message {
	s.Helper()
	reply := s.recoveryReply(0, three)
	reply.Run = run
	return s.receiveIn(term, from, reply)
}

// The voters are wiped in turn, and the node receives only their replies with empty logs.
func TestVotersMustBeEmptyAtOneTime(t *testing.T) {
	for _, term := range []Term{0, 3} {
		s, _ := soloEmpty(t, three, Settings{})
		s.answerAsEmpty("n1", term, 1)
		s.answerAsEmpty("n3", term, 1)
		for run := uint64(2); run <= 4; run++ {
			s.answerAsEmpty("n1", term+1, 1)
			sent := s.answerAsEmpty("n3", term+1, run)
			wantSentTo[RecoveryRequest](t, "after another wipe", sent, "n1", "n3")
			s.wantState("after another wipe", term+1, recovering)
		}
		s.answerAsEmpty("n1", term+1, 1)
		s.answerAsEmpty("n3", term+1, 4)
		s.wantState("with the same runs again", term+1, "", "n1", "n3")
	}
}

// The node was the only voter for a while, and has restarted since its first step.
func TestOutdatedLogShowsNoNewCluster(t *testing.T) {
	for _, c := range []struct {
		outdated NodeID
		config   string
		empty    []NodeID
	}{
		{"n1", "n2", nil},
		{"n4", "n2", []NodeID{"n1", "n3"}},
		{"n1", "n2 n4", []NodeID{"n1", "n3"}},
		{"n1", "n2, outgoing n4", []NodeID{"n1", "n3"}},
	} {
		s := soloWiped(t)
		s.restart()
		s.answer(c.outdated, 6, 1, c.config)
		for range 3 {
			for _, id := range c.empty {
				s.answerAsEmpty(id, 6, 1)
			}
		}
		if s.votes() {
			t.Errorf("%+v: the node votes", c)
		}
	}
}

func TestRepeatedReplyIsNoSecondPass(t *testing.T) {
	s, _ := soloEmpty(t, "n1 n2", Settings{})
	reply := s.recoveryReply(0, "n1 n2")
	s.receiveIn(0, "n1", reply)
	s.receiveIn(0, "n1", reply)
	s.wantState("after both replies", 1, recovering, "n1")
}

func TestReplyNamesTheRun(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	run := func() uint64 {
		return firstSent[RecoveryReply](t, s.receiveIn(0, "n1", RecoveryRequest{Nonce: 7})).Run
	}
	first := run()
	s.answer("n1", 0, 0, three)
	s.answer("n3", 0, 0, three)
	later := run()
	s.disk = Saved{}
	s.settings.Seed++
	s.restart()
	if wiped := run(); later != first || wiped == first {
		t.Errorf("the run is %d, then %d, and after a wipe %d", first, later, wiped)
	}
}

// soloFounder returns n2 after both passes have shown empty voters in term 0.
func soloFounder(t *testing.T, voters string, settings Settings) *solo {
	t.Helper()
	s, _ := soloEmpty(t, voters, settings)
	s.answerAsWiped("n4", 0) // it is no voter, and need not reply again
	for range 2 {
		s.answerAsWiped("n1", 0)
		s.answerAsWiped("n3", 0)
	}
	return s
}

func TestRecoveryIgnoresRepliesToAnEarlierStart(t *testing.T) {
	for _, isWipe := range []bool{false, true} {
		s, _ := soloEmpty(t, "n1 n2", Settings{})
		old := s.recoveryReply(0, "n1 n2")
		if isWipe {
			s.disk = Saved{}
			s.settings.Seed++
		}
		s.restart()
		s.receiveIn(0, "n1", old)
		s.wantState("after an old reply", 0, recovering, "n1")
	}
}

// The sender may be a leader that the node has helped to depose.
func TestAskingNodeOnlyAsksAndAnswers(t *testing.T) {
	for _, body := range []any{
		core.AppendRequest{Entries: []Entry{{Index: 1, Term: 1}}},
		ReadRequest{Round: 1},
		core.VoteRequest{},
		PreVoteRequest{},
	} {
		s, _ := soloEmpty(t, three, Settings{})
		sent := s.receiveIn(1, "n4", body)
		wantSentTo[RecoveryRequest](t, "at the first message", sent, "n4")
		if again := s.receiveIn(1, "n4", body); len(sent) != 1 || len(again) != 0 {
			t.Errorf("for a %T, the node sends %v, and then %v", body, sent, again)
		}
		sent = s.receiveIn(3, "n1", RecoveryRequest{Nonce: 7})
		wantSentTo[RecoveryRequest](t, "when it is asked", sent[:1], "n1")
		if reply := firstSent[RecoveryReply](t, sent); reply.Nonce != 7 || !reply.Recovering {
			t.Errorf("the reply is %+v", reply)
		}
		s.wantState("after all messages", 0, recovering, "n1", "n3")
	}
}

func TestRecoveringNodeVotesOnceItHasAnEntryOfItsTerm(t *testing.T) {
	s := soloWiped(t)
	toOldLeader := s.receiveIn(5, "n1", core.AppendRequest{})
	wantSentTo[core.StaleReply](t, "to the old leader", toOldLeader, "n1")
	s.receiveIn(7, "n1", core.AppendRequest{Entries: []Entry{{Index: 1, Term: 5}}})
	s.wantState("in a later term", 7, recovering)
	wantSentTo[core.VoteRequest](t, "in a transfer", s.receive("n1", TimeoutNow{}))
	sent := s.wait(soloTimeout)
	wantSentTo[PreVoteRequest](t, "without a leader", sent)
	wantSentTo[RecoveryRequest](t, "without a leader", sent, "n1", "n3")
	wantSentTo[RecoveryRequest](t, "just after that", s.wait(time.Millisecond))
	if s.votes() {
		t.Error("the node votes with an entry of an earlier term")
	}

	s.stepIn(7, "n1", core.AppendRequest{
		PrevIndex: 1, PrevTerm: 5, Entries: []Entry{{Index: 2, Term: 6}},
	})
	s.tick(0)
	if s.node.Status().VotedFor != recovering {
		t.Error("the node has recovered before its entry is durable")
	}
	s.flush()
	s.receive("n1", ReadRequest{})
	s.wantState("with the entry", 7, "")
	if !s.votes() {
		t.Error("the node does not vote with an entry of its term")
	}
}

func TestRecoveryEndsWithAStoredSnapshot(t *testing.T) {
	s := soloWiped(t)
	s.stepIn(6, "n1", InstallSnapshot{
		Index: 9, Term: 6, Config: threeVoters, Size: 1, Data: []byte("a"),
	})
	s.tick(0)
	if s.node.Status().VotedFor != recovering {
		t.Error("the node has recovered before its snapshot is durable")
	}
	s.flush()
	s.wait(0)
	s.wantState("with the snapshot", 6, "")
}

func TestRestartDoesNotEndTheRecovery(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.restart()
	s.wantState("while it asks", 0, recovering, "n1", "n3")

	s = soloWiped(t)
	s.receiveIn(7, "n1", core.AppendRequest{Entries: []Entry{{Index: 1, Term: 5}}})
	s.restart()
	s.answer("n1", 7, 0, three)
	s.answer("n3", 7, 0, three)
	if s.votes() {
		t.Error("the node votes with a part of the log")
	}
}

func TestNewClusterIsFoundInTwoPasses(t *testing.T) {
	s := soloFounder(t, "n2 n1 n3", Settings{FirstElection: time.Second})
	s.wantState("with all replies", 1, "", "n1", "n3")
	wantSentTo[PreVoteRequest](t, "before FirstElection", s.wait(time.Second-1))
	wantSentTo[PreVoteRequest](t, "at the first voter", s.wait(1), "n1", "n3")

	s, _ = soloEmpty(t, "n1 n2", Settings{})
	s.wait(DefaultMinElectionTimeout - 1)
	s.answer("n1", 0, 0, "n1 n2")
	s.answer("n1", 0, 0, "n1 n2")
	wantSentTo[PreVoteRequest](t, "at another voter", s.wait(DefaultMinElectionTimeout-1))
	if !s.votes() {
		t.Error("a node of a new cluster does not vote")
	}
}

// A voter that is still asking would find entries, and the others could not do without it.
func TestFirstElectionAwaitsAllVoters(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		s := soloFounder(t, three, Settings{})
		if restarts {
			s.restart()
		}
		request := firstSent[PreVoteRequest](t, s.wait(soloTimeout))
		s.receive("n1", PreVoteReply{BegunAt: request.BegunAt, Granted: true})
		s.wantState("with a quorum of pre-votes", 1, "", "n3")
		s.receive("n3", PreVoteReply{BegunAt: request.BegunAt, Granted: true})
		s.wantState("with all pre-votes", 2, "n2")
	}

	s := soloFounder(t, three, Settings{})
	s.receiveIn(2, "n1", core.AppendRequest{Entries: []Entry{{Index: 1, Term: 2}}})
	s.wantState("with an entry", 2, "")

	s = soloFrom(t, Settings{}, Saved{Term: 1})
	s.wantState("after a restart with FirstStart", 1, "")
	s.settings.Start, s.disk.HardState = UnknownStart, HardState{}
	s.restart()
	s.wantState("after a restart in term 0", 0, "")
}

// The node may have led term 1, and its entries may still be in flight.
func TestEmptyVotersMustLeaveTheirTerm(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.answer("n1", 1, 0, three)
	wantSentTo[RecoveryRequest](t, "in the new term", s.answer("n3", 0, 0, three), "n1", "n3")
	s.answer("n1", 2, 0, three)
	s.answer("n1", 1, 0, three) // an earlier reply
	s.answer("n3", 1, 0, three)
	s.wantState("while n3 may take entries", 2, recovering, "n3")
	s.answer("n3", 2, 0, three)
	s.wantState("with all voters in the term", 2, "", "n1", "n3")
}

func TestClusterIsNotNewWithAnEntryOrAfterARestart(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	s.answer("n1", 1, 0, three)
	s.answer("n3", 0, 0, three)
	s.answer("n1", 2, 0, three)
	s.answer("n3", 2, 1, three)
	s.wantState("with an entry at n3", 2, recovering)

	s, _ = soloEmpty(t, three, Settings{Start: Restart})
	for range 2 {
		s.answer("n1", 0, 0, three)
		s.answer("n3", 0, 0, three)
	}
	s.wantState("if the node has run before", 1, recovering)
}

func TestNewMemberNeedsOnlyALeaderAndItsQuorum(t *testing.T) {
	const config = "n1 n3 n4 n5 n6, learners n2"
	s, sent := soloEmpty(t, "n1", Settings{})
	if sent = append(sent, s.wait(time.Minute)...); len(sent) > 0 {
		t.Errorf("before it is added, the node sends %v", sent)
	}
	wantSentTo[RecoveryRequest](t, "at a heartbeat", s.receiveIn(5, "n1", core.AppendRequest{}), "n1")
	s.answerAsLeader(5, config)
	s.answerAsLeader(3, config) // an earlier reply
	s.answer("n3", 4, 4, config)
	s.answer("n4", 6, 5, config)
	s.wantState("if the leader may have been deposed", 0, recovering, "n5", "n6")
	sent = s.wait(soloTimeout)
	wantSentTo[RecoveryRequest](t, "a timeout later", sent, "n1", "n3", "n4", "n5", "n6")
	s.answer("n5", 5, 5, config)
	s.wantState("with a quorum", 5, recovering)
	if s.votes() {
		t.Error("the node votes without the leader's log") // a voter of old may still campaign
	}
}

// With less, the node would still take itself for a voter, and could elect another former one.
func TestNonVoterNeedsTheLogThatRemovesIt(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	removal := Entry{Index: 2, Term: 5, Config: configFromText(2, "n1, learners n2")}
	reply := s.recoveryReply(5, "n1")
	reply.NonVoter, reply.Config = true, *removal.Config
	s.receiveIn(5, "n1", reply)
	s.receive("n1", core.AppendRequest{Entries: []Entry{{Index: 1, Term: 5}}})
	s.restart()
	s.wait(0)
	s.wantState("with an entry of the term", 5, "(recovering to 2)")
	s.receive("n1", core.AppendRequest{PrevIndex: 1, PrevTerm: 5, Entries: []Entry{removal}})
	s.wait(0)
	s.wantState("with the configuration", 5, "")
}

// n2 and n3 were a quorum before the removal, of which n3 has not heard.
func TestFormerVoterTakesNoPartInReads(t *testing.T) {
	s, _ := soloEmpty(t, three, Settings{})
	reply := s.recoveryReply(5, "n1")
	reply.NonVoter, reply.Config.Index = true, 9
	s.receiveIn(5, "n1", reply)
	s.receive("n1", core.AppendRequest{Entries: []Entry{{Index: 1, Term: 5}}, Commit: 1})
	wantSentTo[ReadReply](t, "for a read", s.receive("n3", ReadRequest{Round: maxPing + 1}))
	wantSentTo[ReadReply](t, "for a ping", s.receive("n3", ReadRequest{Round: maxPing}), "n3")

	read := s.read()
	round := firstSent[ReadRequest](t, s.flush()).Round
	s.receive("n3", ReadReply{Round: round, Index: 1})
	s.wantPending("its own read", read)
}

func TestNonVoterDeposesNoLeader(t *testing.T) {
	s, _ := soloEmpty(t, "n1 n3", Settings{})
	s.answer("n1", 5, 5, "n1 n3")
	s.answer("n3", 5, 5, "n1 n3")
	s.wantState("without a leader's reply", 0, recovering)

	s.disk.Term = 5 // as if a leader had replied
	s.restart()
	for range 2 {
		s.answer("n1", 5, 0, "n1 n3")
		s.answer("n3", 5, 0, "n1 n3")
	}
	s.wantState("if the initial voters are empty", 5, recovering)
}

func TestWipedLearnerSkipsTheTicketsThatItsLeaderKnows(t *testing.T) {
	var log strings.Builder
	s, _ := soloEmpty(t, "n1", Settings{Log: slog.New(slog.NewTextHandler(&log, nil))})
	reply := s.recoveryReply(5, "n1, learners n2")
	reply.NonVoter, reply.Seq = true, 7*ticketsPerRun
	s.receiveIn(5, "n1", reply)
	if ticket := s.propose(); uint64(ticket) <= reply.Seq || strings.Contains(log.String(), "WARN") {
		t.Errorf("the next ticket is %d, and the log has %s", ticket, &log)
	}
}

func TestReplyToARecoveringNode(t *testing.T) {
	ask := func(s *solo, term Term, from NodeID) RecoveryReply {
		return firstSent[RecoveryReply](t, s.receiveIn(term, from, RecoveryRequest{Nonce: 7}))
	}
	const config = "n1 n2 n3, learners n4"
	s := soloLeader(t, config, Settings{})
	s.receive("n4", ProposeRequest{Config: 1, Commands: []Command{{Seq: 9, Command: []byte("a")}}})
	got := ask(s, 0, "n4")
	if !got.NonVoter || got.Seq != 9 || got.LastIndex != 3 || got.LastTerm != 2 {
		t.Errorf("the reply to a learner is %+v", got)
	}
	wantSentTo[core.StaleReply](t, "for term 0", s.receiveIn(0, "n2", RecoveryRequest{}))
	if ask(s, 0, "n2").NonVoter {
		t.Error("a voter is told that it has no vote")
	}
	if ask(s, 3, "n4").NonVoter || s.disk.Term != 3 {
		t.Errorf("after a request of term 3, the node leads or has %+v", s.disk.HardState)
	}
	s.elect()
	if ask(s, 0, "n4").NonVoter {
		t.Error("a leader vouches for a configuration before it has committed an entry")
	}

	s = soloWiped(t)
	ask(s, 9, "n3")
	s.wantState("when a recovering node is asked", 9, recovering)
}

func TestInvalidRecoveryRepliesAreRefused(t *testing.T) {
	for _, reply := range []RecoveryReply{
		{},
		{Config: threeVoters, LastIndex: 1},
		{Config: threeVoters, LastIndex: 1, LastTerm: 1},
		{Config: threeVoters, Seq: maxNumber + 1},
	} {
		s, _ := soloEmpty(t, three, Settings{})
		if s.node.Step(s.now, s.message("n1", reply)) == nil {
			t.Errorf("%+v is accepted", reply)
		}
	}
}

// If the leader failed, such a voter would wait for a leader that cannot be elected without it.
func TestNewVoterMustHaveRecovered(t *testing.T) {
	s := newSolo(t, "n1", "n1 n2, learners n3", Settings{})
	s.elect()
	s.waitForReplies()
	s.acknowledge("n2")
	s.change(Promote, "n3")
	s.flush()
	s.acknowledge("n2")
	s.receive("n3", core.AppendReply{Success: true, Match: 1})
	s.wantConfig("without the no-op", "n1 n2, learners n3")
	s.acknowledge("n3")
	s.wantConfig("with the no-op", "n1 n2 n3, outgoing n1 n2")

	s = soloLeader(t, "n1", Settings{})
	s.change(AddVoter, "n2")
	s.flush()
	s.receive("n2", core.AppendReply{Success: true, Match: 2})
	s.wantConfig("without the configuration", "n1, learners n2")
	s.acknowledge("n2")
	s.wantConfig("with the configuration", "n1 n2, outgoing n1")
}

// wipe restarts a node of a cluster on an empty disk.
func (c *cluster) wipe(id NodeID) {
	c.config.Start = UnknownStart
	c.disks[id] = &disk{}
	c.startWithSeed(id, uint64(c.now))
}

func TestDeadVoterIsReplacedByAnEmptyNode(t *testing.T) {
	for _, kind := range []ChangeKind{AddVoter, AddWitness} {
		c := newCluster(t, 4, 3, Settings{})
		c.wipe("n4")
		c.partition("n3")
		c.want("the addition", nil, c.change("n1", 5*time.Second, kind, "n4"))
		c.want("the removal", nil, c.change("n1", 5*time.Second, Remove, "n3"))
		if term := c.nodes["n1"].Status().Term; term != 1 {
			t.Errorf("%s has led to term %d", kind, term)
		}
		c.partition("n1", "n3")
		c.want("a write that needs its vote", nil, c.propose("n2", "a", 5*time.Second))
	}
}

func TestVoterThatWasAddedRecoversToo(t *testing.T) {
	for _, kind := range []ChangeKind{AddVoter, AddWitness} {
		c := newCluster(t, 3, 2, Settings{})
		c.want("the addition", nil, c.change("n1", 5*time.Second, kind, "n3"))
		c.partition("n2")
		c.want("a write without n2", nil, c.propose("n1", "a", 5*time.Second))
		c.wipe("n3")
		c.partition("n1")
		c.want("a read without n1", ErrUnavailable, c.read("n2", 5*time.Second))
		c.partition()
		c.want("a read with n1", nil, c.read("n2", 5*time.Second))
		c.run(time.Second)
		if s := c.nodes["n3"].Status(); IsRecovering(s.VotedFor) || len(c.machine["n2"]) != 1 {
			t.Errorf("after %s, n3 is at %+v, and n2 has %v", kind, s, c.machine["n2"])
		}
	}
}
