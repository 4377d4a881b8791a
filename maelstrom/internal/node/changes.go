package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/naming"
	"maelraft/internal/base/strict"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/raft"
)

// This file turns an operator's request, which has names, into a raft.Change, which has IDs.

// changeRequest is a membership change or a leadership transfer as the operator has written it.
type changeRequest struct {
	kind      raft.ChangeKind
	nodes     []string          // names, or IDs with an incarnation
	addresses map[string]string // of some of the nodes
}

// adds reports whether the change may add a member.
func (c changeRequest) adds() bool {
	switch c.kind {
	case raft.AddLearner, raft.AddVoter, raft.AddWitness, raft.Replace:
		return true
	}
	return false
}

// fields returns those that a request for the change may have.
func (c changeRequest) fields() []string {
	switch {
	case c.kind == raft.Replace:
		return []string{"voters"}
	case c.kind == raft.SetAddresses:
		return []string{"addresses"}
	case c.adds():
		return []string{"node", "address"}
	}
	return []string{"node"}
}

// serveChange serves a membership change or a leadership transfer.
func (n *Node) serveChange(r *request.Request, done func(request.Outcome)) {
	c, err := n.parseChange(r)
	switch {
	case err != nil:
		done(request.Rejected(official.MalformedRequest, err.Error()))
	case !n.cfg.IsDynamic() || len(c.nodes) == 0:
		n.resolveAndChange(r, c, done)
	default:
		// A node that is behind would take a name for an earlier incarnation, and would report the
		// removal of that one while the member of that name stays.
		n.replica.barrier(r, func(o request.Outcome) {
			if o.Reply.IsError() {
				done(o)
				return
			}
			go n.resolveAndChange(r, c, done) // not in the state machine's goroutine: it may wait
		})
	}
}

func (n *Node) parseChange(r *request.Request) (changeRequest, error) {
	f := jsonl.Fields{Object: r.Body}
	c := changeRequest{kind: raft.ChangeKind(r.Type)}
	if err := strict.Only(r.Body, n.cfg.Service.fields, c.fields()...); err != nil {
		return c, err
	}
	switch {
	case r.Type == backend.TypeTransfer:
		c.kind = raft.Lead
		if f.Get("node") != nil {
			c.nodes = []string{f.Name("node")}
		}
	case c.kind == raft.Replace:
		c.nodes = f.Names("voters")
	case c.kind == raft.SetAddresses:
		if json.Unmarshal(f.Get("addresses"), &c.addresses) != nil || len(c.addresses) == 0 {
			return c, errors.New(`field "addresses" is not an object with the addresses of nodes`)
		}
		c.nodes = slices.Sorted(maps.Keys(c.addresses))
	default:
		c.nodes = []string{f.Name("node")}
		if c.adds() && n.cfg.IsDynamic() && f.Get("address") != nil {
			c.addresses = map[string]string{c.nodes[0]: f.Name("address")}
		}
	}
	if f.Err != nil {
		return c, f.Err
	}
	return c, n.checkNodes(c)
}

// checkNodes checks the form of the names, the incarnations and the addresses in a request.
func (n *Node) checkNodes(c changeRequest) error {
	if !n.cfg.IsDynamic() {
		return nil
	}
	for _, node := range c.nodes {
		if err := naming.Check(raft.NodeID(node).Name()); err != nil {
			return fmt.Errorf("%q is not the name or the ID of a node: %w",
				jsonl.Excerpt([]byte(node)), err)
		}
		if address, ok := c.addresses[node]; ok {
			if err := backend.CheckAddress(address); err != nil {
				return err
			}
		}
	}
	return nil
}

