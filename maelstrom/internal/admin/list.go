package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/plain"
)

// List prints the members as the node knows them.
func (c *Client) List(asJSON bool) error {
	r, err := c.read(backend.TypeConfiguration)
	if err != nil {
		return err
	}
	members, leader := membersOf(r.Configuration), ""
	if status := c.Node.status(); status.HasLeader {
		leader = status.Leader
	} else if status.ID != "" { // release 87d5c25 reports neither its ID nor whether it has a leader
		fmt.Fprintln(c.Notes, plain.Sprintf(
			"%s has no leader, so its list of the members may be out of date.", c.Node.Name))
	}
	if asJSON {
		return json.NewEncoder(c.Out).Encode(struct {
			Index   uint64           `json:"index"`
			Leader  string           `json:"leader,omitempty"`
			Members []backend.Member `json:"members"`
		}{r.Configuration.Index, leader, members})
	}
	table := tabwriter.NewWriter(c.Out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NAME\tADDRESS\tROLE\tID")
	for _, m := range members {
		role, id := string(m.Role), m.ID
		if m.Name == leader {
			role += " (leader)"
		}
		if m.IsReserved() {
			role, id = "reserved", "-"
		}
		fmt.Fprintln(table, plain.Sprintf("%s\t%s\t%s\t%s", m.Name, cmp.Or(m.Address, "-"), role, id))
	}
	return table.Flush()
}

// membersOf returns the members of a configuration. Release 87d5c25 reports only lists of names.
func membersOf(c backend.Configuration) []backend.Member {
	if len(c.Members) > 0 {
		return c.Members
	}
	var members []backend.Member
	add := func(role backend.Role, names []string) {
		for _, name := range names {
			if _, found := backend.FindMember(members, name); !found {
				members = append(members, backend.Member{Name: name, ID: name, Role: role})
			}
		}
	}
	add(backend.RoleWitness, c.Witnesses)
	add(backend.RoleVoter, c.Voters)
	add(backend.RoleLeaving, c.Outgoing)
	add(backend.RoleLearner, c.Learners)
	slices.SortFunc(members, func(a, b backend.Member) int { return cmp.Compare(a.Name, b.Name) })
	return members
}

// hasMember reports whether a configuration has a member with a name or an ID.
func hasMember(c backend.Configuration, node string) bool {
	return slices.ContainsFunc(membersOf(c), func(m backend.Member) bool {
		return m.Name == node || m.ID == node
	})
}

// listNames returns a sentence with the names of the members.
func listNames(c backend.Configuration) string {
	var names []string
	for _, m := range membersOf(c) {
		names = append(names, m.Name)
	}
	return "The members are " + strings.Join(names, ", ") + "."
}
