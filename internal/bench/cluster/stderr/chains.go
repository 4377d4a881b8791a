package stderr

import (
	"slices"
	"strings"
)

// Python prints an exception that was caught, then one of these lines, and then the exception that
// the program has raised next. Only the last of such a chain has ended the thread.
const (
	duringHandling = "During handling of the above exception, another exception occurred:"
	directCause    = "The above exception was the direct cause of the following exception:"
)

// chains finds the exception that such a line refers to.
type chains struct {
	recent []*exception // at most maxOverlap, the newest last
	caught []*exception // one of each kind, and at most maxOverlap
}

func (e *exception) wasCaught() bool { return e.link != "" }

// begin adds a trace that has just started.
func (c *chains) begin(e *exception) {
	c.recent = append(c.recent[max(len(c.recent)+1-maxOverlap, 0):], e)
}

// read handles a line of stderr.
func (c *chains) read(line string) {
	for _, link := range []string{duringHandling, directCause} {
		if !strings.HasSuffix(line, link) {
			continue
		}
		if e := c.above(); e != nil {
			if !c.isKnown(e) && len(c.caught) < maxOverlap {
				c.caught = append(c.caught, e)
			}
			e.link = link
		}
	}
}

// above returns the exception that a link refers to, or nil. That is the newest with a message,
// unless another thread has printed its own in between. One of a kind that was caught before is
// therefore preferred.
func (c *chains) above() (newest *exception) {
	for _, e := range slices.Backward(c.recent) {
		switch {
		case e.message == "" || e.interrupted || e.wasCaught():
		case c.isKnown(e):
			return e
		case newest == nil:
			newest = e
		}
	}
	return newest
}

// isKnown reports whether an exception like e was caught before.
func (c *chains) isKnown(e *exception) bool {
	hasOwnPlace := func(e *exception) bool { return e.hasPlace() && !e.interrupts }
	return slices.ContainsFunc(c.caught, func(other *exception) bool {
		if hasOwnPlace(e) && hasOwnPlace(other) && e.kind() != other.kind() {
			return false
		}
		return e.name() == other.name()
	})
}
