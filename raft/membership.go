package raft

import (
	"errors"
	"slices"

	"maelraft/raft/core"
)

// Changes of membership: §6. The voters C are replaced by C' in three steps:
//
//	C  →  C, with the new nodes as learners  →  C and C' together  →  C'
//
// Each step is an entry of the log, and in force as soon as it is there. The next one follows when
// it is committed, and the second one also waits until the learners keep up. Before that, the new
// nodes could not help to commit anything.

type membership struct {
	change  *takenChange // as the leader: what is under way
	outside bool         // others have said that the node is no member
}

// changeMembers begins with a change, unless another one is under way.
func (r *replica) changeMembers(ch takenChange) {
	if r.membership.change != nil {
		r.decide(*r.Config, ch.id, ErrChanging)
		return
	}
	ch.until = r.Now + r.settings.CatchUp
	r.membership.change = &ch
}

// continueChange takes the next step if the last one is committed.
func (r *replica) continueChange() {
	config := r.Config
	if !r.hasCommittedConfig() {
		return
	}
	switch {
	case !r.mayAppend():
	case len(config.Outgoing) > 0:
		next := *config
		next.Outgoing = nil
		r.decide(next, core.RequestID{}, "")
	case !config.Votes(r.ID):
		r.stepAside()
	case r.membership.change != nil:
		r.advanceChange(r.membership.change)
	}
}

// advanceChange brings the configuration, which is committed and not joint, a step nearer to what
// was asked for. When the new voters keep up, that is decided.
func (r *replica) advanceChange(ch *takenChange) {
	config := r.Config
	target, refused := after(config, ch.Change)
	newVoters := except(target.Voters, config.Voters)
	strangers := except(newVoters, config.Learners)
	isBehind := func(id NodeID) bool { return !r.keepsUp(id) }
	changesVoters := len(newVoters) > 0 || len(target.Voters) < len(config.Voters)
	isUnheard := ch.Kind == AddWitness && len(strangers) > 0 && !ch.heard
	switch {
	case refused != "":
		target = *config
	case len(strangers) > 0 && !isUnheard:
		next := *config
		next.Learners, next.Witnesses = slices.Concat(config.Learners, strangers), target.Witnesses
		r.decide(next, core.RequestID{}, "")
		return
	case isUnheard || changesVoters && (slices.ContainsFunc(newVoters, isBehind) || !target.Quorum(r.keepsUp)):
		if r.Now < ch.until {
			return
		}
		target, refused = *config, ErrBehind
	case changesVoters:
		target.Outgoing = config.Voters
	}
	r.membership.change = nil
	r.decide(target, ch.id, refused)
}

// greetWitness lets a node answer before it is named as a witness, because that is never forgotten.
func (r *replica) greetWitness() {
	ch := r.membership.change
	if ch != nil && ch.Kind == AddWitness && !ch.heard && ch.first() != r.ID && r.Now-ch.asked >= r.Heartbeat {
		ch.asked = r.Now
		r.Send(ch.first(), core.AppendRequest{})
	}
}

// forgetDeparted ends the replication to former members, when they have had the time to hear it.
func (r *replica) forgetDeparted() {
	if l := r.Leading(); l != nil && min(r.Commit, r.lag.old) >= r.Config.Index {
		l.Peers = slices.DeleteFunc(l.Peers, func(p *core.Progress) bool { return !r.Config.Member(p.ID) })
	}
}

// NotMember tells a node that it has been removed. It may have been away when that happened.
type NotMember struct{}

// meetStranger tells a node that is not in the committed configuration that it is no member, unless
// it leads. A node believes what it is told as long as it hears no leader.
func (r *replica) meetStranger(m core.Message) {
	if ch := r.membership.change; ch != nil {
		ch.heard = ch.heard || m.From == ch.first()
	}
	leader, known := r.LeaderID(), r.Commit >= r.Config.Index
	_, told := m.Body.(NotMember)
	r.membership.outside = leader == "" && (told || r.membership.outside)
	if leader != "" && m.From != leader && known && !r.Config.Member(m.From) && !told {
		r.Send(m.From, NotMember{})
	}
}

// after returns what a change makes of a configuration that is not joint, or why there is none.
func after(g *Configuration, ch Change) (h Configuration, refused Refusal) {
	h = Configuration{Voters: g.Voters, Learners: g.Learners, Witnesses: g.Witnesses}
	switch ch.Kind {
	case AddLearner:
		h.Learners = with(h.Learners, ch.Nodes)
	case AddVoter, Promote:
		h.Voters = with(h.Voters, ch.Nodes)
	case AddWitness:
		h.Voters, h.Witnesses = with(h.Voters, ch.Nodes), with(h.Witnesses, ch.Nodes)
	case Remove:
		h.Voters, h.Learners = except(h.Voters, ch.Nodes), except(h.Learners, ch.Nodes)
	case Replace:
		h.Voters = ch.Nodes
	}
	h.Learners = except(h.Learners, h.Voters)
	return h, whyNot(g, &h, ch)
}

// whyNot says why a change must not lead from one configuration to another, or nothing.
func whyNot(g, h *Configuration, ch Change) Refusal {
	id := ch.first()
	witnesses := len(h.Voters) - len(except(h.Voters, h.Witnesses))
	hasNoState := func(id NodeID) bool { return g.Witness(id) && !g.Votes(id) }
	switch {
	case ch.Kind == AddLearner && g.Votes(id), ch.Kind == AddWitness && g.Member(id) && !g.Witness(id):
		return ErrMember
	case ch.Kind == Promote && !g.Member(id):
		return ErrNoMember
	case slices.Contains([]ChangeKind{AddLearner, AddVoter, Replace}, ch.Kind) && slices.ContainsFunc(ch.Nodes, hasNoState):
		return ErrWitness
	case errors.Is(validate(h), errTooManyNodes):
		return ErrTooManyMembers
	case validate(h) != nil || witnesses > 1:
		return ErrTooFewVoters
	}
	return ""
}

func with(ids, others []NodeID) []NodeID { return slices.Concat(ids, except(others, ids)) }

func except(ids, others []NodeID) []NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id NodeID) bool { return slices.Contains(others, id) })
}
