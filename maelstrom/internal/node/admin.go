package node

import (
	"errors"
	"slices"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/raft"
)

// membershipChanges are the types of the requests that change the members: raft's names for them.
var membershipChanges = []string{
	string(raft.AddLearner), string(raft.AddVoter), string(raft.AddWitness),
	string(raft.Promote), string(raft.Remove), string(raft.Replace),
}

// adminTypes are the requests that every node serves beside those of its service.
var adminTypes = append([]string{
	backend.TypeStatus, backend.TypeBarrier, backend.TypeConfiguration, backend.TypeTransfer,
	backend.TypeSetAddresses,
}, membershipChanges...)

// isMembershipChange reports whether a request changes the members or their addresses. Only a
// dynamic front end has addresses.
func (n *Node) isMembershipChange(r *request.Request) bool {
	if r.Type == backend.TypeSetAddresses {
		return n.cfg.IsDynamic()
	}
	return slices.Contains(membershipChanges, r.Type)
}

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
	raft.ErrNameTaken: {
		official.KeyAlreadyExists, "another member has that name; remove it first",
	},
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

// adminReply returns the successful reply to an operator's request.
func (n *Node) adminReply(typ string, status raft.Status) backend.Reply {
	fields := struct {
		Leader        *string               `json:"leader,omitempty"`
		Configuration backend.Configuration `json:"configuration"`
	}{Configuration: n.describeMembers(&status.Configuration)}
	if typ == backend.TypeTransfer {
		leader := n.name(status.Leader)
		fields.Leader = &leader
	}
	text, _ := jsonl.Marshal(fields) // marshaling names and numbers cannot fail
	return backend.OK(typ, text)
}

// configuration returns the members as this node knows them, if it is one of them.
func (n *Node) configuration() request.Outcome {
	status := n.Status()
	switch {
	case status.Failed:
		return request.Rejected(official.TemporarilyUnavailable,
			"this node has failed; see its log")
	case !status.Configuration.Member(status.ID):
		return failed(raft.ErrNotServing)
	}
	return request.Outcome{Reply: n.adminReply(backend.TypeConfiguration, status)}
}

// change asks Raft for a change, and calls done when it has taken effect or failed.
func (n *Node) change(r *request.Request, change raft.Change, done func(request.Outcome)) {
	n.replica.Ask(change, r.TimeLeft(), func(err error) {
		n.reportMembers() // the only member of a cluster sends no messages
		if err != nil {
			done(changeFailed(change.Kind, err))
			return
		}
		done(request.Outcome{Reply: n.adminReply(r.Type, n.Status())})
	})
}

func changeFailed(kind raft.ChangeKind, err error) request.Outcome {
	var reason raft.Refusal
	errors.As(err, &reason)
	refusal, isRefusal := refusals[reason]
	if !isRefusal {
		return failed(err)
	}
	if kind == raft.Promote && reason == raft.ErrBehind {
		refusal.code = official.PreconditionFailed // nothing was added, so nothing was given up
	}
	if kind == raft.Remove && reason == raft.ErrBehind {
		refusal.text = "the cluster would lose its quorum: " +
			"too few of the remaining voters are reachable and caught up"
	}
	return request.Rejected(refusal.code, "not changed: "+refusal.text)
}
