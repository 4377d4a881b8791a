package node

import (
	"errors"
	"fmt"
	"slices"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/jsonl"
	"maelraft/raft"
)

const (
	typeConfiguration = "configuration"
	typeTransfer      = "transfer"
)

// membershipChanges are the types of the requests that change the members: raft's names for them.
var membershipChanges = []string{
	string(raft.AddLearner), string(raft.AddVoter), string(raft.AddWitness),
	string(raft.Promote), string(raft.Remove), string(raft.Replace),
}

// adminTypes are the requests that every node serves beside those of its service.
var adminTypes = append([]string{
	backend.TypeStatus, backend.TypeBarrier, typeConfiguration, typeTransfer,
}, membershipChanges...)

func isMembershipChange(typ string) bool { return slices.Contains(membershipChanges, typ) }

// refusals has the error code and the text for each reason why Raft rejects a change.
var refusals = map[raft.Refusal]struct {
	code int
	text string
}{
	raft.ErrNoVoter: {
		official.MalformedRequest, "the target is not a voter that has the state",
	},
	raft.ErrUnreachable: {official.Abort, "the target is unreachable or not caught up"},
	raft.ErrBehind: {
		official.Abort,
		"a new voter, or too many of the future voters, did not catch up in time; " +
			"the voters are unchanged, and new nodes other than witnesses remain learners",
	},
	raft.ErrNoMember: {official.KeyDoesNotExist, "the node is not a member"},
	raft.ErrMember:   {official.KeyAlreadyExists, "the node already has a vote or the state"},
	raft.ErrWitness: {
		official.PreconditionFailed, "the node has been a witness, and can only return as one",
	},
	raft.ErrTooFewVoters: {
		official.PreconditionFailed,
		"too few voters would have the state: one of three or more voters may be a witness",
	},
	raft.ErrTooManyMembers: {official.PreconditionFailed, "there would be too many members"},
	raft.ErrChanging:       {official.TxnConflict, "another change is in progress"},
}

// members is the JSON of a configuration.
type members struct {
	Index     raft.Index    `json:"index"`
	Voters    []raft.NodeID `json:"voters"`
	Outgoing  []raft.NodeID `json:"outgoing,omitempty"`
	Learners  []raft.NodeID `json:"learners,omitempty"`
	Witnesses []raft.NodeID `json:"witnesses,omitempty"` // only those that vote now
}

func membersOf(c raft.Configuration) members {
	m := members{Index: c.Index, Voters: c.Voters, Outgoing: c.Outgoing, Learners: c.Learners}
	for _, id := range c.Witnesses {
		if c.Votes(id) {
			m.Witnesses = append(m.Witnesses, id)
		}
	}
	return m
}

// adminReply returns the successful reply to an operator's request.
func adminReply(typ string, status raft.Status) backend.Reply {
	fields := struct {
		Leader        *raft.NodeID `json:"leader,omitempty"`
		Configuration members      `json:"configuration"`
	}{Configuration: membersOf(status.Configuration)}
	if typ == typeTransfer {
		fields.Leader = &status.Leader
	}
	text, _ := jsonl.Marshal(fields) // marshalling names and numbers cannot fail
	return backend.OK(typ, text)
}

// configuration returns the members as this node knows them, if it is one of them.
func (n *Node) configuration() outcome {
	status := n.Status()
	switch {
	case status.Failed:
		return rejected(official.TemporarilyUnavailable, "this node has failed; see its log")
	case !status.Configuration.Member(status.ID):
		return failed(raft.ErrNotServing)
	}
	return outcome{reply: adminReply(typeConfiguration, status)}
}

// transfer moves the leadership to the node that the request names, or else to any other node.
func (n *Node) transfer(r *request, done func(outcome)) {
	change := raft.Change{Kind: raft.Lead}
	if r.Body.Get("node") != nil {
		f := jsonl.Fields{Object: r.Body}
		if change.Nodes = []raft.NodeID{raft.NodeID(f.Name("node"))}; f.Err != nil {
			done(rejected(official.MalformedRequest, f.Err.Error()))
			return
		}
	}
	n.change(r, change, done)
}

func (n *Node) changeMembers(r *request, done func(outcome)) {
	change, err := n.parseChange(r)
	if err != nil {
		done(rejected(official.MalformedRequest, err.Error()))
		return
	}
	n.change(r, change, done)
}

// parseChange reads a membership change. Only nodes that the front end can reach may be added, but
// any member may be removed.
func (n *Node) parseChange(r *request) (raft.Change, error) {
	f := jsonl.Fields{Object: r.Body}
	change := raft.Change{Kind: raft.ChangeKind(r.typ)}
	var ids []string
	if change.Kind == raft.Replace {
		ids = f.Names("voters")
	} else {
		ids = []string{f.Name("node")}
	}
	if f.Err != nil {
		return change, f.Err
	}
	current := n.Status().Configuration
	for _, id := range ids {
		removesMember := change.Kind == raft.Remove && current.Member(raft.NodeID(id))
		if !removesMember && !slices.Contains(n.cfg.Nodes, id) {
			return change, fmt.Errorf("there is no node %q", jsonl.Excerpt([]byte(id)))
		}
		change.Nodes = append(change.Nodes, raft.NodeID(id))
	}
	if change.Validate() != nil {
		return change, errors.New("voters must name at least one node, and each node once")
	}
	return change, nil
}

// change asks Raft for a change, and calls done when it has taken effect or failed.
func (n *Node) change(r *request, change raft.Change, done func(outcome)) {
	n.replica.Ask(change, r.timeLeft(), func(err error) {
		if err != nil {
			done(changeFailed(change.Kind, err))
			return
		}
		done(outcome{reply: adminReply(r.typ, n.Status())})
	})
}

func changeFailed(kind raft.ChangeKind, err error) outcome {
	var reason raft.Refusal
	errors.As(err, &reason)
	refusal, isRefusal := refusals[reason]
	if !isRefusal {
		return failed(err)
	}
	if kind == raft.Promote && reason == raft.ErrBehind {
		refusal.code = official.PreconditionFailed // nothing was added, so nothing was given up
	}
	return rejected(refusal.code, "not changed: "+refusal.text)
}
