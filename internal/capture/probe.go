package capture

import (
	"bytes"
	"io"
)

// A probe is a capture that only serves the check in loss.go, so that a fault shows at the write
// that causes it.

// maxProbeBytes is the largest state that is probed.
const maxProbeBytes = 1 << 20

// ShouldProbe follows each batch of writes, and reports whether Probe has something to check.
func (s *Source) ShouldProbe(writes int) bool {
	l := s.loss
	if l == nil {
		return s.extension != nil
	}
	l.hasWrites = true
	if l.isSettled || l.isLarge {
		return false
	}
	l.pause -= writes
	return l.pause < 0 && s.alive.Load() == nil && l.hasQuestions(s.machine)
}

// Probe captures the state only to check it, and returns nil or an error that matches ErrLoss. Any
// other failure is left for the next snapshot to report.
func (s *Source) Probe(mayStream bool) error {
	if s.extension != nil {
		return s.extension.check()
	}
	snapshot, err := s.unchecked(s.machine).smallSnapshot(mayStream)
	if err != nil {
		s.loss.isLarge = true
		return nil
	}
	return s.loss.check(s, snapshot, mayStream)
}

// checkBeforeCapture returns the error of a capture whose bytes come later, when the machine's
// memory has changed.
func (s *Source) checkBeforeCapture(mayStream bool) error {
	switch l := s.loss; {
	case l == nil && s.extension == nil:
		return nil
	case l != nil && (l.isLarge || !l.needsSnapshot(s.machine)):
		return l.omission
	}
	return s.Probe(mayStream)
}

// needsSnapshot reports whether the check can learn anything from a snapshot of the current state.
func (l *lossCheck) needsSnapshot(m Machine) bool {
	return l.doubtsRestore() || !l.isSettled && l.hasQuestions(m)
}

// smallSnapshot returns the state, unless that has more than maxProbeBytes.
func (s *Source) smallSnapshot(mayStream bool) ([]byte, error) {
	var snapshot bytes.Buffer
	err := s.Begin(mayStream).Write(&Writer{To: &limitedWriter{&snapshot, maxProbeBytes}})
	return snapshot.Bytes(), err
}

// limitedWriter fails once it has got too many bytes.
type limitedWriter struct {
	to   io.Writer
	left int
}

func (w *limitedWriter) Write(b []byte) (int, error) {
	w.left -= len(b)
	if w.left < 0 {
		return 0, io.ErrShortWrite
	}
	return w.to.Write(b)
}
