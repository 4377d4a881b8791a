package raft

import "errors"

// How a request can end without having been done. Only ErrUnknown leaves that open.
var (
	ErrUnavailable = errors.New("raft: not executed: nobody served the request in time")
	ErrOverloaded  = errors.New("raft: not executed: too many requests are waiting")
	ErrTooLarge    = errors.New("raft: not executed: the request exceeds a size limit")
	ErrNotServing  = errors.New("raft: not executed: this node does not serve")
	ErrUnknown     = errors.New("raft: it is not known whether the request was executed")
)

// Refusal is why a change is not made. The same nodes vote then as before.
type Refusal string

// Error implements error.
func (r Refusal) Error() string { return "raft: not changed: " + string(r) }

// The refusals.
const (
	ErrNoVoter      Refusal = "the target is no voter that could lead"
	ErrUnreachable  Refusal = "no such node answers and has the log"
	ErrMember       Refusal = "the node has a vote, or the state, already"
	ErrNoMember     Refusal = "the node is no member"
	ErrWitness      Refusal = "the node has been a witness, and has no state to go on from"
	ErrBehind       Refusal = "a new voter is silent or behind, or too few of all would keep up; new nodes stay as learners"
	ErrChanging     Refusal = "another change is under way"
	ErrTooFewVoters Refusal = "too few voters would have the state (of three or more, one may be a witness), or there would be too many members"
)
