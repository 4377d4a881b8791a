package raft

import (
	"errors"
	"slices"
	"time"

	"maelraft/raft/core"
)

// Membership changes: §6. The voters C are replaced by C' in three steps:
//
//	C  →  C, with the new nodes as learners  →  C and C' together  →  C'
//
// Each step is a log entry, and takes effect as soon as it is appended. The next step follows when
// the entry is committed. The second step also waits until the learners have caught up, because
// until then they could not help to commit anything.

type membership struct {
	change *membershipChange // at the leader: the change in progress
	// outside says that a peer has reported this node as a non-member (NotMember).
	outside bool
}

// membershipChange is a change that has started, and has not reached its joint configuration.
type membershipChange struct {
	acceptedChange
	startedAt time.Duration
	polledBy  time.Duration // see isPollingVoters
	deadline  time.Duration // for the new voters to catch up
	responded bool          // the node that it names has sent a message since the start
	probeAt   time.Duration // when probeWitness may next send to that node
}

// startMembershipChange starts a change, or rejects it if another one is in progress.
func (r *replica) startMembershipChange(ch acceptedChange) {
	if r.membership.change != nil {
		r.appendResult(*r.Config, ch, ErrChanging)
		return
	}
	r.membership.change = &membershipChange{
		acceptedChange: ch, startedAt: r.Now,
		polledBy: r.Now + r.lag.window(), deadline: r.Now + r.settings.CatchUp,
	}
	for _, p := range r.Peers() {
		r.SendSoon(p) // for isReadyFor
	}
}

// continueMembershipChange takes the next step when the last one is committed. The first two cases
// depend on the log alone, so a new leader completes what its predecessor has started.
func (r *replica) continueMembershipChange() {
	if !r.hasCommittedConfig() || !r.transfer.mayAppend() {
		return
	}
	switch {
	case len(r.Config.Outgoing) > 0:
		r.leaveJointConfig()
	case !r.Config.Votes(r.ID):
		r.resignLeadership()
	case r.membership.change != nil:
		r.advanceMembershipChange(r.membership.change)
	}
}

// leaveJointConfig appends C', which follows the committed joint configuration.
func (r *replica) leaveJointConfig() {
	next := *r.Config
	next.Outgoing = nil
	r.appendStep(withAddresses(next, nil))
}

// advanceMembershipChange takes a step from the current configuration, which is committed and not
// joint, toward the requested one.
func (r *replica) advanceMembershipChange(ch *membershipChange) {
	current := r.Config
	target, refused := applyChange(current, ch.Change)
	if refused != "" {
		r.finishMembershipChange(*current, refused)
		return
	}
	newVoters := except(target.Voters, current.Voters)
	if len(newVoters) == 0 && len(target.Voters) == len(current.Voters) {
		// The quorums stay the same: one step is enough.
		r.finishMembershipChange(withAddresses(target, ch.Addresses), "")
		return
	}
	nonMembers := except(newVoters, current.Learners)
	switch {
	case len(nonMembers) > 0 && ch.awaitsWitness():
		r.waitForCatchUp(ch)
	case len(nonMembers) > 0:
		r.addAsLearners(nonMembers, target.Witnesses, ch.Addresses)
	case !r.isReadyFor(&target, newVoters):
		r.waitForCatchUp(ch)
	default:
		target.Outgoing = current.Voters
		r.finishMembershipChange(withAddresses(target, ch.Addresses), "")
	}
}

// addAsLearners appends the first step. A future witness is recorded as one already, because it
// receives a log without commands from now on.
func (r *replica) addAsLearners(ids, witnesses []NodeID, addresses map[NodeID]string) {
	next := *r.Config
	next.Learners = slices.Concat(next.Learners, ids)
	next.Witnesses = witnesses
	r.appendStep(withAddresses(next, addresses))
}

