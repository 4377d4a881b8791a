package story

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// Run is what a cluster has done.
type Run struct {
	Nodes   []string
	Actions []virtual.Action
	// Times has the cluster's clock in each action. It may go on after the last one, so that every
	// part of a run shows the clock at the same steps.
	Times    []int64
	Messages []*virtual.Message
	Drift    virtual.Drift
}

// Of returns the run of a cluster's first n actions.
func Of(c *virtual.Cluster, n int) Run {
	return Run{c.Nodes(), c.Actions()[:n], c.Times(), c.Messages(), c.Drift()}
}

// Role is what a node's messages show it to be.
type Role int

// The roles.
const (
	Follower Role = iota
	Candidate
	Leader
)

// State is a node's term and role, as far as its messages have shown them.
type State struct {
	Term int64
	Role Role
}

// A Turn is an action with the message that the node got, if any, and those that it sent.
type Turn struct {
	virtual.Action
	Step int   // the position of the action, counted from 1
	Now  int64 // the cluster's clock, in microseconds
	In   *virtual.Message
	Out  []*virtual.Message
	// Before and After are the node's states around the turn.
	Before, After State
	// Leader is the node that has led the highest term before the turn, or "".
	Leader string
}

// Turns returns a turn for each action.
func (r Run) Turns() []Turn {
	in, out := map[int]*virtual.Message{}, map[int][]*virtual.Message{} // by position
	for _, m := range r.Messages {
		if slices.Contains(r.Nodes, m.Src) && m.Type != "init_ok" {
			out[m.SentAt] = append(out[m.SentAt], m)
		}
		if slices.Contains(r.Nodes, m.Dest) {
			for _, at := range m.DeliveredAt {
				in[at] = m
			}
		}
	}
	turns, states := make([]Turn, len(r.Actions)), map[string]State{}
	leader, leaderTerm := "", int64(0)
	for i, a := range r.Actions {
		t := Turn{Action: a, Step: i + 1, Now: r.Times[i], In: in[i+1], Out: out[i+1]}
		t.Before, t.Leader = states[a.Node], leader
		t.After = t.shownState()
		if t.After.Role == Leader && t.After.Term >= leaderTerm {
			leader, leaderTerm = a.Node, t.After.Term
		}
		turns[i], states[a.Node] = t, t.After
	}
	return turns
}

// shownState returns the node's state after the turn.
func (t Turn) shownState() State {
	state := t.Before
	if t.Do == virtual.Restart {
		state.Role = Follower
	}
	for _, m := range t.Out {
		switch r := &m.Raft; {
		case r.Kind == 0, r.Kind.IsPreVote(): // the term, if there is one, need not be the sender's
		case r.Kind.IsFromLeader():
			state = State{r.Term, Leader}
		case r.Kind == raftmsg.RequestVote:
			state = State{r.Term, Candidate}
		case r.Term > state.Term:
			state = State{r.Term, Follower}
		case r.Kind.IsFromFollower() && t.isLed():
			state.Role = Follower
		}
	}
	return state
}

// isLed reports whether the node has got a request from the leader of its term.
func (t Turn) isLed() bool {
	return t.In != nil && t.In.Raft.Kind.IsFromLeader() && t.In.Raft.Term == t.Before.Term
}

// Campaigns reports whether the node has asked for votes or pre-votes in the turn.
func (t Turn) Campaigns() bool { return slices.ContainsFunc(t.Out, (*virtual.Message).IsCampaign) }

// Overtakes says what has happened in the turn that makes a message in flight late, as in "n0 has
// restarted". It returns "" if the order of the two is an ordinary one.
func (t Turn) Overtakes(m *virtual.Message) string {
	if t.Node != m.Dest {
		return ""
	}
	isOutdated := m.MayRepeat() && m.Raft.Term < t.After.Term
	switch change := t.change(); {
	case change != "" && (m.IsReply() || isOutdated):
		return t.Node + " " + change
	case t.Do == virtual.Deliver && t.In.Src == m.Src && t.In.ID > m.ID:
		return fmt.Sprintf("%s has got a later message from %s", t.Node, m.Src)
	case t.IsRequest() && m.IsReply():
		return fmt.Sprintf("%s has got a client's %s", t.Node, t.Do)
	}
	return ""
}

// change says how the turn has changed the node's state, or returns "".
func (t Turn) change() string {
	switch {
	case t.Do == virtual.Restart:
		return "has restarted"
	case t.After == t.Before:
		return ""
	case t.After.Role == Leader:
		return fmt.Sprintf("has become the leader of term %d", t.After.Term)
	case t.After.Role == Candidate:
		return fmt.Sprintf("has become a candidate in term %d", t.After.Term)
	}
	return fmt.Sprintf("has become a follower in term %d", t.After.Term)
}
