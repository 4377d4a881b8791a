package report

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/clock"
)

// progressPeriod is the time between two progress lines.
const progressPeriod = 5 * time.Second

// Printer writes the terminal output. It escapes control characters, because much of what it prints
// comes from nodes and files. It is safe for concurrent use.
type Printer struct {
	mu       sync.Mutex
	w        io.Writer
	log      io.Writer // gets a copy of each line, or is nil
	quiet    bool
	terminal bool
	progress printable.StatusLine
}

// NewPrinter returns a printer. If quiet is set, it prints only the verdict.
func NewPrinter(w io.Writer, quiet bool) *Printer {
	return &Printer{w: w, quiet: quiet, terminal: printable.IsTerminal(w)}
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
func (p *Printer) line(text string) { p.colouredLine("", text) }

// colouredLine is line with a colour, which only a terminal gets.
func (p *Printer) colouredLine(colour printable.Colour, text string) {
	if !p.terminal || !printable.ColourAllowed() {
		colour = ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress.Erase(p.w)
	_, _ = fmt.Fprintln(p.w, colour.Paint(printable.Lines(text)))
	if p.log != nil {
		_, _ = fmt.Fprintln(p.log, printable.Lines(text))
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
