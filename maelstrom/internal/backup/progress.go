package backup

import (
	"fmt"
	"io"
	"os"
	"time"
)

// progressInterval is the time between two updates of a progress line.
const progressInterval = 200 * time.Millisecond

// eraseLine returns the cursor to the start of its line, and clears that.
const eraseLine = "\r\x1b[K"

// Progress is a writer that counts bytes, and shows the count on one line of a terminal.
type Progress struct {
	Terminal io.Writer // nil shows nothing
	Label    string
	Total    int64 // 0 if it is not known

	bytes   int64
	shownAt time.Time
}

// NewProgress returns a Progress that is shown on stderr if that is a terminal.
func NewProgress(label string, total int64) *Progress {
	p := &Progress{Label: label, Total: total}
	if IsTerminal(os.Stderr) {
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
	line := p.Label + ": " + formatBytes(p.bytes)
	if p.Total > 0 {
		line += fmt.Sprintf(" of %s (%d%%)", formatBytes(p.Total), 100*p.bytes/p.Total)
	}
	fmt.Fprint(p.Terminal, eraseLine+line)
	return len(b), nil
}

// Clear removes the line.
func (p *Progress) Clear() {
	if !p.shownAt.IsZero() {
		fmt.Fprint(p.Terminal, eraseLine)
	}
}

// IsTerminal reports whether a file is a character device other than the null device.
func IsTerminal(f *os.File) bool {
	info, err := f.Stat()
	if err != nil || info.Mode()&os.ModeCharDevice == 0 {
		return false
	}
	null, err := os.Stat(os.DevNull)
	return err != nil || !os.SameFile(info, null)
}

func formatBytes(n int64) string {
	if n < 1<<20 {
		return fmt.Sprintf("%d bytes", n)
	}
	return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
}
