package printable

import (
	"io"
	"os"
	"strings"
	"unicode"

	"golang.org/x/term"
	"golang.org/x/text/width"
)

// Screen is the size of a terminal. The zero value stands for a pipe or a file, which any text fits.
type Screen struct{ Columns, Rows int }

// usualScreen is assumed for a terminal that does not report its size.
var usualScreen = Screen{Columns: 80, Rows: 24}

// ScreenOf returns the current size of the terminal to which w writes, or else the zero Screen. A
// writer that embeds a Screen counts as a terminal of that size.
func ScreenOf(w io.Writer) Screen {
	if sized, ok := w.(interface{ size() Screen }); ok {
		return sized.size()
	}
	f, ok := w.(*os.File)
	if !ok || !IsTerminal(f) {
		return Screen{}
	}
	columns, rows, err := term.GetSize(int(f.Fd()))
	if err != nil || columns <= 0 || rows <= 0 {
		return usualScreen
	}
	return Screen{columns, rows}
}

func (s Screen) size() Screen { return s }

// IsTerminal reports whether s is not the zero Screen.
func (s Screen) IsTerminal() bool { return s.Columns > 0 }

// Holds reports whether no line of text is wider than the screen.
func (s Screen) Holds(text string) bool {
	return !s.IsTerminal() || maxWidth(strings.Split(text, "\n")) <= s.Columns
}

// Height returns how many rows text takes, if the terminal itself breaks the lines that are too wide.
func (s Screen) Height(text string) (rows int) {
	for line := range strings.Lines(text) {
		rows++
		if s.IsTerminal() {
			rows += max(Width(strings.TrimSuffix(line, "\n"))-1, 0) / s.Columns
		}
	}
	return rows
}

// Print writes text to w, fitted to its screen.
func Print(w io.Writer, text string) error {
	_, err := io.WriteString(w, ScreenOf(w).Fit(text))
	return err
}

// tabStop is the distance between a terminal's tab stops.
const tabStop = 8

// Width returns how many columns a line takes.
func Width(line string) (columns int) {
	for _, r := range line {
		columns = advance(columns, r)
	}
	return columns
}

// advance returns the column of the cursor after it has printed r in the given column.
func advance(column int, r rune) int {
	if r == '\t' {
		return column + tabStop - column%tabStop
	}
	if unicode.In(r, unicode.Mn, unicode.Me, unicode.Cf) {
		return column
	}
	if kind := width.LookupRune(r).Kind(); kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		return column + 2
	}
	return column + 1
}

// cut splits a line after the last character that fits the given number of columns.
func cut(line string, columns int) (fits, rest string) {
	column := 0
	for i, r := range line {
		if column = advance(column, r); column > columns {
			return line[:i], line[i:]
		}
	}
	return line, ""
}
