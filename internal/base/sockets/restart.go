package sockets

import (
	"context"
	"errors"
	"fmt"
)

// ErrRestartUnknown says that the check of the files has no result, so a restart is not safe yet.
var ErrRestartUnknown = errors.New("is not known to return from a restart")

var errCutOff = errors.New("would be cut off after a restart")

// CheckRestart returns an error unless a running node would return from a restart, with the files
// as they are now and the same command line. That is not the same as a refused renewal: a node also
// refuses a certificate that lacks a host of its clients, and a restart is the way to give that up.
// The Credentials must be those of NodeCredentials.
func (c *Credentials) CheckRestart(h Holder) error {
	next := NodeCredentials(c.dir, h.Name) // a start also chooses the directory again
	if err := next.Check(h.Name, h.Address); err != nil {
		return fmt.Errorf("would not start again: %w", err)
	}
	if h.IsAlone() {
		return nil
	}
	if err := next.CheckAsCaller(); err != nil {
		return fmt.Errorf("%w: %w", errCutOff, err)
	}
	files, _ := next.load()
	if c.isAccepted(files) {
		return nil
	}
	switch err := c.askPeers(context.Background(), files, h); {
	case err == nil:
		return nil
	case errors.As(err, new(rejection)):
		return fmt.Errorf("%w: %s: %w", errCutOff, next.certificate, err)
	case errors.As(err, new(CertificateError)): // the node would reject the peer
		return fmt.Errorf("%w: %w", errCutOff, err)
	default:
		return fmt.Errorf("%w: cannot try its new certificate files on %w", ErrRestartUnknown, err)
	}
}

func (c *Credentials) isAccepted(files *certificates) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return files.equal(c.accepted)
}
