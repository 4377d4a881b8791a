// Package terminal prints the progress and the result of a test, for a terminal or a pipe.
package terminal

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/clock"
)

// progressPeriod is the time between two progress lines.
const progressPeriod = 5 * time.Second

// Printer writes the terminal output. It escapes control characters, because much of what it prints
// comes from nodes and files, and it fits each line to a terminal. It is safe for concurrent use.
type Printer struct {
	mu       sync.Mutex
	w        io.Writer
	log      io.Writer // gets a copy of each line, or is nil
	quiet    bool
	terminal bool
	verbatim bool
	progress printable.StatusLine
	rows     int // that the lines so far take on the terminal

	omittedEvents int    // since the last line that the terminal has kept
	lastOmitted   string // the last of these events
}

// NewPrinter returns a printer. If quiet is set, it prints only the verdict.
func NewPrinter(w io.Writer, quiet bool) *Printer {
	return &Printer{w: w, quiet: quiet, terminal: printable.ScreenOf(w).IsTerminal()}
}

// Verbatim makes the printer write the same lines to a terminal as to a pipe, except for the
// progress. Call it before the first line.
func (p *Printer) Verbatim() { p.verbatim = true }

// Brief reports whether the printer writes to a terminal, which gets no details.
func (p *Printer) Brief() bool { return p.terminal && !p.verbatim }

// screen returns the size to which the output is fitted.
func (p *Printer) screen() printable.Screen {
	if !p.Brief() {
		return printable.Screen{}
	}
	return printable.ScreenOf(p.w)
}

// CopyTo makes the printer write each further line to log as well, except for the progress lines
// that a terminal overwrites.
func (p *Printer) CopyTo(log io.Writer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.log = log
}

// Say prints a line unless the printer is quiet. Newlines in args are escaped.
func (p *Printer) Say(format string, args ...any) {
	if !p.quiet {
		p.line(printable.Sprintf(format, args...))
	}
}

// Doing says what the program is busy with. A terminal shows it in place of the progress.
func (p *Printer) Doing(format string, args ...any) {
	if p.Brief() && !p.quiet {
		p.status(printable.Sprintf(format, args...))
	} else {
		p.Say(format, args...)
	}
}

// Clear removes the progress from a terminal, before another printer writes to it.
func (p *Printer) Clear() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress.Erase(p.w)
}

// endRows is how many rows the summary and the answer of a valid test with faults need at least.
const endRows = 12

// Event says what has just happened in a test. A terminal keeps the line only while a valid test
// would still fit its screen. It shows the later ones in place of the progress, and counts them
// before the next line that it keeps.
func (p *Printer) Event(format string, args ...any) {
	if p.quiet {
		return
	}
	text := printable.Sprintf(format, args...)
	if p.omitEvent(text, p.fits(text, endRows+1)) { // the count may need a row
		p.status(text)
	} else {
		p.line(text)
	}
}

// omitEvent reports whether an event is omitted, and then counts it. The list has no gaps, so a
// short event does not follow an omitted one.
func (p *Printer) omitEvent(text string, fits bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if fits && p.omittedEvents == 0 {
		return false
	}
	p.omittedEvents, p.lastOmitted = p.omittedEvents+1, text
	return true
}

// endOfEvents returns the row that the omitted events are owed, or "". A single event takes the
// place of its count if it fits. The caller holds the mutex.
func (p *Printer) endOfEvents() string {
	s := p.screen()
	switch {
	case p.omittedEvents == 0:
		return ""
	case p.omittedEvents == 1 && s.Holds(p.lastOmitted):
		return p.lastOmitted + "\n"
	}
	count := printable.Count(p.omittedEvents, "more event", "more events")
	if row := evidenceIndent + "(" + count + " in the report)"; s.Holds(row) {
		return row + "\n"
	}
	return evidenceIndent + "(" + count + ")\n"
}

// promptRows are the rows of the command that has started the program, and of the next prompt.
const promptRows = 2

// fits reports whether the screen has room for all lines so far, for text, and for more rows.
func (p *Printer) fits(text string, more int) bool {
	s := p.screen()
	p.mu.Lock()
	defer p.mu.Unlock()
	rows := p.rows + s.Height(p.endOfEvents()) + s.Height(s.Fit(text)+"\n")
	return !s.IsTerminal() || rows+more+promptRows <= s.Rows
}

// Warn prints a warning.
func (p *Printer) Warn(text string) { p.Say("%s", text) }

// Alert prints a warning that the user must see. If the printer is quiet, or writes elsewhere than
// to this process's own output, as in a campaign, stderr gets the warning too.
func (p *Printer) Alert(text string) {
	p.Warn(text)
	if ownOutput := p.w == os.Stdout || p.w == os.Stderr; p.quiet || !ownOutput {
		NewPrinter(os.Stderr, false).Warn(text)
	}
}

// line prints a line, even if the printer is quiet. Write errors are ignored: there is nowhere to
// report them.
func (p *Printer) line(text string) { p.write("", p.screen().Fit(printable.Lines(text))) }

// write prints escaped text as it is, and a newline. Only a terminal gets the color.
func (p *Printer) write(color printable.Color, text string) {
	if !p.terminal || !printable.ColorAllowed() {
		color = ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress.Erase(p.w)
	events := p.endOfEvents()
	p.omittedEvents = 0
	p.rows += p.screen().Height(events + text + "\n")
	_, _ = fmt.Fprintln(p.w, events+color.Paint(text))
	if p.log != nil {
		_, _ = fmt.Fprintln(p.log, events+text)
	}
}

// status prints a progress line. On a terminal, it overwrites the previous one.
func (p *Printer) status(text string) {
	if !p.terminal {
		p.line(text)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress.Show(p.w, text)
}

// Progress is a snapshot of a running test.
type Progress struct {
	At, Limit      time.Duration
	Invoked, Ended int
	Messages       string // suffix that describes the messages between nodes
}

// Progress prints the result of look periodically until ctx is canceled.
func (p *Printer) Progress(ctx context.Context, look func() Progress) {
	if p.quiet {
		return
	}
	period := progressPeriod
	if p.terminal {
		period = time.Second
	}
	last := Progress{}
	for clock.Sleep(ctx, period) {
		now := look()
		rate := float64(now.Ended-last.Ended) / (now.At - last.At).Seconds()
		left := max(now.Limit-now.At, 0).Round(time.Second)
		p.status(fmt.Sprintf("%5.0f s, %v to go: %d operations, %d in flight, %.0f completed per second%s",
			now.At.Seconds(), left, now.Invoked, now.Invoked-now.Ended, rate, now.Messages))
		last = now
	}
}
