// Package python finds the interpreter for tests that run nodes written in Python.
package python

import (
	"errors"
	"os/exec"
	"sync"
	"testing"
)

// The python3 in PATH may be a wrapper, such as pyenv's, which takes several times as long to start
// as the interpreter itself.
var find = sync.OnceValues(func() ([]byte, error) {
	return exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output()
})

// Require returns the path of the interpreter. It skips the test if Python is not installed.
func Require(t testing.TB) string {
	t.Helper()
	path, err := find()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("python3 is not installed")
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(path)
}
