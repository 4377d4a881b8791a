package raft

import (
	"fmt"

	"maelraft/raft/core"
)

// Admin requests change the membership or the leader. A change is forwarded and numbered like a
// command (proposals.go), so any node accepts it and it is executed once. Unlike a command, it
// enters the log only when the leader has decided it, as the resulting configuration. If it is
// rejected or has nothing to do, that entry is a copy of the current configuration.

// Change is a change of the cluster.
type Change struct {
	Kind  ChangeKind
	Nodes []NodeID // the nodes that the change is about
	// Instead applies to Lead without Nodes: the node that must not be the leader afterward. The
	// default is the leader that first receives the request.
	Instead NodeID
	// Addresses are recorded in the configuration, in place of earlier ones. SetAddresses takes
	// those of any members. A change that adds or promotes nodes may have those of its Nodes.
	Addresses map[NodeID]string `json:",omitempty"`
}

// ChangeKind is a kind of change.
type ChangeKind string

// The kinds of changes. A change that is already fulfilled succeeds without an effect, but like
// any other it fails with ErrChanging while a membership change is in progress.
const (
	AddLearner ChangeKind = "add_learner" // the node gets the log and the state, but no vote
	AddVoter   ChangeKind = "add_voter"   // the node gets a vote when it has caught up
	AddWitness ChangeKind = "add_witness" // the node votes, but stores neither commands nor state
	Promote    ChangeKind = "promote"     // a learner gets a vote when it has caught up
	Remove     ChangeKind = "remove"      // the node leaves, whatever its role
	Replace    ChangeKind = "replace"     // the nodes replace all voters
	Lead       ChangeKind = "lead"        // the node becomes the leader; without one, any other does

	// SetAddresses only records Addresses, and has no Nodes. It fails with ErrNoMember, and records
	// none, if one of them is not a member's.
	SetAddresses ChangeKind = "set_addresses"

	// Retire prepares the node that is asked for its shutdown, and has no Nodes. Until it restarts,
	// the node starts no election and is not the target of a transfer, even if the change fails. A
	// leader or a candidate then acts as for Lead.
	Retire ChangeKind = "retire"
)

type changes struct {
	accepted []acceptedChange // at the leader: not started yet
}

// acceptedChange is a change that the leader has accepted. Commands go on while it waits to start.
type acceptedChange struct {
	Change
	id core.RequestID
}

// acceptChange queues a change at the leader.
func (r *replica) acceptChange(ch Change, id core.RequestID) {
	r.changes.accepted = append(r.changes.accepted, acceptedChange{ch, id})
}

// startNextChange starts the oldest accepted change, if the leader is ready for it.
func (r *replica) startNextChange() {
	if len(r.changes.accepted) == 0 || !r.mayStartChange(r.changes.accepted[0].Change) {
		return
	}
	next := r.changes.accepted[0]
	r.changes.accepted = r.changes.accepted[1:]
	if next.Kind == Lead {
		r.startLeaderChange(next)
	} else {
		r.membership.startChange(next)
	}
}

// mayStartChange reports whether the leader can start a change now.
func (r *replica) mayStartChange(ch Change) bool {
	if ch.asksFor(r.ID) {
		return true // it changes nothing, so it need not wait for the membership change in progress
	}
	if !r.hasCommittedConfig() || len(r.Config.Outgoing) > 0 {
		return false // one change at a time, or two quorums might not overlap (§6)
	}
	if r.lag.isNewLeader() {
		return false // it does not know yet which nodes are caught up
	}
	if r.membership.isPollingVoters() {
		return false // the change in progress is about to be decided, so this one need not fail
	}
	return r.transfer.mayAppend()
}

// appendStep appends a configuration that answers no request.
func (b *base) appendStep(config Configuration) { b.appendResult(config, acceptedChange{}, "") }

// appendResult appends the configuration that answers a request, with the refusal if there is one.
func (b *base) appendResult(config Configuration, ch acceptedChange, refused Refusal) {
	config.Index = b.Log.Last() + 1
	b.Append(Entry{Config: &config, Request: ch.id, Command: []byte(refused)})
}

// first returns the first node that a change names, or the empty ID.
func (ch Change) first() NodeID {
	if len(ch.Nodes) == 0 {
		return ""
	}
	return ch.Nodes[0]
}

// Validate reports whether a change is well formed, regardless of the current configuration.
func (ch Change) Validate() error {
	n := len(ch.Nodes)
	switch ch.Kind {
	case Lead:
		if n > 1 { // without a target, the leader picks its successor
			return fmt.Errorf("raft: change %q takes at most one node, got %d", ch.Kind, n)
		}
	case Replace:
		if n == 0 {
			return fmt.Errorf("raft: change %q takes at least one node, got 0", ch.Kind)
		}
	case AddLearner, AddVoter, AddWitness, Promote, Remove:
		if n != 1 {
			return fmt.Errorf("raft: change %q takes exactly one node, got %d", ch.Kind, n)
		}
	case SetAddresses, Retire:
		if n > 0 {
			return fmt.Errorf("raft: change %q takes no nodes, got %d", ch.Kind, n)
		}
		if ch.Kind == SetAddresses && len(ch.Addresses) == 0 {
			return fmt.Errorf("raft: change %q takes at least one address, got 0", ch.Kind)
		}
	default:
		return fmt.Errorf("raft: unknown change kind %q", ch.Kind)
	}
	if err := checkNodes(ch.Nodes); err != nil {
		return fmt.Errorf("raft: Change.Nodes %w", err)
	}
	if err := checkAddresses(ch.Addresses, ch.mayAddress); err != nil {
		return fmt.Errorf("raft: Change.Addresses %w", err)
	}
	return nil
}
