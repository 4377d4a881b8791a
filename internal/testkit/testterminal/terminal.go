// Package testterminal shows tests what a terminal of 80x24 makes of a program's output.
package testterminal

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/width"
)

// The size of the screen.
const (
	Columns = 80
	Rows    = 24
)

// Terminal is what a terminal shows after some output, including the rows that have scrolled away.
// It knows the few control sequences that a progress line and colors need.
type Terminal struct {
	rows []terminalRow
	x, y int // the cursor; x is Columns after a character in the last column
}

type terminalRow struct {
	cells       []string // the second cell of a wide character is ""
	wrapped     bool     // the text goes on in the next row, because it did not fit
	overwritten []string // the earlier texts, which were erased or written over
}

func (r terminalRow) String() string { return strings.TrimRight(strings.Join(r.cells, ""), " ") }

var controlSequence = regexp.MustCompile(`^\x1b\[([0-9;?]*)([A-Za-z])`)

// Emulate returns the terminal after the output, or an error for a control that it does not know.
func Emulate(output string) (*Terminal, error) {
	t := &Terminal{rows: make([]terminalRow, 1)}
	for output != "" {
		if m := controlSequence.FindStringSubmatch(output); m != nil {
			if !t.control(m[1], m[2]) {
				return nil, fmt.Errorf("unknown control sequence %q", m[0])
			}
			output = output[len(m[0]):]
			continue
		}
		c, size := utf8.DecodeRuneInString(output)
		switch {
		case c == '\r':
			t.x = 0
		case c == '\n': // the terminal's driver adds the carriage return
			t.x = 0
			t.down()
		case unicode.IsControl(c):
			return nil, fmt.Errorf("unknown control character at %.20q", output)
		default:
			t.put(c)
		}
		output = output[size:]
	}
	return t, nil
}

// control applies a control sequence, and reports whether it is known.
func (t *Terminal) control(argument, command string) bool {
	switch {
	case command == "m": // colors
	case command == "K" && argument == "2":
		t.eraseFrom(0)
	case command == "K" && (argument == "" || argument == "0"):
		t.eraseFrom(t.x)
	case command == "A":
		n, _ := strconv.Atoi(argument) // the default is 1
		t.y = max(t.y-max(n, 1), 0)
	default:
		return false
	}
	return true
}

func (t *Terminal) eraseFrom(x int) {
	if r := &t.rows[t.y]; x < len(r.cells) {
		t.recordOverwritten()
		r.cells, r.wrapped = r.cells[:x], false
	}
}

// recordOverwritten records the cursor's row, and the row from which its text has wrapped.
func (t *Terminal) recordOverwritten() {
	record := func(r *terminalRow) { r.overwritten = append(r.overwritten, r.String()) }
	record(&t.rows[t.y])
	if t.y > 0 && t.rows[t.y-1].wrapped {
		record(&t.rows[t.y-1])
	}
}

func (t *Terminal) down() {
	if t.y++; t.y == len(t.rows) {
		t.rows = append(t.rows, terminalRow{})
	}
}

func (t *Terminal) put(c rune) {
	cells := []string{string(c)}
	kind := width.LookupRune(c).Kind()
	if kind == width.EastAsianWide || kind == width.EastAsianFullwidth {
		cells = append(cells, "")
	}
	if t.x+len(cells) > Columns {
		t.rows[t.y].wrapped, t.x = true, 0
		t.down()
	}
	r := &t.rows[t.y]
	if t.x == 0 && len(r.cells) > 0 {
		t.recordOverwritten()
	}
	for len(r.cells) < t.x+len(cells) {
		r.cells = append(r.cells, " ")
	}
	t.x += copy(r.cells[t.x:], cells)
}

// firstVisible returns the index of the screen's top row. The cursor's row is the last one, and
// gets the shell's prompt.
func (t *Terminal) firstVisible() int { return max(len(t.rows)-Rows, 0) }

// Screen returns the rows that are visible.
func (t *Terminal) Screen() string {
	var text strings.Builder
	for _, r := range t.rows[t.firstVisible():] {
		fmt.Fprintln(&text, r)
	}
	return text.String()
}

// Output returns all lines, including those that have scrolled away.
func (t *Terminal) Output() string {
	var texts []string
	for _, l := range t.linesFrom(0) {
		texts = append(texts, strings.TrimRight(l.text, " "))
	}
	return strings.Join(texts, "\n")
}

// A line is what the program printed up to a newline.
type line struct {
	text string
	rows int
}

// linesFrom returns the lines from a row on.
func (t *Terminal) linesFrom(first int) []line {
	var lines []line
	var current line
	for _, r := range t.rows[first:] {
		current.text += strings.Join(r.cells, "")
		current.rows++
		if !r.wrapped {
			lines, current = append(lines, current), line{}
		}
	}
	return lines
}

var number = regexp.MustCompile(`[\d.,]+`)

// leftovers returns the rows that differ only in their numbers from a text that was overwritten in
// or above them: a progress line has left them behind.
func (t *Terminal) leftovers() []string {
	shape := func(text string) string { return Flatten(number.ReplaceAllString(text, "0")) }
	var left []string
	overwritten := map[string]bool{}
	for _, r := range t.rows {
		for _, old := range r.overwritten {
			overwritten[shape(old)] = true
		}
		if r.String() != "" && overwritten[shape(r.String())] {
			left = append(left, r.String())
		}
	}
	return left
}

// Flatten replaces each run of white space by one space.
func Flatten(text string) string { return strings.Join(strings.Fields(text), " ") }

// pasteable matches the lines that may be wider than the terminal, because a line break would
// damage them: the command, and a path that stands alone or after a label or a flag.
var pasteable = regexp.MustCompile(`^Repeat: |^\s*([\w ()]+: +|--\S+ )?\S*/\S*( \\)?$`)

// CheckLayout returns an error if a line is too wide, if a progress line has stayed behind, or if
// no line on the screen starts with one of the labels.
func (t *Terminal) CheckLayout(labels ...string) error {
	for _, l := range t.linesFrom(0) {
		if l.rows > 1 && !pasteable.MatchString(l.text) {
			return fmt.Errorf("a line takes %d rows: %.100s", l.rows, l.text)
		}
	}
	if left := t.leftovers(); len(left) > 0 {
		return fmt.Errorf("%d rows of progress stay behind, such as %q", len(left), left[0])
	}
	for _, label := range labels {
		if !strings.Contains("\n"+t.Screen(), "\n"+label) {
			return fmt.Errorf("no line on the screen starts with %q", label)
		}
	}
	return nil
}

// Scrolled reports whether a row has left the screen.
func (t *Terminal) Scrolled() bool { return t.firstVisible() > 0 }

// Text returns the lines on the screen as one, with single spaces. It joins the rows of a line that
// was too wide, and the lines that a backslash continues.
func (t *Terminal) Text() string {
	var texts []string
	for _, l := range t.linesFrom(t.firstVisible()) {
		texts = append(texts, strings.TrimSuffix(l.text, ` \`))
	}
	return Flatten(strings.Join(texts, " "))
}
