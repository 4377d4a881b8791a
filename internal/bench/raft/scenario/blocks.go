package scenario

import (
	"fmt"
	"slices"
	"time"
)

// Settle heals the cluster, and waits for a leader that has sent its whole log to every node. With
// clients, the leader must also serve them.
func (s *Script) Settle() {
	s.Heal()
	s.require("a leader that serves clients", electionTimeouts, func() bool {
		leader, term := s.AwaitLeader()
		if s.cfg.Client != nil && !s.serves(leader) {
			return s.backOff()
		}
		// A follower that never catches up does not prevent scenarios among the others.
		s.wait(func() time.Duration { return 2 * s.Timeout() }, func() bool {
			return s.HighestTerm() > term || s.isReplicated(leader, term)
		})
		return s.HighestTerm() == term
	})
	s.restoreTimeouts()
}

// serves reports whether a leader serves a write and then a read, which shows whether a write of
// the attempt was lost. The write comes first, because a leader without a no-op may be unable to
// read until it has committed an entry (§8). It also replaces whatever other leaders have left in
// the logs. It has another key than the read, so that it hides no loss.
func (s *Script) serves(leader string) bool {
	return s.write(leader, spareKey).Served() && s.Read(leader).Served()
}

// calmReplies is how many prompt replies make a node forget a late one.
const calmReplies = 60

// restoreTimeouts waits until nodes that adapt their timeouts to the round trips, as Maelraft's do,
// have forgotten the messages that came late. They would otherwise be slow in the next scenario.
func (s *Script) restoreTimeouts() {
	if !s.wasLate {
		return
	}
	s.wasLate = false
	replies := 0
	s.Watch(electionTimeouts, After(s.Mark()), AppendReply, func(m *Message) bool {
		replies++
		return replies == calmReplies
	})
}

// isReplicated reports whether all followers have acknowledged the leader's whole log.
func (s *Script) isReplicated(leader string, term int64) bool {
	return !slices.ContainsFunc(s.cfg.Nodes, func(id string) bool {
		n := s.of(id)
		return id != leader && (n.ackedTerm != term || n.acked < s.End(leader))
	})
}

// AwaitLeader waits until a node acts as the leader of the highest term, and returns both.
func (s *Script) AwaitLeader() (leader string, term int64) {
	m := s.awaitElection("a leader", After(s.Mark()), AppendEntries, s.inHighestTerm)
	return m.From, m.Term
}

// inHighestTerm matches a message unless some node has revealed a later term.
func (s *Script) inHighestTerm(m *Message) bool { return m.Term >= s.HighestTerm() }

// Rules are several rules that are lifted together.
type Rules []*Rule

// Lift ends the rules.
func (rules Rules) Lift() {
	for _, r := range rules {
		r.Lift()
	}
}

// OnlyCampaign lets one node campaign among the voters, whatever the older rules say, and no other
// node. It also silences all other leaders, so that the node times out and the voters are free.
func (s *Script) OnlyCampaign(id string, voters ...string) Rules {
	// Without pre-vote, a node that times out votes for itself. So the voters keep their leader until
	// the candidate has timed out, if it follows the same one.
	leader, term := s.Leader()
	follows := id != leader && s.Term(id) == term && s.of(id).led
	campaigned, informed := false, false // only the matches use these, one at a time
	// Once the voters time out too, their terms rise as fast as the candidate's. It gets ahead if it
	// learns of a new term as soon as the first rival starts it, once for each of its own campaigns.
	// The rule is the newest but one, so it sees each of those.
	startsNewTerm := func(m *Message) bool {
		if m.From == id && Campaign(m) {
			campaigned, informed = true, false
		}
		if informed || !s.announcesNewTerm(id, m) {
			return false
		}
		informed = true
		return true
	}
	// A deposed leader may ignore that news, like any candidate (§6). A rejection then tells it.
	deposes := func(m *Message) bool { return informed && s.showsLaterTerm(id, m) }
	return Rules{
		s.Pass(Between(id, voters...), Sometimes(deposes)),
		s.Drop(Campaign),
		s.Pass(Voting, Between(id, voters...), Any(From(id), Not(Campaign))),
		s.Drop(Leading, Not(From(id)), Any(To(id), Sometimes(func(*Message) bool {
			return campaigned || !follows
		}))),
		s.Pass(Campaign, Between(id, voters...), Sometimes(startsNewTerm)),
		s.Drop(From(id), VoteReply),
	}
}

// announcesNewTerm reports whether a message is a RequestVote that tells a node the highest term.
func (s *Script) announcesNewTerm(id string, m *Message) bool {
	return m.To == id && RequestVote(m) && s.inHighestTerm(m) && m.Term > s.Term(id)
}

// showsLaterTerm reports whether a message is a deposed leader's request, or a rejection of one.
func (s *Script) showsLaterTerm(leader string, m *Message) bool {
	if m.From == leader {
		return Leading(m) && m.Term < s.Term(m.To)
	}
	return Rejection(m) && m.Term > s.Term(leader)
}

// Elect makes a node the leader of a new term, with votes from the given voters only, or from all
// nodes if none are given. The node's log must be up to date for a majority. The older rules decide
// what becomes of the new leader's AppendEntries, and apply to everything again afterward. Elect
// returns the first AppendEntries of the new term. The node must not be the current leader.
func (s *Script) Elect(id string, voters ...string) (first *Message) {
	if len(voters) == 0 {
		voters = s.Others(id)
	}
	_, term := s.Leader()
	defer s.OnlyCampaign(id, voters...).Lift()
	return s.awaitElection(id+" to win an election", From(id), AppendEntries, AfterTerm(term))
}

// Append gets a new entry into the logs of the leader and of exactly the given followers, whose logs
// must match the leader's so far. It returns the entry's index and the client's write, which may
// still be open. The rules that it adds stay: the leader reaches those followers and no others.
func (s *Script) Append(leader string, followers ...string) (index int64, write *Call) {
	s.Drop(From(leader), Leading)
	s.Pass(Between(leader, followers...), Any(Leading, AppendReply))
	since, term, end := s.Mark(), s.Term(leader), s.End(leader)
	write = s.Write(leader)
	index = s.Await(leader+" to send a new entry",
		After(since), From(leader), AppendEntries, InTerm(term), Covers(end+1)).End()
	s.AwaitEach(fmt.Sprintf("an acknowledgement of entry %d", index), followers,
		After(since), AppendReply, InTerm(term), Covers(index))
	return index, write
}

// Commit writes at a node until a write succeeds, and returns that write.
func (s *Script) Commit(id string) (write *Call) {
	s.Until("a write at "+id+" to succeed", func() bool {
		write = s.Write(id)
		return write.Served() || s.backOff()
	})
	return write
}

// watchAnnouncement waits for a leader's next request, which shows what it has just committed.
func (s *Script) watchAnnouncement(leader string) {
	s.Watch(0.5, After(s.Mark()), From(leader), AppendEntries)
}

// commitAtLeader writes at the current leader until a write succeeds, and returns that leader and
// its term. what completes the sentence "The bench waited for".
func (s *Script) commitAtLeader(what string) (leader string, term int64) {
	s.require(what, electionTimeouts, func() bool {
		leader, term = s.AwaitLeader()
		return s.Write(leader).Served() || s.backOff()
	})
	return leader, term
}

// backOff delays the retry of a condition that has failed at once, and makes sure that there is
// one. It returns false.
func (s *Script) backOff() bool {
	s.Watch(0.1, Any())
	s.notify()
	return false
}
