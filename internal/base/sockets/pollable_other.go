//go:build !linux

package sockets

import "os"

// pollable returns f: only Linux can open a pipe a second time.
func pollable(f *os.File, _ int) *os.File { return f }
