//go:build !linux

package proc

import "os"

// Pollable returns f: only Linux can open a pipe a second time.
func Pollable(f *os.File, _ int) *os.File { return f }
