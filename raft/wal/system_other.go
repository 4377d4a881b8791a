//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package wal

import (
	"fmt"
	"io/fs"
	"runtime"
)

// noLocks makes every directory unusable on a system without flock. A lock file would survive a
// kill, and then either block the restart or have to be declared stale by guessing. A wrong guess
// lets two processes overwrite each other's acknowledged data, so there is no fallback.
var noLocks = fmt.Errorf("a data directory cannot be used on %s: the system has no flock. "+
	"Run the node without a data directory, or on Linux, macOS or a BSD; on Windows, use WSL",
	runtime.GOOS)

// deleted is never called.
func deleted(fs.FileInfo) bool { return false }

// isFull is never called.
func isFull(error) bool { return false }
