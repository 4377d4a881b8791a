package backup

import (
	"fmt"
	"io"
	"os"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/size"
)

// progressInterval is the time between two updates of a progress line.
const progressInterval = 200 * time.Millisecond

// Progress is a writer that counts bytes, and shows the count on one line of a terminal.
type Progress struct {
	Terminal io.Writer // nil shows nothing
	Label    string
	Total    int64 // 0 if it is not known

	bytes   int64
	shownAt time.Time
	line    printable.StatusLine
}

// NewProgress returns a Progress that is shown on stderr if that is a terminal.
func NewProgress(label string, total int64) *Progress {
	p := &Progress{Label: label, Total: total}
	if printable.IsTerminal(os.Stderr) {
		p.Terminal = os.Stderr
	}
	return p
}

// Write implements io.Writer. It never fails.
func (p *Progress) Write(b []byte) (int, error) {
	p.bytes += int64(len(b))
	if p.Terminal == nil || time.Since(p.shownAt) < progressInterval {
		return len(b), nil
	}
	p.shownAt = time.Now()
	line := p.Label + ": " + size.Format(p.bytes)
	if p.Total > 0 {
		line += fmt.Sprintf(" of %s (%d%%)", size.Format(p.Total), 100*p.bytes/p.Total)
	}
	p.line.Show(p.Terminal, line)
	return len(b), nil
}

// Clear removes the line.
func (p *Progress) Clear() { p.line.Erase(p.Terminal) }
