package admin

import (
	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
)

// Remove removes the member with a name or an ID. It succeeds for a former member, if the node
// remembers the name.
func (c *Client) Remove(node string) error {
	before, err := c.currentConfiguration()
	if err != nil {
		return err
	}
	wasMember := hasMember(before, node)
	r := c.send(request{Type: backend.TypeRemove, Node: node})
	switch {
	case r.hasCode(official.MalformedRequest) && !wasMember:
		return refused(node+" is not a member. "+listNames(before),
			"If it has been removed earlier, nothing is left to do. Otherwise, correct the name.")
	case r.hasCode(official.Abort):
		return c.failure(r, "Find the voters that are down with "+c.command("status")+
			", and start or remove those first.")
	case r.hasCode(official.PreconditionFailed) && len(before.Voters) == 1:
		return refused(node+" is the only voter", "Add another voter first.")
	case r.isError():
		return c.failure(r, "Add another voter first.")
	case !wasMember:
		return c.printf("%s is not a member. %s", node, listNames(r.Configuration))
	}
	return c.printf("%s has been removed, and may be stopped. %s", node, listNames(r.Configuration))
}
