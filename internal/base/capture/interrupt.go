package capture

import (
	"errors"
	"io"
)

// ErrStopped is driver.ErrStopped.
var ErrStopped = errors.New("driver: stopped")

// Stoppable returns a writer that fails with ErrStopped once stopping is closed, even for a write
// of zero bytes.
func Stoppable(to io.Writer, stopping <-chan struct{}) io.Writer { return stoppable{to, stopping} }

type stoppable struct {
	to       io.Writer
	stopping <-chan struct{}
}

func (w stoppable) Write(b []byte) (int, error) {
	select {
	case <-w.stopping:
		return 0, ErrStopped
	default:
		return w.to.Write(b)
	}
}

// probing is a writer that fails when an empty write to probed does. That is how the
// driver's Stop interrupts a stream whose bytes do not reach the driver yet.
type probing struct{ to, probed io.Writer }

func (p probing) Write(b []byte) (int, error) {
	if _, err := p.probed.Write(nil); err != nil {
		return 0, err
	}
	return p.to.Write(b)
}
