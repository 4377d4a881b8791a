package campaign

import (
	"fmt"
	"io"
	"strings"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
)

const (
	// terminalPeriod is how often the status line on a terminal is rewritten.
	terminalPeriod = time.Second
	// logPeriod is the longest silence in a log. CI systems end jobs that print nothing.
	logPeriod = time.Minute
	// maxFinding is the length in bytes above which a line of progress omits sentences.
	maxFinding = 120
)

// progress prints the progress of a campaign. A log gets a line for each test. A terminal gets a
// line for each test that is not valid, and below them a status line. Write errors are ignored:
// there is nowhere to report them.
type progress struct {
	w        io.Writer
	terminal bool
	begun    time.Time
	ticker   *time.Ticker // ticks when status is due
	line     printable.StatusLine
}

func newProgress(w io.Writer, terminal bool) *progress {
	period := logPeriod
	if terminal {
		period = terminalPeriod
	}
	return &progress{w: w, terminal: terminal, begun: time.Now(), ticker: time.NewTicker(period)}
}

// finished reports the outcome that has just been added to s.
func (p *progress) finished(s Summary, o Outcome) {
	if p.terminal && o.Verdict == checker.Valid {
		return
	}
	if !p.terminal {
		p.ticker.Reset(logPeriod)
	}
	line := fmt.Sprintf("[%d/%d] seed %d: %s", len(s.Outcomes), s.Seeds.Count(), o.Seed, o.label())
	if o.Verdict != checker.Valid && o.Finding != "" {
		line += ": " + firstSentences(o.Finding)
	}
	p.line.Erase(p.w)
	_ = printable.Print(p.w, printable.Line(line)+"\n")
}

// firstSentences returns the sentences of a finding that fit maxFinding, and at least one.
func firstSentences(finding string) string {
	for len(finding) > maxFinding {
		end := strings.LastIndex(finding, ". ")
		if end < 0 {
			break
		}
		finding = finding[:end+1]
	}
	return finding
}

// status prints the counts so far, and an estimate of the remaining time.
func (p *progress) status(s Summary, running int) {
	done, all, elapsed := len(s.Outcomes), s.Seeds.Count(), time.Since(p.begun)
	line := fmt.Sprintf("[%d/%d] %d not valid, %d running, %v elapsed",
		done, all, done-s.Valid, running, elapsed.Round(time.Second))
	if done > 0 {
		minutes := elapsed.Minutes() * float64(all-uint64(done)) / float64(done)
		line += fmt.Sprintf(", about %.0f min to go", max(minutes, 1))
	}
	if !p.terminal {
		_, _ = fmt.Fprintln(p.w, line)
		return
	}
	p.line.Show(p.w, line)
}

func (p *progress) stop() {
	p.ticker.Stop()
	p.line.Erase(p.w)
}
