package result

import (
	"io"
	"time"

	"maelraft/internal/bench/figures"
)

// Story is the input for report.html. Unit tests can build one without running nodes.
type Story struct {
	*figures.Facts
	Result     Result
	Conditions []string
	Command    string // repeats the test
	Challenge  string // the challenge or stage that the test belongs to, or ""
	// Lesson is the title of a lesson. If it is set, the player leads the page, starts at the first
	// caption and pauses at each one.
	Lesson   string
	Captions []Caption
	// Virtual marks a run in virtual time, whose captions are its actions. The page lists them, the
	// player pauses at each one, and there are no measurements of performance.
	Virtual bool
	// Needs says which events such a run needs for its finding, or is "".
	Needs string
	// Crash is the exit of a node that has ended the run, or nil.
	Crash *Crash
	// LacksVerdict reports that an error has left the run without a verdict.
	LacksVerdict bool
	// Messages reads messages.jsonl, or is nil if there is none.
	Messages io.Reader
}

// Crash is the unplanned exit of a node.
type Crash struct {
	Node string
	At   time.Duration // since the first operation
}

// Caption is a text that the player shows from a point in time until the next caption.
type Caption struct {
	At   time.Duration // since the first operation
	Text string        // what to watch
	Code string        // the function that has the rule, or ""
}

// IsNarrated reports whether the player starts at the first caption, and pauses at each one.
func (s Story) IsNarrated() bool { return s.Lesson != "" || s.Virtual }