// isReadyFor reports whether the cluster would go on committing under the target configuration. A
// node counts only if it has replied since the change started, because one that has just crashed
// still looks caught up.
func (r *replica) isReadyFor(target *Configuration, newVoters []NodeID) bool {
	isHealthy := func(id NodeID) bool {
		if id == r.ID {
			return true
		}
		return r.lag.isCaughtUp(id) && !r.awaitsReplyFrom(r.Progress(id))
	}
	for _, id := range newVoters {
		if !isHealthy(id) {
			return false
		}
		if !r.hasRecovered(r.Progress(id)) {
			return false // it would wait for a leader that cannot be elected without it
		}
	}
	return target.Quorum(isHealthy) // a removal must not leave too few healthy voters
}

// hasRecovered reports whether a learner has all that it may need before it votes (recovery.go): an
// entry of the leader's term, and the current configuration.
func (r *replica) hasRecovered(p *core.Progress) bool {
	term, _ := r.Log.Term(p.Match)
	return term == r.Term && p.Match >= r.Config.Index
}

// isPollingVoters reports whether the change in progress has started so recently that replies for
// isReadyFor may still be on their way.
func (r *replica) isPollingVoters() bool {
	ch := r.membership.change
	return ch != nil && r.Now < ch.polledBy
}

// waitForCatchUp rejects the change once its deadline has passed. New learners stay learners.
func (r *replica) waitForCatchUp(ch *membershipChange) {
	if r.Now >= ch.deadline {
		r.finishMembershipChange(*r.Config, ErrBehind)
	}
}

// finishMembershipChange appends the configuration that answers the change in progress. If that one
// is joint, the proposer withholds the outcome until C' is committed too (proposals.go).
func (r *replica) finishMembershipChange(config Configuration, refused Refusal) {
	ch := r.membership.change.acceptedChange
	r.membership.change = nil
	r.appendResult(config, ch, refused)
}

// awaitsWitness reports whether the change adds a witness that has not responded yet. The
// configuration remembers a witness forever, so a mistyped name must not get there. A witness
// that comes with an address is not awaited: the transport cannot reach it until that is recorded.
func (ch *membershipChange) awaitsWitness() bool {
	return ch.Kind == AddWitness && !ch.responded && len(ch.Addresses) == 0
}

// probeWitness sends heartbeats to a future witness until it responds.
func (r *replica) probeWitness() {
	ch := r.membership.change
	if ch == nil || !ch.awaitsWitness() || ch.first() == r.ID {
		return
	}
	if r.Now >= ch.probeAt {
		ch.probeAt = r.Now + r.Heartbeat
		r.Send(ch.first(), core.AppendRequest{})
	}
}

// recordResponse records a message from the node that the change in progress names.
func (r *replica) recordResponse(from NodeID) {
	if ch := r.membership.change; ch != nil && from == ch.first() {
		ch.responded = true
	}
}

// dropRemovedPeers stops the replication to former members, once their removal is committed and
// they have had the time to receive it.
func (r *replica) dropRemovedPeers() {
	leader := r.Leading()
	if leader == nil || min(r.Commit, r.lag.requiredIndex()) < r.Config.Index {
		return
	}
	isRemoved := func(p *core.Progress) bool { return !r.Config.Member(p.ID) }
	leader.Peers = slices.DeleteFunc(leader.Peers, isRemoved)
}

// NotMember tells a node that it has been removed. It may have been away when that happened.
type NotMember struct{}

// handleNotMember records a NotMember message. The sender may be out of date, so the node believes
// it only as long as it has no leader. No leader ends the pending requests of a removed node, so a
// second message does. The first may be a delayed one, whereas a removed node keeps getting them.
func (r *replica) handleNotMember(m core.Message) {
	if _, ok := m.Body.(NotMember); !ok || r.LeaderID() != "" {
		return
	}
	if r.membership.outside {
		r.endAll(ErrNotServing)
	}
	r.membership.outside = true
}

// forgetNotMember must be called whenever the node may have found a leader, or have become one.
func (r *replica) forgetNotMember() {
	if r.LeaderID() != "" {
		r.membership.outside = false
	}
}

