//go:build !unix

package proc

import (
	"errors"
	"os"
	"os/exec"
)

// Windows has no process groups and no ps. Only the program itself is killed, and its use of memory
// and CPU is unknown.

// Supported reports whether this system can pause a process, measure it and find its descendants.
const Supported = false

// LostReader reports whether a file is a pipe whose other end has been closed. That is unknown.
func LostReader(*os.File) bool { return false }

func (family) kill(*table) error          { return nil }
func (family) stop(*table) ([]int, error) { return nil, errors.ErrUnsupported }
func resume([]int)                        {}

func isolate(*exec.Cmd, int)     {}
func inodes([]*os.File) []uint64 { return nil }
func hasWriter(*os.File) bool    { return false }
func isReadable(*os.File) bool   { return true }

type guard struct{}

func startGuard(string) guard { return guard{} }
func (guard) pid() int        { return 0 }
func (guard) watch(family)    {}
func (guard) release()        {}
