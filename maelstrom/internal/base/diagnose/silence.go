// Package diagnose collects the evidence about a node program that does not reply, and lists the
// causes that fit it. Tests, searches and served clusters share it, so that they give one answer.
package diagnose

import (
	"fmt"
	"strings"

	"maelraft/maelstrom/internal/base/printable"
)

// maxShown is how many characters of an unfinished line are quoted.
const maxShown = 200

// Silence is the state of a node's streams while a reply is overdue.
type Silence struct {
	// Unfinished is the start of a line on stdout that has no newline.
	Unfinished []byte
	// Sent is how many bytes were written to stdin since the start of the process, and Unread how
	// many of them are still in the pipe. Both are 0 if the pipe cannot be inspected.
	Sent, Unread int64
	// Started reports that the process is known to have answered before.
	Started bool
}

// ReadNothing reports whether the node is known not to have read a single byte.
func (s Silence) ReadNothing() bool { return s.Unread > 0 && s.Unread >= s.Sent }

// Evidence describes what is wrong with the streams and what can cause that, or returns "".
func (s Silence) Evidence() string {
	var found []string
	if s.ReadNothing() {
		found = append(found, "It has not read any of its input: it is still starting, or it "+
			"does not read stdin. If it is compiled at each start, build it beforehand")
	} else if s.Unread > 0 {
		found = append(found, fmt.Sprintf("It has left %s of its input unread: it has stopped "+
			"reading stdin, is blocked in a handler, or is overloaded",
			printable.Count(s.Unread, "byte", "bytes")))
	}
	if len(s.Unfinished) > 0 {
		found = append(found, describeUnfinished(s.Unfinished))
	}
	return strings.Join(found, ". ")
}

func describeUnfinished(line []byte) string {
	text := "It has printed a line without a newline: it omits the newline, or has not flushed " +
		"the rest. The unfinished line"
	if encoding := Encoding(line); encoding != "" {
		text += " " + encoding + ", and"
	}
	return text + " is: " + printable.Shorten(printable.Line(string(line)), maxShown, "...")
}

// Explain returns the Evidence. Without any, it lists the causes that leave no trace in the
// streams, followed by those that the caller knows, each as a predicate such as "has no handler".
func (s Silence) Explain(more ...string) string {
	if evidence := s.Evidence(); evidence != "" {
		return evidence
	}
	causes := []string{"does not flush stdout after each line"}
	if !s.Started {
		// An empty pipe does not rule out a slow start: a wrapper may have read the input.
		causes = append(causes, "waits for the end of its input instead of reading line by line",
			"is still starting")
	}
	text := "Possible causes: it " + strings.Join(append(causes, more...), "; it ")
	if s.Sent > 0 {
		text = "Its input has been read. " + text
	}
	return text
}
