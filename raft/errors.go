package raft

import "errors"

// The errors of a request. Only after ErrUnknown may the request have been executed.
var (
	// ErrUnavailable means that the request reached its deadline, or that the node was closed or
	// replaced its log by a snapshot first. A retry may succeed.
	ErrUnavailable = errors.New("raft: not executed: the service is unavailable")
	// ErrOverloaded means that pending requests have used up Settings.MaxRequestBytes, that the
	// state machine is that far behind, or that the log is full until a snapshot is written. A retry
	// may succeed.
	ErrOverloaded = errors.New("raft: not executed: the node is overloaded")
	// ErrTooLarge means that the request would not fit even on an idle node. No retry can succeed.
	ErrTooLarge = errors.New("raft: not executed: the request exceeds a size limit")
	// ErrNotServing means that the node is a non-member or a witness. Another node may succeed.
	ErrNotServing = errors.New("raft: not executed: this node does not serve")
	// ErrUnknown means that the request may have been executed, or may be executed later.
	ErrUnknown = errors.New("raft: it is not known whether the request was executed")
)

// Refusal is the reason why a Change was rejected. The voters are the same as before.
type Refusal string

// The refusals. Their values are stored in the log and must never change. Error explains them.
const (
	ErrNoVoter        Refusal = "the target is no voter that could lead"
	ErrUnreachable    Refusal = "no such node answers and has the log"
	ErrMember         Refusal = "the node has a vote, or the state, already"
	ErrNoMember       Refusal = "the node is no member"
	ErrWitness        Refusal = "the node has been a witness, and has no state to go on from"
	ErrBehind         Refusal = "a new voter is silent or behind, or too few of all would keep up; new nodes stay as learners"
	ErrChanging       Refusal = "another change is under way"
	ErrTooFewVoters   Refusal = "too few voters would have the state (of three or more, one may be a witness), or there would be too many members"
	ErrTooManyMembers Refusal = "too many members"
	// ErrNameTaken means that another incarnation of the node must be removed first.
	ErrNameTaken Refusal = "another member has that name"
)

// Error implements error.
func (r Refusal) Error() string {
	const (
		transfer   = "raft: leadership transfer rejected: "
		membership = "raft: membership change rejected: "
	)
	switch r {
	case ErrNoVoter:
		return transfer + "target is not a voter that stores the state"
	case ErrUnreachable:
		return transfer + "target is unreachable or not caught up"
	case ErrMember:
		return membership + "node is already a member in another role"
	case ErrNoMember:
		return membership + "node is not a member"
	case ErrWitness:
		return membership + "a former witness can rejoin only as a witness"
	case ErrBehind:
		return membership + "a new voter did not catch up in time, or the change would lose " +
			"the quorum because too few of the remaining voters respond"
	case ErrTooFewVoters:
		return membership + "too few voters would store the state"
	case ErrTooManyMembers:
		return membership + "the configuration would have too many members"
	case ErrNameTaken:
		return membership + "another member has that name; remove it first"
	case ErrChanging:
		return "raft: change rejected: another change is in progress"
	}
	return "raft: change rejected: " + string(r)
}
