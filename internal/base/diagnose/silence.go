// Package diagnose collects the evidence about a node program that does not reply. Tests, searches
// and served clusters share it, so that they give one answer. It names a cause only if the evidence
// leaves no other.
package diagnose

import (
	"encoding/json"
	"fmt"
	"strings"

	"maelraft/internal/base/printable"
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
	// Lines is how many complete lines the process has printed.
	Lines int64
}

// ReadNothing reports whether the node is known not to have read a single byte.
func (s Silence) ReadNothing() bool { return s.Unread > 0 && s.Unread >= s.Sent }

// Evidence describes what is wrong with the streams, or returns "".
func (s Silence) Evidence() string {
	var found []string
	if s.ReadNothing() {
		found = append(found, "It has not read any of its input")
	} else if s.Unread > 0 {
		found = append(found, fmt.Sprintf("It has left %s of its input unread",
			printable.Count(s.Unread, "byte", "bytes")))
	}
	if len(s.Unfinished) > 0 {
		found = append(found, describeUnfinished(s.Unfinished))
	}
	return strings.Join(found, ". ")
}

func describeUnfinished(line []byte) string {
	text := "It has printed a line without a newline. The unfinished line"
	if json.Valid(line) && line[0] == '{' {
		text = "It has printed a whole message, but not the newline that must end it. " +
			"The unfinished line"
	}
	if encoding := Encoding(line); encoding != "" {
		text += " " + encoding + ", and"
	}
	return text + " is: " + printable.Shorten(printable.Line(string(line)), maxShown, "...")
}

// Explain returns the Evidence. Without any, it says what the node has read and printed.
func (s Silence) Explain() string {
	if evidence := s.Evidence(); evidence != "" {
		return evidence
	}
	text := "Nothing has arrived on its stdout"
	if s.Lines > 0 {
		text = fmt.Sprintf("It has printed %s in all", printable.Count(s.Lines, "line", "lines"))
	}
	if s.Sent > 0 {
		text = "Its input has been read. " + text
	}
	return text
}
