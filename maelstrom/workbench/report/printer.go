package report

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/clock"
)

// progressPeriod is the time between two progress lines.
const progressPeriod = 5 * time.Second

// Printer writes for a person. It escapes control characters, because much of what it prints comes
// from nodes and files. Safe for concurrent use.
type Printer struct {
	mu       sync.Mutex
	w        io.Writer
	quiet    bool
	terminal bool
	width    int // of the rewritten line on the terminal, 0 if there is none
}

// NewPrinter returns a printer that says only the verdict if it is quiet.
func NewPrinter(w io.Writer, quiet bool) *Printer {
	p := &Printer{w: w, quiet: quiet}
	if f, ok := w.(*os.File); ok {
		info, err := f.Stat()
		p.terminal = err == nil && info.Mode()&os.ModeCharDevice != 0
	}
	return p
}

// Say prints a line unless the printer is quiet. Newlines in args are escaped.
func (p *Printer) Say(format string, args ...any) {
	if !p.quiet {
		p.line(plain.Sprintf(format, args...))
	}
}

// Warn prints a warning.
func (p *Printer) Warn(text string) { p.Say("%s", text) }

// line prints a line, quiet or not. There is nobody to tell if that fails.
func (p *Printer) line(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.width > 0 {
		_, _ = fmt.Fprintf(p.w, "\r%s\r", strings.Repeat(" ", p.width))
		p.width = 0
	}
	_, _ = fmt.Fprintln(p.w, plain.Lines(text))
}

// status shows how far a test is: on a terminal by rewriting one line.
func (p *Printer) status(text string) {
	if !p.terminal {
		p.line(text)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	_, _ = fmt.Fprintf(p.w, "\r%-*s", p.width, text)
	p.width = max(p.width, len(text))
}

// Progress is how far a test is.
type Progress struct {
	At, Limit      time.Duration
	Invoked, Ended int
	Messages       string // words on those between nodes
}

// Progress shows how far the test is until ctx ends.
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
		p.status(fmt.Sprintf("%5.0f s, %v to go: %d operations, %d waiting, %.0f answered per second%s",
			now.At.Seconds(), left, now.Invoked, now.Invoked-now.Ended, rate, now.Messages))
		last = now
	}
}