// resolveAndChange makes a change. It first removes the reservations of the names that it adds.
// Those are changes of their own, which stay in effect if the rest fails.
func (n *Node) resolveAndChange(r *request.Request, c changeRequest, done func(request.Outcome)) {
	status := n.Status()
	members := n.membersOf(&status.Configuration)
	change, refusal := n.resolve(c, members)
	if refusal != nil {
		done(*refusal)
		return
	}
	reservation, found := n.reservationFor(change, members)
	if !found || !c.adds() || change.Validate() != nil {
		n.change(r, change, done)
		return
	}
	release := raft.Change{Kind: raft.Remove, Nodes: []raft.NodeID{reservation}}
	n.change(r, release, func(o request.Outcome) {
		if o.Reply.IsError() {
			done(o)
			return
		}
		go n.resolveAndChange(r, c, func(o request.Outcome) {
			if o.Reply.IsError() {
				o.Reply.Text = fmt.Sprintf("the reservation of %s has been removed; otherwise, %s",
					n.name(reservation), o.Reply.Text)
			}
			done(o)
		})
	})
}

// reservationFor returns a reservation that has the name of another node in a change.
func (n *Node) reservationFor(change raft.Change, members []backend.Member) (raft.NodeID, bool) {
	for _, id := range change.Nodes {
		if m, _ := backend.FindMember(members, n.name(id)); m.IsReserved() && m.ID != string(id) {
			return raft.NodeID(m.ID), true
		}
	}
	return "", false
}

// resolve returns the change for Raft, or else the reason to reject the request.
func (n *Node) resolve(c changeRequest, members []backend.Member) (raft.Change, *request.Outcome) {
	change := raft.Change{Kind: c.kind, Addresses: map[raft.NodeID]string{}}
	for _, node := range c.nodes {
		id, refusal := n.resolveNode(c, node, members)
		if refusal != nil {
			return change, refusal
		}
		if c.kind != raft.SetAddresses {
			change.Nodes = append(change.Nodes, raft.NodeID(id))
		}
		if address := c.addresses[node]; address != "" {
			change.Addresses[raft.NodeID(id)] = address
		}
	}
	if len(change.Addresses) == 0 {
		change.Addresses = nil
	}
	if c.kind == raft.Replace && change.Validate() != nil {
		return change, refuse(official.MalformedRequest,
			"voters must name at least one node, and each node once")
	}
	return change, nil
}

// resolveNode returns the ID for a node of a request. Only nodes that the front end can reach may
// be added, but any member may be removed.
func (n *Node) resolveNode(
	c changeRequest, node string, members []backend.Member,
) (string, *request.Outcome) {
	name := n.cfg.NameOf(node)
	member, isMember := backend.FindMember(members, name)
	if c.adds() {
		return n.resolveAdded(node, c.addresses[node], member)
	}
	switch {
	case isMember && node == name:
		return member.ID, nil
	case node != name || c.kind == raft.Lead || c.kind == raft.SetAddresses:
		return node, nil // Raft knows whether that is a member
	case slices.Contains(n.cfg.Nodes, name) || n.hasBeenMember(name):
		return node, nil // a removal may be repeated
	}
	return "", noSuchNode(node)
}

// resolveAdded is resolveNode for a node to add. member has its name, or is the zero Member.
func (n *Node) resolveAdded(
	node, address string, member backend.Member,
) (string, *request.Outcome) {
	name := n.cfg.NameOf(node)
	isTaken := member.ID != "" && !member.IsReserved()
	isElsewhere := address != "" && member.Address != "" && address != member.Address
	switch {
	case isTaken && node == name && isElsewhere:
		return "", refuse(official.KeyAlreadyExists, fmt.Sprintf(
			"not changed: the member at %s has that name; remove it first", member.Address))
	case isTaken && node == name && n.cfg.IsDynamic():
		return member.ID, nil
	case member.ID == node && n.cfg.IsDynamic(), address != "", slices.Contains(n.cfg.Nodes, name):
		return node, nil
	}
	return "", noSuchNode(node)
}

func noSuchNode(node string) *request.Outcome {
	return refuse(official.MalformedRequest,
		fmt.Sprintf("there is no node %q", jsonl.Excerpt([]byte(node))))
}

func refuse(code int, text string) *request.Outcome {
	o := request.Rejected(code, text)
	return &o
}
