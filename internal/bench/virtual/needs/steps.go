package needs

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/story"
)

// This file has the events that are single steps.

func (p *prover) examineTurn(t story.Turn) {
	switch {
	case t.Do == virtual.Restart:
		p.addUnlessRemovable(t, "a restart of "+t.Node)
	case t.Do == virtual.Deliver:
		p.examineDelivery(t)
	case t.IsRequest() && t.Leader != "" && t.Leader != t.Node && p.isCleanAtLeader(t):
		p.add(fmt.Sprintf("a %s at %s, %s", t.Do, t.Node, formerRoles[t.Before.Role]), t.Step)
	}
}

// addUnlessRemovable adds the event of a turn if the finding is gone without that turn.
func (p *prover) addUnlessRemovable(t story.Turn, text string, otherSteps ...int) {
	if p.isClean(p.run.without(t.Step)) {
		p.add(text, append(otherSteps, t.Step)...)
	}
}

// isCleanAtLeader sends a request to the latest leader instead. If the node has passed it on, the
// request takes the place of that delivery, so that the leader sends the same messages as before.
func (p *prover) isCleanAtLeader(t story.Turn) bool {
	trial, request, place := p.run.without(t.Step), t.Action, t.Step-1
	request.Node = t.Leader
	if i := slices.IndexFunc(trial.Actions, func(a virtual.Action) bool {
		return a.Message.Cause == t.ID && a.Node == t.Leader
	}); i >= 0 {
		request.ID, place = trial.Actions[i].ID, i
		trial.Actions = slices.Delete(trial.Actions, i, i+1)
	}
	trial.Actions = slices.Insert(trial.Actions, place, request)
	// The later steps may lose the finding just by leaving the leader's new messages in flight.
	isEffect := func(m *virtual.Message) bool { return m.Cause == request.ID }
	return p.isClean(trial) && p.isClean(p.relayed(trial, relay{delivers: isEffect}))
}

func (p *prover) examineDelivery(t story.Turn) {
	m := t.In
	for _, earlier := range slices.Backward(p.run.turns[:t.Step-1]) {
		isRepeated := earlier.Do == virtual.Deliver && isDuplicate(earlier.In, m)
		if isRepeated && p.isClean(p.run.without(earlier.Step)) {
			p.addUnlessRemovable(t, describe(m)+" a second time", earlier.Step)
			return
		}
	}
	if m.Raft.Kind == raftmsg.InstallSnapshot {
		p.addUnlessRemovable(t, "a snapshot at "+t.Node)
	}
	overtakers := p.run.overtakers(t)
	for _, by := range overtakers {
		event := by.Overtakes(m)
		if p.isCleanInTime(t, by) {
			text := fmt.Sprintf("the late arrival of %s, after %s", describe(m), event)
			p.add(text, by.Step, t.Step)
			return
		}
	}
	isOutdated := m.MayRepeat() && !m.Raft.Kind.IsPreVote() && m.Raft.Term < t.Before.Term
	if isOutdated && len(overtakers) == 0 {
		p.addUnlessRemovable(t, fmt.Sprintf("%s of term %d at %s in term %d",
			describe(m), m.Raft.Term, t.Node, t.Before.Term))
	}
}

// isDuplicate reports whether two deliveries are of one message, or of one vote that a node has
// sent twice.
func isDuplicate(a, b *virtual.Message) bool {
	isVote := func(m *virtual.Message) bool {
		return m.Raft.Kind == raftmsg.VoteReply && m.Raft.Granted
	}
	isSameLink := a.Src == b.Src && a.Dest == b.Dest
	isSameVote := isVote(a) && isVote(b) && isSameLink && a.Raft.Term == b.Raft.Term
	return a == b || isSameVote
}

// overtakers returns the turns that make the message of a delivery late. The latest comes first,
// because the shortest move supports the most exact claim.
func (r *run) overtakers(t story.Turn) (all []story.Turn) {
	for _, by := range slices.Backward(r.turns[t.In.SentAt : t.Step-1]) {
		if by.Overtakes(t.In) != "" {
			all = append(all, by)
		}
	}
	return all
}

// isCleanInTime delivers a late message before the turn that has overtaken it. That can make the
// message of that turn late instead, as when the other of two votes now elects the leader. Then no
// order is free of the event, so the trial leaves out the second message.
func (p *prover) isCleanInTime(late, by story.Turn) bool {
	moved := p.try(p.run.moved(late.Step, by.Step), anyFinding)
	if moved == nil {
		return true
	}
	i := slices.IndexFunc(moved.turns, func(t story.Turn) bool { return t.ID == by.ID })
	if i < 1 || by.Do != virtual.Deliver {
		return false
	}
	isSwapped := moved.turns[i-1].Overtakes(moved.turns[i].In) == by.Overtakes(late.In)
	return isSwapped && p.isClean(moved.without(i+1))
}
