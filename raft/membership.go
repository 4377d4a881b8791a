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
	*base
	lag *lag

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

// reset drops the change in progress in a new role.
func (ms *membership) reset() {
	ms.change = nil
	ms.forgetNotMember() // a sole voter is elected without a message
}

// startChange starts a change, or rejects it if another one is in progress.
func (ms *membership) startChange(ch acceptedChange) {
	if ms.change != nil {
		ms.appendResult(*ms.Config, ch, ErrChanging)
		return
	}
	ms.change = &membershipChange{
		acceptedChange: ch, startedAt: ms.Now,
		polledBy: ms.Now + ms.lag.window(), deadline: ms.Now + ms.settings.CatchUp,
	}
	for _, p := range ms.Peers() {
		ms.SendSoon(p) // for isReadyFor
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
		r.membership.leaveJointConfig()
	case !r.Config.Votes(r.ID):
		r.resignLeadership()
	case r.membership.change != nil:
		r.membership.advanceChange(r.membership.change)
	}
}

// leaveJointConfig appends C', which follows the committed joint configuration.
func (ms *membership) leaveJointConfig() {
	next := *ms.Config
	next.Outgoing = nil
	ms.appendStep(withAddresses(next, nil))
}

// advanceChange takes a step from the current configuration, which is committed and not joint,
// toward the requested one.
func (ms *membership) advanceChange(ch *membershipChange) {
	current := ms.Config
	target, refused := applyChange(current, ch.Change)
	if refused != "" {
		ms.finishChange(*current, refused)
		return
	}
	newVoters := except(target.Voters, current.Voters)
	if len(newVoters) == 0 && len(target.Voters) == len(current.Voters) {
		// The quorums stay the same: one step is enough.
		ms.finishChange(withAddresses(target, ch.Addresses), "")
		return
	}
	nonMembers := except(newVoters, current.Learners)
	switch {
	case len(nonMembers) > 0 && ch.awaitsWitness():
		ms.waitForCatchUp(ch)
	case len(nonMembers) > 0:
		ms.addAsLearners(nonMembers, target.Witnesses, ch.Addresses)
	case !ms.isReadyFor(&target, newVoters):
		ms.waitForCatchUp(ch)
	default:
		target.Outgoing = current.Voters
		ms.finishChange(withAddresses(target, ch.Addresses), "")
	}
}

// addAsLearners appends the first step. A future witness is recorded as one already, because it
// receives a log without commands from now on.
func (ms *membership) addAsLearners(ids, witnesses []NodeID, addresses map[NodeID]string) {
	next := *ms.Config
	next.Learners = slices.Concat(next.Learners, ids)
	next.Witnesses = witnesses
	ms.appendStep(withAddresses(next, addresses))
}

// isReadyFor reports whether the cluster would go on committing under the target configuration. A
// node counts only if it has replied since the change started, because one that has just crashed
// still looks caught up.
func (ms *membership) isReadyFor(target *Configuration, newVoters []NodeID) bool {
	isHealthy := func(id NodeID) bool {
		if id == ms.ID {
			return true
		}
		return ms.lag.isCaughtUp(id) && !ms.awaitsReplyFrom(ms.Progress(id))
	}
	for _, id := range newVoters {
		if !isHealthy(id) {
			return false
		}
		if !ms.hasRecovered(ms.Progress(id)) {
			return false // it would wait for a leader that cannot be elected without it
		}
	}
	return target.Quorum(isHealthy) // a removal must not leave too few healthy voters
}

// awaitsReplyFrom reports whether the change in progress has yet to learn that a peer is alive.
func (ms *membership) awaitsReplyFrom(p *core.Progress) bool {
	return ms.change != nil && p.HeardAt < ms.change.startedAt
}

// hasRecovered reports whether a learner has all that it may need before it votes (recovery.go): an
// entry of the leader's term, and the current configuration.
func (ms *membership) hasRecovered(p *core.Progress) bool {
	term, _ := ms.Log.Term(p.Match)
	return term == ms.Term && p.Match >= ms.Config.Index
}

// isPollingVoters reports whether the change in progress has started so recently that replies for
// isReadyFor may still be on their way.
func (ms *membership) isPollingVoters() bool {
	ch := ms.change
	return ch != nil && ms.Now < ch.polledBy
}

// waitForCatchUp rejects the change once its deadline has passed. New learners stay learners.
func (ms *membership) waitForCatchUp(ch *membershipChange) {
	if ms.Now >= ch.deadline {
		ms.finishChange(*ms.Config, ErrBehind)
	}
}

// finishChange appends the configuration that answers the change in progress. If that one is joint,
// the proposer withholds the outcome until C' is committed too (proposals.go).
func (ms *membership) finishChange(config Configuration, refused Refusal) {
	ch := ms.change.acceptedChange
	ms.change = nil
	ms.appendResult(config, ch, refused)
}

// awaitsWitness reports whether the change adds a witness that has not responded yet. The
// configuration remembers a witness forever, so a mistyped name must not get there. A witness
// that comes with an address is not awaited: the transport cannot reach it until that is recorded.
func (ch *membershipChange) awaitsWitness() bool {
	return ch.Kind == AddWitness && !ch.responded && len(ch.Addresses) == 0
}

// probeWitness sends heartbeats to a future witness until it responds.
func (ms *membership) probeWitness() {
	ch := ms.change
	if ch == nil || !ch.awaitsWitness() || ch.first() == ms.ID {
		return
	}
	if ms.Now >= ch.probeAt {
		ch.probeAt = ms.Now + ms.Heartbeat
		ms.Send(ch.first(), core.AppendRequest{})
	}
}

// recordResponse records a message from the node that the change in progress names.
func (ms *membership) recordResponse(from NodeID) {
	if ch := ms.change; ch != nil && from == ch.first() {
		ch.responded = true
	}
}

// dropRemovedPeers stops the replication to former members, once their removal is committed and
// they have had the time to receive it.
func (ms *membership) dropRemovedPeers() {
	leader := ms.Leading()
	if leader == nil || min(ms.Commit, ms.lag.requiredIndex()) < ms.Config.Index {
		return
	}
	isRemoved := func(p *core.Progress) bool { return !ms.Config.Member(p.ID) }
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

// serves reports whether the node accepts client requests: it is a member that stores the state.
func (ms *membership) serves() bool {
	return ms.Config.Member(ms.ID) && !ms.Config.Witness(ms.ID) && !ms.outside
}

// forgetNotMember must be called whenever the node may have found a leader, or have become one.
func (ms *membership) forgetNotMember() {
	if ms.LeaderID() != "" {
		ms.outside = false
	}
}

// notifyNonMember replies with NotMember if the sender is not in the committed configuration.
func (ms *membership) notifyNonMember(m core.Message) {
	if ms.Config.Member(m.From) {
		return
	}
	leader := ms.LeaderID()
	if leader == "" || ms.Commit < ms.Config.Index {
		return // this node's configuration may be out of date, or may still be overwritten
	}
	if m.From == leader {
		return // a removed leader leads until it has transferred its leadership
	}
	switch m.Body.(type) {
	case NotMember, core.StaleReply:
		return // two nodes would reply to each other forever
	}
	ms.Send(m.From, NotMember{})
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
func (ms *membership) electable() bool {
	if ms.Config.Witness(ms.ID) {
		return false
	}
	committed := ms.ConfigAt(ms.Commit).Index
	for _, config := range ms.Configs {
		if config.Index >= committed && config.Votes(ms.ID) {
			return true
		}
	}
	return false
}
