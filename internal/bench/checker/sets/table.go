package sets

import (
	"fmt"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/history"
)

// maxColumns is how many elements a table has.
const maxColumns = 8

// whoLacks returns a table of the first of some lost elements, with the time at which each node
// first returned them. The nodes that lack the most come first. The elements must be all
// acknowledged, or all only read. total counts the lost elements of all tables.
func (s *strict) whoLacks(lost history.Ranges, total int, last []Read) *checker.Table {
	t := &checker.Table{Head: []string{s.noun}}
	given := checker.Row{Name: "acknowledged at"}
	if len(lost.And(s.onlyRead)) > 0 {
		given.Name = "first read at"
	}
	var adds []origin
	for element := range lost.All() {
		if len(adds) == maxColumns {
			break
		}
		a := s.originOf(element)
		adds = append(adds, a)
		t.Head = append(t.Head, fmt.Sprint(element))
		given.Cells = append(given.Cells, checker.Cell{Text: ms(a.known).String()})
	}
	t.Caption = fmt.Sprintf("Lost %ss, %d of %d: when each node first returned them in a read.",
		s.noun, len(adds), total)
	lacks := map[string]int{} // number of missing elements, by node
	for _, end := range last {
		row := checker.Row{Name: end.Node}
		for _, a := range adds {
			cell := s.since(a, end)
			row.Cells = append(row.Cells, cell)
			if cell.Wrong {
				lacks[row.Name]++
			}
		}
		t.Rows = append(t.Rows, row)
	}
	slices.SortStableFunc(t.Rows,
		func(a, b checker.Row) int { return lacks[b.Name] - lacks[a.Name] })
	t.Rows = slices.Insert(t.Rows, 0, given)
	return t
}

// since returns the table cell for one element and one node: when the node first returned the
// element, or why it lacks it at the end.
func (s *strict) since(add origin, end Read) checker.Cell {
	first := s.firstWith(add.Element, end)
	hasAcknowledged := end.Node == add.Node && !s.onlyRead.Has(add.Element)
	switch has := end.Elements.Has(add.Element); {
	case has && hasAcknowledged:
		return checker.Cell{Text: "acknowledged"}
	case has:
		return checker.Cell{Text: ms(s.reads[first].Returned).String()}
	case first >= 0 || hasAcknowledged:
		return checker.Cell{Text: "lost it", Wrong: true}
	case slices.Contains(s.Apart(add.Node, add.at), end.Node):
		return checker.Cell{Text: "never (partitioned)", Wrong: true}
	default:
		return checker.Cell{Text: "never", Wrong: true}
	}
}

// chart plots the number of known elements that each read lacked, by node.
func (s *strict) chart() *checker.Chart {
	lines := make([]checker.Line, len(s.Nodes))
	known := s.known()
	for _, r := range s.reads {
		given := known.before(r.Invoked.Index)
		if i := slices.Index(s.Nodes, r.Node); i >= 0 {
			lines[i].Name = r.Node
			lines[i].Add(r.Invoked.Time, float64(known.size-r.Elements.And(given).Len()))
		}
	}
	return &checker.Chart{
		Title: fmt.Sprintf("Missing %ss by node", s.noun),
		Note: fmt.Sprintf("Each point counts what is missing from a read, but was acknowledged "+
			"or read before it. If a line ends above 0, that node still lacks some %ss at the end.",
			s.noun),
		Axis: fmt.Sprintf("missing %ss", s.noun), Lines: lines,
	}
}
