// Package evidence has the lines that show a finding. A display selects them by their kinds and
// their operations, and only then turns them into text.
package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/bench/history"
)

// Kind says what a line is about.
type Kind int

// The kinds of lines.
const (
	Remark    Kind = iota // a sentence of the bench, or any line of a stored run
	Operation             // what an operation did or returned
	Message               // between nodes, in the proof of a broken rule of Raft
	Step                  // of a schedule in virtual time
	Omitted               // it stands for Count other lines

	// A transcript is a Request, and the lines that follow from it.
	Request
	Call       // a message that belongs to the request
	UnsureCall // one that may belong to another request or to a timer
	Reply      // or its absence
	OmittedCalls
	Legend // of the unsure calls

	// These quote a node's stderr.
	Exception  // of a node that has kept running
	LogHeading // it precedes a log without an exception, whose end matters most
	LogLine
	LogSummary // an exception or the last line, after the lines of a trace
	LogGist    // the LogSummary of what has ended the process
)

// Line is one line of evidence. results.json has only its String.
type Line struct {
	Kind Kind
	// Op is the operation that the line describes, or whose messages it has. It may be nil.
	Op *history.Op
	// Node and At say where and when it happened. Node is "" if that is unknown.
	Node string
	At   time.Duration
	// Wrong marks the operation or the message that the finding blames, or one of a pair.
	Wrong bool
	// Count is the number of lines that an omission stands for.
	Count int
	// Label precedes Text, which then has a node's own words.
	Label, Text string
}

// Remarkf returns a sentence that is about no single operation.
func Remarkf(format string, args ...any) Line { return Line{Text: fmt.Sprintf(format, args...)} }

// Of returns a line that describes an operation.
func Of(op *history.Op, format string, args ...any) Line {
	text := fmt.Sprintf(format, args...)
	return Line{Kind: Operation, Op: op, Node: op.Node, At: op.Invoked.Time, Text: text}
}

// String returns the line as every output shows it.
func (l Line) String() string {
	switch l.Kind {
	case Omitted:
		return fmt.Sprintf("... and %d more", l.Count)
	case Request:
		return fmt.Sprintf("%.3f s  %s", l.At.Round(time.Millisecond).Seconds(), l.Text)
	case Call, Reply:
		return "  | " + l.Text
	case UnsureCall:
		return "  ? " + l.Text
	case OmittedCalls:
		return fmt.Sprintf("  | (%d more lines)", l.Count)
	case Legend:
		return "  (? may belong to another request or to a timer)"
	case Exception:
		return l.Node + " printed on stderr: " + l.Text
	case LogLine:
		return "  " + l.Text
	}
	return l.Label + l.Text
}

// Is reports whether the line has one of some kinds.
func (l Line) Is(kinds ...Kind) bool { return slices.Contains(kinds, l.Kind) }

// MarshalText returns the text of the line.
func (l Line) MarshalText() ([]byte, error) { return []byte(l.String()), nil }

// UnmarshalText makes a stored line a Remark.
func (l *Line) UnmarshalText(text []byte) error {
	*l = Line{Text: string(text)}
	return nil
}

// Quoter is an error whose text ends with some lines of a node's stderr.
type Quoter interface {
	error
	Quoted() Lines
}

// Lines is the evidence of one finding.
type Lines []Line

// OfKind returns a line for each text.
func OfKind(kind Kind, texts ...string) (all Lines) {
	for _, text := range texts {
		all = append(all, Line{Kind: kind, Text: text})
	}
	return all
}

// Remarks returns a Remark for each text.
func Remarks(texts ...string) Lines { return OfKind(Remark, texts...) }

// Strings returns the text of each line.
func (all Lines) Strings() (texts []string) {
	for _, l := range all {
		texts = append(texts, l.String())
	}
	return texts
}

// Recall returns a line for each text: the known one that has this text, or else a Remark.
func Recall(texts []string, known Lines) (all Lines) {
	byText := map[string]Line{}
	for _, l := range known {
		byText[l.String()] = l
	}
	for _, text := range texts {
		all = append(all, cmp.Or(byText[text], Line{Text: text}))
	}
	return all
}

// Index returns that of the first line with one of some kinds, or -1.
func (all Lines) Index(kinds ...Kind) int {
	return slices.IndexFunc(all, func(l Line) bool { return l.Is(kinds...) })
}

// Without returns the lines of all other kinds.
func (all Lines) Without(kinds ...Kind) Lines {
	return slices.DeleteFunc(slices.Clone(all), func(l Line) bool { return l.Is(kinds...) })
}
