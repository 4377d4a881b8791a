//go:build !linux

package proc

import (
	"os"
	"syscall"
)

// readOwn and readAll use ps, because macOS has no /proc.
var readOwn, readAll = readPS, readPS

// proportionalSize counts shared pages in full, because only Linux divides them among processes.
func proportionalSize(e entry) int64 { return e.memory }

// ownProgram returns a path by which a child can run this program, and the child's ExtraFiles.
func ownProgram() (path string, files []*os.File) {
	path, _ = os.Executable() // without it, the guard kills only its group
	return path, nil
}

// killWithParent does nothing, because only Linux has a parent-death signal.
func killWithParent(*syscall.SysProcAttr) {}
