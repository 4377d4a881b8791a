//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package flock

import (
	"errors"
	"os"
)

// Lock fails, because the system has no flock.
func Lock(*os.File, Kind) error { return errors.ErrUnsupported }

// Unlock has no lock to release.
func Unlock(*os.File) {}
