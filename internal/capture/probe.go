package capture

import (
	"bytes"
	"io"
)

// A probe is a capture that only serves the check in loss.go, so that a fault shows at the write
// that causes it.

// maxProbeBytes is the largest state that is probed.
const maxProbeBytes = 1 << 20

// firstWrites ends the wait for data in a machine whose memory never shows any.
const firstWrites = 1000

// ShouldProbe follows each write, and reports whether that has given Probe something to check. It
// looks only at the last write of a batch, except while it waits for the first snapshot with data,
// which the rest of the batch may drain.
func (s *Source) ShouldProbe(endsBatch bool) bool {
	l := s.loss
	if l == nil || l.isSettled || l.isLarge {
		return false
	}
	l.pause--
	l.writes++
	awaitsData := len(l.isEncoded) == 0 && l.writes <= firstWrites
	if l.pause >= 0 || !endsBatch && !awaitsData {
		return false
	}
	return s.alive.Load() == nil && l.hasQuestions(s.machine)
}

// Probe captures the state only to check it, and returns nil or an error that matches ErrLoss. Any
// other failure is left for the next snapshot to report.
func (s *Source) Probe(mayStream bool) error {
	var snapshot bytes.Buffer
	limited := &Writer{To: &limitedWriter{&snapshot, maxProbeBytes}}
	if s.unchecked(s.machine).Begin(mayStream).Write(limited) != nil {
		s.loss.isLarge = true
		return nil
	}
	return s.loss.check(s, snapshot.Bytes(), mayStream)
}

// checkBeforeCapture returns the error of a capture whose bytes come later, when the machine's
// memory has changed.
func (s *Source) checkBeforeCapture(mayStream bool) error {
	l := s.loss
	if l.isSettled || l.isLarge || !l.hasQuestions(s.machine) {
		return l.omission
	}
	return s.Probe(mayStream)
}

// limitedWriter fails once it has got too many bytes.
type limitedWriter struct {
	to   io.Writer
	left int
}

func (w *limitedWriter) Write(b []byte) (int, error) {
	if w.left -= len(b); w.left < 0 {
		return 0, io.ErrShortWrite
	}
	return w.to.Write(b)
}
