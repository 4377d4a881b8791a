package admin

import (
	"fmt"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
)

// A node draws its incarnation when it first starts, so only the node knows its ID. If it runs, Add
// asks it. If not, Add reserves the name: the node replaces the reservation when it joins, and then
// requests its own promotion.

// Add makes a node a voter, now or as soon as it has joined and caught up.
func (c *Client) Add(name, address string) error {
	r, err := c.tryToAdd(name, address)
	if err == nil && r.hasCode(official.KeyAlreadyExists) { // the node may have joined meanwhile
		r, err = c.tryToAdd(name, address)
	}
	if err == nil && r.isError() {
		return c.failure(r, "See "+c.command("status")+", and then repeat this command.")
	}
	return err
}

// tryToAdd prints its result, or returns an error, or returns the error reply to its change.
func (c *Client) tryToAdd(name, address string) (reply, error) {
	config, err := c.currentConfiguration()
	if err != nil {
		return reply{}, err
	}
	if len(config.Members) == 0 {
		return reply{}, refused(c.Node.Name+" is a program of --bin, whose peers are fixed",
			"Change --peers on every node instead.")
	}
	id, err := c.identify(name, address)
	if err != nil {
		return reply{}, err
	}
	member, isMember := backend.FindMember(config.Members, name)
	switch {
	case isMember && !member.IsReserved():
		return c.addMember(member, id, address)
	case id == "":
		return c.reserve(name, address)
	}
	return c.makeVoter(request{Type: backend.TypeAddVoter, Node: id, Address: address})
}

// identify returns the ID of the node at an address, or "" if it is down or has not joined yet.
func (c *Client) identify(name, address string) (id string, err error) {
	node, found := c.Find(address)
	if !found {
		return "", nil
	}
	if node.Name != name || node.Cluster != c.Node.Cluster {
		return "", refused(fmt.Sprintf("the node at %s is %s of cluster %q, not %s of cluster %q",
			address, node.Name, node.Cluster, name, c.Node.Cluster),
			"Correct the name or the address.")
	}
	return node.status().ID, nil
}

// addMember handles a name that a member has. id is that of the node at the address, or "".
func (c *Client) addMember(m backend.Member, id, address string) (reply, error) {
	remove := c.command("member remove", m.Name)
	switch {
	case id != "" && id != m.ID, id == "" && m.Address != address:
		return reply{}, refused("the name "+m.Name+" is in use by another node, which is a member",
			"Choose another name, or first run "+remove+".")
	case !m.Votes():
		return c.makeVoter(request{Type: backend.TypePromote, Node: m.ID})
	case id == "":
		return reply{}, c.printf("%s is already a %s, but does not answer. "+
			"If it has lost its data, first run %s.", m.Name, m.Role, remove)
	}
	return reply{}, c.printf("%s is already a %s.", m.Name, m.Role)
}

func (c *Client) reserve(name, address string) (reply, error) {
	id := backend.MemberID(name, backend.Reserved)
	r := c.send(request{Type: backend.TypeAddLearner, Node: id, Address: address})
	if r.isError() {
		return r, nil
	}
	return r, c.printf("The name %s is reserved. The node becomes a voter after you start it:\n"+
		"  %s serve --id %s --listen %s --join %s%s",
		name, c.Program, name, address, c.Node.Address, c.tlsFlag())
}

// makeVoter sends a request that gives a node a vote.
func (c *Client) makeVoter(q request) (reply, error) {
	name, incarnation := backend.SplitID(q.Node)
	r := c.send(q)
	isEarlyPromotion := q.Type == backend.TypePromote && r.hasCode(official.PreconditionFailed)
	isBehind := r.hasCode(official.Abort) || isEarlyPromotion
	switch {
	case !r.isError():
		return r, c.printf("%s is a voter.", name)
	case isBehind && incarnation != "":
		return reply{}, c.printf("%s is a learner, and becomes a voter when it has caught up.", name)
	}
	return r, nil
}
