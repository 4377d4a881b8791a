package core

import (
	"math/rand/v2"
	"time"
)

// Leader election: §5.2 and §5.4.1.

// Tick starts an election if the election timer has expired. TakeBatch sends the heartbeats.
func (c *Core) Tick() {
	if c.ElectionAt == 0 {
		c.ResetElectionTimer()
	}
	if c.ElectionIsDue() {
		c.StartElection()
	}
}

// ElectionIsDue reports whether the election timer has expired. A leader ignores the timer. The
// pre-vote extension calls this before Tick, resets the timer, and calls StartElection once a
// majority would vote for the node.
func (c *Core) ElectionIsDue() bool {
	return c.Leading() == nil && c.ElectionAt > 0 && c.Now >= c.ElectionAt
}

// StartElection makes the node a candidate: it increments its term, votes for itself, resets the
// election timer, and sends RequestVote to all other members.
func (c *Core) StartElection() {
	c.HardState = HardState{Term: c.Term + 1, VotedFor: c.ID}
	c.setRole(&Candidate{votes: map[NodeID]bool{}})
	c.ResetElectionTimer()
	c.Broadcast(VoteRequest{LastIndex: c.Log.Last(), LastTerm: c.Log.LastTerm()})
	c.countVote(c.ID)
}

// handleVoteRequest grants at most one vote in a term, and only to a candidate whose log is at
// least as up to date as the node's own. Step has ensured that the terms are equal.
func (c *Core) handleVoteRequest(from NodeID, m VoteRequest) {
	mayVote := c.VotedFor == "" || c.VotedFor == from // a duplicate request gets the same vote
	granted := mayVote && c.Log.UpToDate(m.LastIndex, m.LastTerm)
	if granted {
		c.VotedFor = from
		c.ResetElectionTimer()
	}
	c.Send(from, VoteReply{granted})
}

// countVote makes a candidate the leader when it has the votes of a majority.
func (c *Core) countVote(from NodeID) {
	candidate, ok := c.Role.(*Candidate)
	if !ok {
		return
	}
	candidate.votes[from] = true
	if c.Config.Quorum(func(id NodeID) bool { return candidate.votes[id] }) {
		c.becomeLeader()
	}
}

// becomeLeader makes the node the leader and appends a no-op entry (§8). Committing the no-op also
// commits the entries that earlier leaders have left in the log (§5.4.2).
func (c *Core) becomeLeader() {
	c.setRole(&Leader{})
	c.addPeers() // before the no-op is appended, so that nextIndex points to it
	c.Append(Entry{})
}

// becomeFollower makes the node a follower in the given term, and clears its vote if that term is
// new. A later term alone does not reset a follower's election timer: otherwise a candidate that
// cannot win could keep all other nodes from campaigning.
func (c *Core) becomeFollower(term Term, leader NodeID) {
	if term > c.Term {
		c.HardState = HardState{Term: term}
	}
	if c.Leading() != nil { // a leader ignores its timer, so it may have expired long ago
		c.ResetElectionTimer()
	}
	c.setRole(&Follower{Leader: leader, HeardAt: c.Now})
}

func (c *Core) setRole(role Role) {
	c.Role = role
	if c.Extension != nil {
		c.Extension.RoleChanged()
	}
}

// ResetElectionTimer restarts the timer with a random timeout, so that split votes are rare (§5.2).
func (c *Core) ResetElectionTimer() {
	extra := time.Duration(rand.New(&c.random).Int64N(int64(c.ElectionTimeout)))
	c.ElectionAt = c.Now + c.ElectionTimeout + extra
}
