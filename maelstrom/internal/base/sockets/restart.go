package sockets

import (
	"errors"
	"fmt"
)

// CheckRestart returns an error if a running node would not return from a restart, with the files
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
	if err := c.checkWithPeers(next); err != nil {
		return fmt.Errorf("would be cut off after a restart: %w", err)
	}
	return nil
}

// checkWithPeers returns an error if peers are known to reject other Credentials. Only Watch asks
// them, so the answer counts only if it is about the same files.
func (c *Credentials) checkWithPeers(next *Credentials) error {
	if err := next.CheckAsCaller(); err != nil {
		return err
	}
	files, _ := next.load()
	var last rejection
	if err := c.ReloadError(); errors.As(err, &last) && last.files.equal(files) {
		return err
	}
	return nil
}
