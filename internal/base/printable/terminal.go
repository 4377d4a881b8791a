package printable

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// IsTerminal reports whether a reader or writer is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// IsNullDevice reports whether a file is the null device.
func IsNullDevice(f *os.File) bool {
	info, err := f.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return err == nil && nullErr == nil && os.SameFile(info, null)
}

// Color is the escape sequence that selects a color on a terminal. The zero value selects none.
type Color string

// The colors of verdicts, in bold.
const (
	Red    Color = "\x1b[1;31m"
	Green  Color = "\x1b[1;32m"
	Yellow Color = "\x1b[1;33m"
)

// Paint returns text in the color. It must follow any escaping, which would disarm the color.
func (c Color) Paint(text string) string {
	if c == "" {
		return text
	}
	return string(c) + text + "\x1b[0m"
}

// ColorAllowed reports whether the environment allows color on a terminal: NO_COLOR is unset or
// empty, and TERM names a terminal that interprets escape sequences.
func ColorAllowed() bool {
	term := os.Getenv("TERM")
	return os.Getenv("NO_COLOR") == "" && term != "" && term != "dumb"
}

// StatusLine is a line of a terminal that is rewritten in place. The zero value is a line that is
// not shown. Write errors are ignored: there is nowhere to report them. It is not safe for
// concurrent use.
type StatusLine struct {
	width int // of the longest text since the last Erase
}

// interruptEcho is what a terminal prints after the line when the user presses Ctrl-C.
const interruptEcho = "^C"

// Show replaces the line with text. A carriage return only goes back to the start of a row, so the
// text is shortened to one row: first by its last comma-separated parts, and then anywhere.
func (s *StatusLine) Show(terminal io.Writer, text string) {
	text, room := Line(text), statusRoom(terminal)
	for Width(text) > room && strings.Contains(text, ", ") {
		text = text[:strings.LastIndex(text, ", ")]
	}
	text, _ = cut(text, room)
	s.width = min(max(s.width, Width(text)), room)
	_, _ = fmt.Fprintf(terminal, "\r%s%s", text, strings.Repeat(" ", s.width-Width(text)))
}

// Erase removes the line, if it is shown, with the "^C" that may follow it.
func (s *StatusLine) Erase(terminal io.Writer) {
	if s.width > 0 {
		width := min(s.width, statusRoom(terminal)) + len(interruptEcho)
		_, _ = fmt.Fprintf(terminal, "\r%s\r", strings.Repeat(" ", width))
		s.width = 0
	}
}

// statusRoom returns how wide a status line may be. The last column stays free, because some
// terminals start a new row as soon as it is filled.
func statusRoom(terminal io.Writer) int {
	return max(cmp.Or(ScreenOf(terminal), usualScreen).Columns-len(interruptEcho)-1, 1)
}
