package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/maelstrom/internal/backend"
)

// List prints the members as the node knows them.
func (c *Client) List(asJSON bool) error {
	r, err := c.read(backend.TypeConfiguration)
	if err != nil {
		return err
	}
	members, leader := r.Configuration.AllMembers(), ""
	if status := c.Node.status(); status.HasLeader {
		leader = status.Leader
	} else if status.ID != "" { // a program of --bin reports no status
		fmt.Fprintln(c.Notes, printable.Sprintf(
			"%s has no leader, so its list of the members may be out of date.", c.Node.Name))
	}
	if asJSON {
		return json.NewEncoder(c.Out).Encode(struct {
			Index   uint64           `json:"index"`
			Leader  string           `json:"leader,omitempty"`
			Members []backend.Member `json:"members"`
		}{r.Configuration.Index, leader, members})
	}
	rows := [][]string{{"NAME", "ADDRESS", "ROLE", "ID"}}
	for _, m := range members {
		role, id := string(m.Role), m.ID
		if m.Name == leader {
			role += " (leader)"
		}
		if m.IsReserved() {
			role, id = "reserved", "-"
		}
		rows = append(rows, []string{m.Name, cmp.Or(m.Address, "-"), role, id})
	}
	_, err = fmt.Fprint(c.Out, printable.ScreenOf(c.Out).FitTable(printable.Table(rows)))
	return err
}

// hasMember reports whether a configuration has a member with a name or an ID.
func hasMember(c backend.Configuration, node string) bool {
	return slices.ContainsFunc(c.AllMembers(), func(m backend.Member) bool {
		return m.Name == node || m.ID == node
	})
}

// listNames returns a sentence with the names of the members.
func listNames(c backend.Configuration) string {
	var names []string
	for _, m := range c.AllMembers() {
		names = append(names, m.Name)
	}
	return "The members are " + strings.Join(names, ", ") + "."
}
