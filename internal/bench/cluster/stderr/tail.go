package stderr

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/evidence"
)

// maxLine is how many bytes of a line a Tail keeps.
const maxLine = 4 << 10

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
func (t *Tail) Lines() []string { return showAll(t.lines) }

// Quote returns the lines that an error shows of a node's stderr, or nil if that is empty. They
// start with the last exception if there is one, and then end with a summary, which stays on the
// screen however long the trace is.
func (t *Tail) Quote() evidence.Lines {
	e := t.last
	if e == nil {
		return QuoteLines(t.Lines())
	}
	all := evidence.Remarks("Its stderr from the last exception on:")
	all = append(all, evidence.OfKind(evidence.LogLine, showAll(e.lines)...)...)
	add := func(kind evidence.Kind, label, text string) {
		all = append(all, evidence.Line{Kind: kind, Label: label, Text: text})
	}
	if rest := e.length - len(e.lines); rest > 0 {
		add(evidence.LogLine, "", "("+printable.Count(rest, "line follows", "lines follow")+")")
	}
	end := t.lines[len(t.lines)-1]
	if e.gap > 0 && end != e.message && end != "" && end == strings.TrimLeft(end, " \t") {
		add(evidence.LogGist, "Its last line: ", Show([]byte(end)))
	}
	if t.first.String() != e.String() { // one thread's panic often causes another's
		add(evidence.LogSummary, "Its first exception: ", t.first.String())
	}
	if e.hasEnded() { // it may have been caught
		label := fmt.Sprintf("Its last exception (%d lines before the end): ", e.gap)
		add(evidence.LogSummary, label, e.String())
	} else {
		add(evidence.LogGist, "Its last exception: ", e.String())
	}
	return all
}

// QuoteLines returns the quotation of last lines that are safe to print, or nil if there are none.
func QuoteLines(lines []string) evidence.Lines {
	if len(lines) == 0 {
		return nil
	}
	heading := evidence.OfKind(evidence.LogHeading, "Its last stderr lines:")
	return append(heading, evidence.OfKind(evidence.LogLine, lines...)...)
}

// Summary returns the summary that ends a quotation, or the whole quotation if it has none.
func Summary(quotation evidence.Lines) evidence.Lines {
	return quotation[max(0, quotation.Index(evidence.LogSummary, evidence.LogGist)):]
}

// Gist returns the most telling line of a text that ends with a quotation: the exception that has
// ended the process, or else the last line.
func Gist(lines evidence.Lines) string {
	for _, l := range slices.Backward(lines) {
		if l.Kind == evidence.LogGist {
			return l.Text
		}
	}
	return strings.TrimSpace(lines[len(lines)-1].String())
}

func showAll(lines []string) (all []string) {
	for _, line := range lines {
		all = append(all, Show([]byte(line)))
	}
	return all
}