// notifyNonMember replies with NotMember if the sender is not in the committed configuration.
func (r *replica) notifyNonMember(m core.Message) {
	if r.Config.Member(m.From) {
		return
	}
	leader := r.LeaderID()
	if leader == "" || r.Commit < r.Config.Index {
		return // this node's configuration may be out of date, or may still be overwritten
	}
	if m.From == leader {
		return // a removed leader leads until it has transferred its leadership
	}
	switch m.Body.(type) {
	case NotMember, core.StaleReply:
		return // two nodes would reply to each other forever
	}
	r.Send(m.From, NotMember{})
}

// applyChange returns the configuration to which a change leads from one that is not joint, and the
// reason to reject the change if there is one. The addresses are still the current ones.
func applyChange(current *Configuration, ch Change) (Configuration, Refusal) {
	next := Configuration{
		Voters: current.Voters, Learners: current.Learners, Witnesses: current.Witnesses,
		Addresses: current.Addresses,
	}
	switch ch.Kind {
	case AddLearner:
		next.Learners = with(next.Learners, ch.Nodes)
	case AddVoter, Promote:
		next.Voters = with(next.Voters, ch.Nodes)
	case AddWitness:
		next.Voters = with(next.Voters, ch.Nodes)
		next.Witnesses = with(next.Witnesses, ch.Nodes)
	case Remove:
		next.Voters = except(next.Voters, ch.Nodes)
		next.Learners = except(next.Learners, ch.Nodes)
	case Replace:
		next.Voters = ch.Nodes
	}
	next.Learners = except(next.Learners, next.Voters)
	if refused := checkRoles(current, ch); refused != "" {
		return next, refused
	}
	if takesName(current, &next) {
		return next, ErrNameTaken
	}
	return next, checkTarget(withAddresses(next, nil))
}

// checkRoles rejects a change that does not fit the current roles of the nodes that it names.
func checkRoles(current *Configuration, ch Change) Refusal {
	id := ch.first()
	switch ch.Kind {
	case AddLearner:
		if current.Votes(id) {
			return ErrMember // a voter is not demoted
		}
	case AddWitness:
		if current.Member(id) && !current.Witness(id) {
			return ErrMember // a member does not give up its state
		}
		return ""
	case Promote:
		if !current.Member(id) {
			return ErrNoMember
		}
		return ""
	case SetAddresses:
		if ch.addressesNonMember(current) {
			return ErrNoMember
		}
	case Remove:
		return ""
	}
	// The change asks for nodes that store the state. The log of a former witness has no commands.
	isFormerWitness := func(id NodeID) bool { return current.Witness(id) && !current.Votes(id) }
	if slices.ContainsFunc(ch.Nodes, isFormerWitness) {
		return ErrWitness
	}
	return ""
}

// checkTarget rejects a configuration under which the cluster could not work.
func checkTarget(target Configuration) Refusal {
	err := validate(&target)
	if errors.Is(err, errTooManyNodes) {
		return ErrTooManyMembers
	}
	if err != nil {
		return ErrTooFewVoters
	}
	witnesses := len(target.Voters) - len(except(target.Voters, target.Witnesses))
	if witnesses > 1 {
		return ErrTooFewVoters // the leader could commit the only copy of a command (witness.go)
	}
	return ""
}

// electable reports whether the node may become the leader: it stores the state, and it votes in
// a configuration that may still be the last committed one.
//
// So a voter that is being removed may campaign until it knows that its removal is committed. It
// may be the only node whose log is long enough to win (thesis §4.2.2). Any number of uncommitted
// configurations may follow the one in which it votes, because a change that has nothing to do
// appends a copy. A restart resets Commit, so a removed voter may campaign again. That is safe,
// because votes are always counted in the latest configuration.
func (r *replica) electable() bool {
	if r.Config.Witness(r.ID) {
		return false
	}
	committed := r.ConfigAt(r.Commit).Index
	for _, config := range r.Configs {
		if config.Index >= committed && config.Votes(r.ID) {
			return true
		}
	}
	return false
}
