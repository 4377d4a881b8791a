package raft

import (
	"fmt"
	"time"

	"maelraft/raft/core"
)

// Each line about the node's role says what has caused the change, so that a reader can connect an
// election to a fault. No rule of Raft reads this state. docs/cluster/monitoring.md lists the
// causes.
//
// The node decides on a change in three places, which state their cause: campaign, stepDown and
// advanceRecovery. The core makes all other changes for a message, so their cause is that message.

type causes struct {
	*base

	decided string // the cause of the change that the node is about to make, if it has decided one

	// The message that the core is handling, or has handled last.
	sender     NodeID
	isWanted   bool // the sender campaigns at its leader's request
	lostQuorum bool // that leader had lost its majority

	// silentSince is the time of the leader's last heartbeat, or else the start of the role. The
	// core's HeardAt would not do, because Lost and setTimeouts move it.
	silentSince time.Duration
	leaderLost  bool // Lost has reported the leader since then
	isFirstRole bool // the role has not changed since the node started

	// repliedAt has, at the leader, the last reply of each peer whose HeardAt has been moved.
	repliedAt map[NodeID]time.Duration
}

const causeStart = "start of the node"

// recordSender records the sender of a message that the node is about to handle.
func (c *causes) recordSender(m *Message) {
	c.sender = m.From
	c.isWanted = m.Wanted
	c.lostQuorum = m.LostQuorum
}

// recordHeartbeat records a message that the core is about to handle, if it is from the leader.
func (c *causes) recordHeartbeat(m core.Message) {
	switch m.Body.(type) {
	case core.AppendRequest, InstallSnapshot:
		if m.Term == c.Term {
			c.silentSince = c.Now
			c.leaderLost = false
		}
	}
}

// recordLostLeader records that the leader is reported to have exited.
func (c *causes) recordLostLeader() { c.leaderLost = true }

// recordLastReply records when a peer has last replied, before its HeardAt is moved back.
func (c *causes) recordLastReply(p *core.Progress) { c.repliedAt[p.ID] = c.lastReply(p) }

func (c *causes) lastReply(p *core.Progress) time.Duration {
	return max(p.HeardAt, c.repliedAt[p.ID])
}

// recordDecision records the cause of the change of role that follows.
func (c *causes) recordDecision(cause string) { c.decided = cause }

// electionCause returns why the node is about to campaign. A pre-vote lies between the cause and
// the election, and may have been repeated, so this describes what the node lacks at present.
func (c *causes) electionCause(by initiator, isLeaderSlow bool) string {
	_, leader := c.role()
	silence := c.millisecondsSince(c.silentSince)
	switch {
	case by == byLeader:
		return fmt.Sprintf("leadership transfer from %s", leader)
	case by == byFormerLeader:
		return fmt.Sprintf("the leader %s has stepped down for lack of a majority", leader)
	case c.isFirstRole:
		return fmt.Sprintf("no leader known for %d ms since the start", silence)
	case leader == "":
		return fmt.Sprintf("no leader known for %d ms in term %d", silence, c.Term)
	case c.leaderLost:
		return fmt.Sprintf("the leader %s seems to have exited", leader)
	case isLeaderSlow:
		return fmt.Sprintf("the leader %s is slow", leader)
	}
	return fmt.Sprintf("no heartbeat from the leader %s for %d ms", leader, silence)
}

// lostQuorumCause returns the cause for a leader to which no majority replies.
func (c *causes) lostQuorumCause() string {
	repliedAt := core.Reached(c.Config, func(id NodeID) time.Duration {
		if id == c.ID {
			return c.Now
		}
		return c.lastReply(c.Progress(id))
	})
	return fmt.Sprintf("no reply from a majority for %d ms", c.millisecondsSince(repliedAt))
}

// take returns why the node has its new role, and starts the records of that role.
func (c *causes) take() string {
	cause := c.roleCause()
	c.decided = ""
	c.silentSince = c.Now
	c.leaderLost = false
	c.isFirstRole = cause == causeStart
	c.repliedAt = map[NodeID]time.Duration{}
	return cause
}

func (c *causes) roleCause() string {
	role, leader := c.role()
	switch {
	case c.decided != "":
		return c.decided
	case role == Leader:
		return "votes from a majority"
	case leader != "":
		return fmt.Sprintf("heartbeat from the leader %s", leader)
	case c.lostQuorum:
		return fmt.Sprintf("higher term from %s, the successor of a leader without a majority", c.sender)
	case c.isWanted:
		return fmt.Sprintf("higher term from %s, the target of a leadership transfer", c.sender)
	}
	return fmt.Sprintf("higher term from %s", c.sender)
}

func (c *causes) millisecondsSince(t time.Duration) int64 { return (c.Now - t).Milliseconds() }
