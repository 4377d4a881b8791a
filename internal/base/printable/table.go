package printable

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"
)

// This file fits tables, which are lines whose cells are aligned and at least two spaces apart.

const (
	cellGap = "  "
	// maxCell is the width beyond which a table's last column counts as text. Wrapping suits text
	// better than splitting the table does.
	maxCell = 28
)

// Table escapes the cells of some rows, and aligns them.
func Table(rows [][]string) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, len(cellGap), ' ', 0)
	for _, cells := range rows {
		fmt.Fprintln(table, Line(strings.Join(cells, "\t")))
	}
	_ = table.Flush() // a Builder cannot fail
	return text.String()
}

// tableLength returns how many of the first lines have several cells.
func tableLength(lines []string) int {
	for i, line := range lines {
		if !strings.Contains(strings.TrimSpace(line), cellGap) {
			return i
		}
	}
	return len(lines)
}

// FitTable is Fit for a text that is one table, however wide its cells are. An empty line separates
// the parts, and no line is wider than the screen.
func (s Screen) FitTable(table string) string {
	if s.Holds(table) {
		return table
	}
	var parts []string
	rows := strings.Split(strings.TrimSuffix(table, "\n"), "\n")
	for _, part := range splitColumns(rows, s.Columns) {
		parts = append(parts, s.WrapAll(part))
	}
	return strings.Join(parts, "\n")
}

// splitTable splits a table that is too wide. It returns other lines unchanged.
func splitTable(rows []string, columns int) []string {
	widest := maxWidth(rows)
	if widest <= columns || len(rows) < 2 {
		return rows
	}
	starts := columnStarts(rows, widest)
	if len(starts) < 3 || widest-starts[len(starts)-1] > maxCell {
		return rows
	}
	return slices.Concat(splitColumns(rows, columns)...)
}

// splitColumns turns a table into several, each with the first column and as many others as fit.
func splitColumns(rows []string, columns int) (tables [][]string) {
	widest := maxWidth(rows)
	starts := columnStarts(rows, widest)
	if len(starts) < 2 {
		return [][]string{rows}
	}
	starts = append(starts, widest+len(cellGap))
	for from := 1; from < len(starts)-1; {
		to := from + 1
		for to+1 < len(starts) && starts[1]+starts[to+1]-starts[from]-len(cellGap) <= columns {
			to++
		}
		var table []string
		for _, row := range rows {
			part := between(row, 0, starts[1]) + between(row, starts[from], starts[to])
			table = append(table, strings.TrimRight(part, " "))
		}
		tables, from = append(tables, table), to
	}
	return tables
}

func maxWidth(lines []string) (widest int) {
	for _, line := range lines {
		widest = max(widest, Width(line))
	}
	return widest
}

// columnStarts returns the positions at which text follows a gap that all rows have.
func columnStarts(rows []string, widest int) (starts []int) {
	used := make([]bool, widest+1)
	for _, row := range rows {
		column := 0
		for _, r := range row {
			next := advance(column, r)
			for ; column < next; column++ {
				used[column] = used[column] || r != ' '
			}
		}
	}
	for column := range used {
		if used[column] && !slices.Contains(used[max(column-len(cellGap), 0):column], true) {
			starts = append(starts, column)
		}
	}
	return starts
}

// between returns the part of a row from one position up to another.
func between(row string, from, to int) string {
	row, _ = cut(row, to)
	_, part := cut(row, from)
	return part
}
