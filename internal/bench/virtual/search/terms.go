package search

import (
	"cmp"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// Figure 2 has rules for every request and reply, by its term and by the role of its receiver. This
// script delivers one such message to the laggard, and then makes it show what it has done. The
// bench cannot forge a message, so the other two nodes hold elections until they have sent it.

type role int

const (
	follower role = iota
	candidate
	leader
)

// A cell is a kind of message and the role of its receiver. Its age is negative if the message has
// an earlier term than the receiver, and positive if it has a later one.
type cell struct {
	kind raftmsg.Kind
	role role
	age  int
}

var cells = allCells()

func allCells() (all []cell) {
	for _, kind := range []raftmsg.Kind{
		raftmsg.RequestVote, raftmsg.VoteReply, raftmsg.AppendEntries, raftmsg.AppendReply,
	} {
		for _, role := range []role{follower, candidate, leader} {
			for age := -1; age <= 1; age++ {
				if c := (cell{kind, role, age}); c != (cell{raftmsg.AppendEntries, leader, 0}) {
					all = append(all, c) // a term has only one leader
				}
			}
		}
	}
	return all
}

// play plays the cell. It delivers nothing if the nodes do not send such a message, as when
// pre-votes keep their terms together.
func (c cell) play(s *script) bool {
	s.collectOutdated()
	if c.role == leader {
		s.leadAgainstRival()
	}
	for range c.elections() {
		s.replaceLeader()
	}
	if c.role != follower {
		s.wake(s.laggard) // it campaigns, or sends heartbeats
	} else if m := s.latestTo(raftmsg.AppendEntries, 0); m != nil {
		s.deliverAll([]*virtual.Message{m}) // so that its timer is not overdue
	}
	s.deliverCell(c)
	for range 3 {
		s.wake(s.laggard)
	}
	return false
}

// elections returns the number of terms that the others must be ahead before the laggard's timer
// fires. A later term is two ahead, because a candidate reaches the next one by itself.
func (c cell) elections() int {
	switch {
	case c.age < 0:
		return 0
	case c.role == candidate:
		return 1 + 2*c.age
	}
	return c.age
}

// collectOutdated cuts the laggard off as a follower that has not voted. Messages of each kind are
// on their way to it from earlier terms, and heartbeats from its own.
func (s *script) collectOutdated() {
	slow := s.other(s.laggard)
	s.network.delays = func(m *virtual.Message) bool { return m.Src == slow && m.IsReply() }
	s.promote(s.laggard)
	s.network.delays = nil
	s.replaceLeader()
	s.replaceLeader()
	if m := s.latestTo(raftmsg.AppendEntries, 1); m != nil {
		s.deliverAll([]*virtual.Message{m})
	}
	s.heartbeat(s.leaders.latest)
	s.heartbeat(s.leaders.latest)
}

// leadAgainstRival elects the laggard in a term in which another node has campaigned unheard.
func (s *script) leadAgainstRival() {
	rival := s.other(s.laggard, s.leaders.latest)
	s.network.minority = []string{rival}
	s.wake(rival)
	s.settle()
	s.network.heal()
	s.promote(s.laggard)
	if !s.leaders.leads(s.laggard) {
		s.isUnreached = true
	}
}

// replaceLeader holds an election without the laggard, which stays cut off.
func (s *script) replaceLeader() {
	s.network.minority = []string{s.laggard}
	s.promote(s.other(s.laggard, s.leaders.latest))
}

// deliverCell delivers the message of a cell. A reply answers the laggard's latest request if that
// can give it the right term.
func (s *script) deliverCell(c cell) {
	asked, isReply := requestOf[c.kind]
	requests := s.sentSince(0, func(m *virtual.Message) bool {
		return isReply && m.Src == s.laggard && m.Raft.Kind == asked
	})
	s.deliverAll(requests[max(0, len(requests)-1):])
	switch m := s.latestTo(c.kind, c.age); {
	case m == nil || s.isOver():
		s.isUnreached = true
	case isReply || c.role == leader:
		s.deliverAll([]*virtual.Message{m})
	default:
		s.deliverBeforeTimer(m)
	}
}

var requestOf = map[raftmsg.Kind]raftmsg.Kind{
	raftmsg.VoteReply: raftmsg.RequestVote, raftmsg.AppendReply: raftmsg.AppendEntries,
}

// latestTo returns the latest message of a kind and an age that is on its way to the laggard, or
// nil.
func (s *script) latestTo(kind raftmsg.Kind, age int) *virtual.Message {
	var term int64
	for _, m := range s.cluster.Messages() {
		if m.Src == s.laggard && !m.Raft.Kind.IsPreVote() {
			term = max(term, m.Raft.Term)
		}
	}
	all := s.sentSince(0, func(m *virtual.Message) bool {
		return m.Dest == s.laggard && m.Raft.Kind == kind && !m.Delivered() &&
			cmp.Compare(m.Raft.Term, term) == age
	})
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// deliverBeforeTimer delivers a request an instant before its receiver's timer, and fires that
// timer unless the request has restarted it.
func (s *script) deliverBeforeTimer(m *virtual.Message) {
	a := virtual.Action{Do: virtual.Deliver, Message: m.Name}
	if timer := s.timer(m.Dest); timer != never {
		a.At = timer - virtual.Instant
	}
	s.act(a)
	if s.timer(m.Dest) <= s.cluster.Now()+virtual.Instant {
		s.act(virtual.Action{Do: virtual.Wake, Node: m.Dest})
	}
}
