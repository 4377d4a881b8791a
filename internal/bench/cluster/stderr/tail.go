package stderr

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
)

// maxLine is how many bytes of a line a Tail keeps.
const maxLine = 4 << 10

// The headings of a quotation.
const (
	lastException  = "Its last exception"
	firstException = "Its first exception"
	lastLine       = "Its last line: "
	fromException  = "Its stderr from the last exception on:"
	// LastLines precedes a log without an exception, whose end matters most.
	LastLines = "Its last stderr lines:"
)

// Tail keeps what is worth quoting of a process's stderr: the last lines, and the first and the
// last exception. It reads all lines as they come, because a Go program that crashes may print
// thousands after the cause. The zero value is ready to use.
type Tail struct {
	lines      []string
	current    *exception // the one that began last
	last       *exception // the last with a trace
	first      *exception // the first with a trace, unless the program was handling it
	overlap    overlap
	chains     chains
	unfinished []byte
	started    func(*exception) // is called for each, if it is set
}

// Add reads a line, which has no newline.
func (t *Tail) Add(text []byte) {
	line := strings.TrimSuffix(string(text[:min(len(text), maxLine)]), "\r")
	if len(t.lines) == TailLines {
		t.lines = slices.Delete(t.lines, 0, 1)
	}
	t.lines = append(t.lines, line)
	if !t.overlap.complete(line) && startsException(line, t.current) {
		t.current = &exception{}
		t.overlap.begin(t.current)
		t.chains.begin(t.current)
		if t.started != nil {
			t.started(t.current)
		}
	}
	if t.current == nil {
		return
	}
	t.current.add(line)
	t.chains.read(line)
	switch {
	case t.current.hasTrace() && (t.last == nil || t.first.link == duringHandling):
		t.first, t.last = t.current, t.current
	case t.current.hasTrace():
		t.last = t.current
	case t.last != nil:
		t.last.add(line)
	}
}

// Write reads any part of stderr. It never fails.
func (t *Tail) Write(text []byte) (int, error) {
	for part := range bytes.Lines(text) {
		part, ends := bytes.CutSuffix(part, []byte("\n"))
		t.unfinished = append(t.unfinished, part[:min(len(part), maxLine-len(t.unfinished))]...)
		if ends {
			t.Add(t.unfinished)
			t.unfinished = t.unfinished[:0]
		}
	}
	return len(text), nil
}

// Flush reads a last line that Write has got without a newline.
func (t *Tail) Flush() {
	if len(t.unfinished) > 0 {
		t.Add(t.unfinished)
		t.unfinished = nil
	}
}

// Lines returns the last lines, safe to print.
func (t *Tail) Lines() []string { return showAll("", t.lines) }

// Quote returns the lines that an error shows of a node's stderr, or nil if that is empty. They
// start with the last exception if there is one, and then end with a summary, which stays on the
// screen however long the trace is.
func (t *Tail) Quote() []string {
	e := t.last
	if e == nil {
		return QuoteLines(t.Lines())
	}
	all := append([]string{fromException}, showAll("  ", e.lines)...)
	if rest := e.length - len(e.lines); rest > 0 {
		all = append(all, "  ("+printable.Count(rest, "line follows", "lines follow")+")")
	}
	end := t.lines[len(t.lines)-1]
	if e.gap > 0 && end != e.message && end != "" && end == strings.TrimLeft(end, " \t") {
		all = append(all, lastLine+Show([]byte(end)))
	}
	if t.first.String() != e.String() { // one thread's panic often causes another's
		all = append(all, firstException+": "+t.first.String())
	}
	heading := lastException
	if e.hasEnded() { // it may have been caught
		heading += fmt.Sprintf(" (%d lines before the end)", e.gap)
	}
	return append(all, heading+": "+e.String())
}

// IsSummary reports whether a line belongs to the summary that ends a quotation.
func IsSummary(line string) bool {
	return strings.HasPrefix(line, lastLine) || strings.HasPrefix(line, firstException) ||
		strings.HasPrefix(line, lastException)
}

// Summary returns the summary that ends a quotation, or the whole quotation if it has none.
func Summary(quotation []string) []string {
	return quotation[max(0, slices.IndexFunc(quotation, IsSummary)):]
}

// QuoteLines returns the quotation of last lines that are safe to print, or nil if there are none.
func QuoteLines(lines []string) []string {
	if len(lines) == 0 {
		return nil
	}
	all := []string{LastLines}
	for _, line := range lines {
		all = append(all, "  "+line)
	}
	return all
}

// Gist returns the most telling line of a text that ends with a quotation: the exception that has
// ended the process, or else the last line.
func Gist(lines []string) string {
	for _, line := range slices.Backward(lines) {
		for _, heading := range []string{lastException + ": ", lastLine} {
			if gist, found := strings.CutPrefix(line, heading); found {
				return gist
			}
		}
	}
	return strings.TrimSpace(lines[len(lines)-1])
}

func showAll(indent string, lines []string) (all []string) {
	for _, line := range lines {
		all = append(all, indent+Show([]byte(line)))
	}
	return all
}
