//go:build !linux

package maelstrom

import "os"

// pollable returns stdin: only Linux can open a pipe a second time.
func pollable(stdin *os.File) *os.File { return stdin }
