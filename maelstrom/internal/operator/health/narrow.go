package health

import (
	"cmp"
	"fmt"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/size"
	"maelraft/maelstrom/internal/backend"
)

// narrowTable returns the table with fewer and shorter columns, and the versions and remarks below
// it. Columns that still do not fit continue in another table.
func (r Report) narrowTable(screen printable.Screen) string {
	rows := [][]string{{
		"ID", "ENDPOINT", "ROLE", "TERM", "INDEX", "APPLIED", "DB SIZE", "STATE SIZE",
	}}
	remarks := r.versions()
	for _, n := range r.Nodes {
		rows = append(rows, n.narrowCells())
		for _, remark := range n.remarks() {
			remarks = append(remarks, printable.Line(r.label(n)+": "+remark))
		}
	}
	table := screen.FitTable(printable.Table(rows))
	if len(remarks) == 0 {
		return table
	}
	return table + "\n" + screen.WrapAll(remarks)
}

// versions returns a line for each version, with the nodes that run it.
func (r Report) versions() (lines []string) {
	byVersion := func(n Node) (key, name string) { return shortVersion(n.Version), r.label(n) }
	for version, names := range groups(r.Nodes, byVersion) {
		lines = append(lines, printable.Line(names+": version "+version))
	}
	return lines
}

func (n Node) narrowCells() []string {
	var term, last, applied, dataSize, stateSize string
	if s := n.Raft; s != nil {
		term, last, applied = fmt.Sprint(s.Term), fmt.Sprint(s.Last), fmt.Sprint(s.Applied)
		dataSize = size.Format(s.DataBytes)
	}
	if n.hasStateSize() {
		stateSize = size.Format(*n.Raft.StateBytes)
	}
	cells := []string{
		n.Name, n.Address, n.role(), term, last, applied, dataSize, stateSize,
	}
	for i := range cells {
		cells[i] = cmp.Or(cells[i], "-")
	}
	return cells
}

// role combines the columns IS LEADER, IS LEARNER and MEMBERSHIP.
func (n Node) role() string {
	switch {
	case !n.leads():
		return string(n.Membership)
	case n.Membership == backend.RoleVoter:
		return "leader"
	}
	return string(n.Membership) + " (leader)"
}

// label identifies a node's row: by its name, with its address if the name is missing or ambiguous.
func (r Report) label(n Node) string {
	isNamesake := func(other Node) bool {
		return other.Name == n.Name && other.Address != n.Address
	}
	switch {
	case n.Name == "":
		return n.Address
	case n.Address != "" && slices.ContainsFunc(r.Nodes, isNamesake):
		return n.Name + " at " + n.Address
	}
	return n.Name
}
