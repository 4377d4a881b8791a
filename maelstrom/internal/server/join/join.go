// Package join brings a new node into a running cluster, and keeps the addresses in the membership
// up to date.
//
//	new node                                   any member
//	1. stores its random identity
//	2. POST /join                         →    adds it as a learner, unless it is one (admit.go)
//	3. stores the Record (apply.go)       ←    the initial voters and the members
//	4. creates its log, and records that
//	5. receives messages, and catches up
//	6. requests its promotion (maintain.go)
//	7. records that it has been promoted
//
// Each step may be repeated, so a node that is interrupted goes on when it is started again. It
// takes step 2 only while it has no Record, and has never run without one. So an incarnation that
// may have voted is never added again.
package join

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"

	"maelraft/maelstrom/internal/backend"
)

// Path is the route of a Request.
const Path = "/join"

// maxBody limits a Request and its response, in bytes.
const maxBody = 1 << 20

// Request asks a member to admit a node.
type Request struct {
	Cluster     string `json:"cluster"`
	Name        string `json:"name"`
	Incarnation string `json:"incarnation"`
	Address     string `json:"address"`
	// Returning says that the node has data. It is not added: it only asks whether it is a member.
	Returning bool `json:"returning,omitempty"`

	tlsFlag string // ends the commands that a refusal suggests
}

func (r Request) id() string { return backend.MemberID(r.Name, r.Incarnation) }

// Admission is the response to a successful Request.
type Admission struct {
	InitialVoters []string         `json:"initial_voters"`
	Members       []backend.Member `json:"members"`
	Fork          string           `json:"fork,omitempty"` // see mesh.Lineage
}

// Node is the running node of this process.
type Node struct {
	// Self describes the node. Its Address is the one at which peers reach this process.
	Self Request
	// InitialVoters are those with which the cluster began.
	InitialVoters []string
	// Fork tells the cluster from its copies.
	Fork string
	// Peers has the addresses from the command line, by name.
	Peers map[string]string
	// Call submits a request to the node.
	Call func(ctx context.Context, request []byte) backend.Reply
	Log  *slog.Logger
}

// object is a request to the node.
type object map[string]any

func (n *Node) call(ctx context.Context, request object) backend.Reply {
	text, _ := json.Marshal(request) // marshaling strings cannot fail
	return n.Call(ctx, text)
}

// status returns the node's status, which is empty if the node does not reply. Its Configuration is
// never nil.
func (n *Node) status(ctx context.Context) backend.Status {
	s := backend.Status{Configuration: new(backend.Configuration)}
	if reply := n.call(ctx, object{"type": backend.TypeStatus}); !reply.IsError() {
		_ = json.Unmarshal(reply.Append(nil, nil), &s) // the node has marshaled it
	}
	return s
}

// currentMembers returns the members, including every change that was complete before the call.
func (n *Node) currentMembers(ctx context.Context) ([]backend.Member, error) {
	if reply := n.call(ctx, object{"type": backend.TypeBarrier}); reply.IsError() {
		return nil, fmt.Errorf("%s cannot reach a majority: %s", n.Self.Name, reply.Text)
	}
	members := n.status(ctx).Configuration.Members
	// A non-member forwards the barrier, and its own configuration may be of any age.
	if !n.isMember(members) {
		return nil, fmt.Errorf("%s is not a member", n.Self.Name)
	}
	return members, nil
}

// isMember reports whether this incarnation is among some members.
func (n *Node) isMember(members []backend.Member) bool {
	self, _ := backend.FindMember(members, n.Self.Name)
	return self.ID == n.Self.id()
}
