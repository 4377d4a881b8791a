package raft

import (
	"slices"
	"time"

	"maelraft/raft/core"
)

// A leader should stay in office as long as it can do its work, and no longer. By three rules:
//
//   - Pre-vote (thesis §9.6): a node starts an election only if a majority would vote for it.
//   - Sticky votes (thesis §4.2.3): a node that hears the leader ignores candidates (step).
//   - Check-quorum (thesis §6.2): a leader steps down if no majority answers it.

type preVote struct {
	request PreVoteRequest  // the last one
	granted map[NodeID]bool // nil if none is under way
}

// PreVoteRequest asks whether the receiver would vote for the sender in the next term.
type PreVoteRequest struct {
	BegunAt time.Duration // by the sender's clock
	Vote    core.VoteRequest
}

// PreVoteReply answers a PreVoteRequest. It counts only for the pre-vote that has asked for it:
// since an earlier one, the others may have heard the leader again.
type PreVoteReply struct {
	BegunAt time.Duration // as in the request
	Granted bool
}

// beginElections lets the first node of a new cluster stand at once. The others wait for a leader.
func (r *replica) beginElections() {
	switch {
	case r.isVeryFirst():
		r.ElectionAt = max(r.Now+r.settings.FirstElection, 1)
	case r.Term == 0:
		r.ElectionAt += r.settings.FirstElection
	}
}

// isVeryFirst reports whether the node may begin the cluster's first election, and so asks nobody.
func (r *replica) isVeryFirst() bool { return r.Term == 0 && r.Config.Voters[0] == r.ID }

// Lost tells the node that the process of another one has ended. If that has led, the node need not
// wait for the time-out before it asks whether it may stand. Who still hears that leader says no.
func (n *Node) Lost(now time.Duration, id NodeID) {
	n.lockAt(now)
	defer n.unlock()
	n.r.noteSilence(id)
	if f := n.r.Following(); f != nil && n.r.LeaderID() == id {
		usual := n.r.ElectionAt
		n.r.startPreVote() // also a witness, so that others ask it (handlePreVote)
		f.HeardAt, n.r.ElectionAt = n.r.Now-n.r.ElectionTimeout, usual
	}
}

// Hears tells the node that a message of another one is coming in. If that one leads, it is not
// missed yet: a long message may take a while. But where all do, others may do better.
func (n *Node) Hears(now time.Duration, id NodeID) {
	n.lockAt(now)
	defer n.unlock()
	if n.r.LeaderID() == id && n.r.Now-n.r.heardAt(id) < 4*n.r.ElectionTimeout {
		n.r.HearLeader(id)
	}
}

// startPreVote asks all others whether they would vote for the node. If a majority does, it stands.
func (r *replica) startPreVote() {
	if r.isVeryFirst() {
		r.StartElection()
		r.ElectionAt += 10 * r.ElectionTimeout // the votes may be under way for long, and others can stand
		return
	}
	r.ResetElectionTimer()
	vote := core.VoteRequest{LastIndex: r.Log.Last(), LastTerm: r.Log.LastTerm()}
	r.preVote = preVote{PreVoteRequest{r.Now, vote}, map[NodeID]bool{}}
	r.Broadcast(r.preVote.request)
	r.countPreVote(r.ID)
}

func (r *replica) handlePreVote(m core.Message) {
	if r.LeaderID() != "" {
		r.preVote.granted = nil // it has no reason to stand any more
	}
	switch body := m.Body.(type) {
	case PreVoteRequest:
		upToDate := r.Log.UpToDate(body.Vote.LastIndex, body.Vote.LastTerm) && !r.Config.Witness(m.From)
		granted := upToDate && !r.ignoresCandidates()
		r.Send(m.From, PreVoteReply{body.BegunAt, granted})
		switch {
		case granted:
			r.giveWay(m.From)
		case upToDate || r.LeaderID() != "" || !r.mayCampaign():
		case r.preVote.granted != nil:
			r.Send(m.From, r.preVote.request) // once more: perhaps it still heard the leader before
		default:
			r.startPreVote() // the other one cannot win, and perhaps it alone has noticed
		}
	case PreVoteReply:
		current := r.preVote.granted != nil && body.BegunAt == r.preVote.request.BegunAt
		if body.Granted && current {
			r.countPreVote(m.From)
		}
	}
}

// giveWay ends the node's own attempt in favour of a node whose name comes first. Two that miss the
// leader at the same moment would split the votes otherwise.
func (r *replica) giveWay(to NodeID) {
	if r.preVote.granted != nil && to < r.ID && slices.Contains(r.Config.Voters, to) {
		r.preVote.granted = nil
		r.ResetElectionTimer()
	}
}

func (r *replica) countPreVote(from NodeID) {
	r.preVote.granted[from] = true
	if r.mayCampaign() && r.Config.Quorum(func(id NodeID) bool { return r.preVote.granted[id] }) {
		r.StartElection()
	}
}

// checkQuorum has a leader step down if no majority answers for the longest election time-out.
func (r *replica) checkQuorum() {
	answers := func(id NodeID) bool { return id == r.ID || !r.IsSilent(r.Progress(id)) }
	if r.Leading() != nil && !r.Config.Quorum(answers) {
		r.StepDown()
	}
}
