package raft

import (
	"fmt"
	"slices"
	"time"

	"maelraft/raft/core"
)

// Changes that operators ask for: who belongs to the cluster, and who leads it. A change travels
// and is numbered as a command is (proposals.go), so any node takes it, and it is made once. But it
// goes into the log only when it is decided, as the configuration to which it leads. If there is
// nothing to do, or it is refused, that is the present one once more.

// Change is a change of the cluster.
type Change struct {
	Kind  ChangeKind
	Nodes []NodeID // whom it is about
	// Instead is for Lead without Nodes: who must not lead. By default the first leader asked.
	Instead NodeID
}

// ChangeKind is a kind of change.
type ChangeKind string

// The kinds of changes. What is so already is done at once.
const (
	AddLearner ChangeKind = "add_learner" // gets the log and the state, without a vote
	AddVoter   ChangeKind = "add_voter"   // gets a vote when it keeps up
	AddWitness ChangeKind = "add_witness" // gets a vote, and stores neither commands nor state
	Promote    ChangeKind = "promote"     // a learner gets a vote, if it keeps up
	Remove     ChangeKind = "remove"      // goes, whatever it is
	Replace    ChangeKind = "replace"     // these vote instead of all others
	Lead       ChangeKind = "lead"        // leads; if none is named, any other node than now
)

// takenChange is one that the leader has taken. It holds up no commands until it can begin.
type takenChange struct {
	Change
	id    core.RequestID
	until time.Duration // when it has begun: to then, new voters have time to catch up
	heard bool          // since then, from the node that it is about
	asked time.Duration // when that was greeted: greetWitness
}

// beginChange begins with the next change if that is possible.
func (r *replica) beginChange() {
	if w := r.changes; len(w) > 0 && r.mayBegin(w[0].Change) {
		r.changes = w[1:]
		r.change(w[0])
	}
}

// decide appends a configuration, with the request that it answers, and why that is refused if so.
func (r *replica) decide(config Configuration, id core.RequestID, refused Refusal) {
	config.Index = r.Log.Last() + 1
	r.Append(Entry{Config: &config, Request: id, Command: []byte(refused)})
}

// first returns whom a change is about, or the first of them.
func (ch Change) first() NodeID { return append(slices.Clip(ch.Nodes), "")[0] }

// Validate says what is wrong with a change, whatever the configuration is, or nil.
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
	default:
		return fmt.Errorf("raft: unknown change kind %q", ch.Kind)
	}
	if err := checkNodes(ch.Nodes); err != nil {
		return fmt.Errorf("raft: Change.Nodes %w", err)
	}
	return nil
}
