// Package testdir finds the temporary directory of a test. The bench puts the nodes' working
// directories there, and maelraft's node its log if it has no data directory.
//
// Maelstrom restarts a killed node with the same arguments, and names neither a directory nor the
// test. It runs one test at a time, so the directory is named after its process (tester.go). A
// tester that runs several at a time names a directory for each in Variable.
//
//	TMPDIR/maelraft-UID-NAMESPACE/PID           under Maelstrom
//	TMPDIR/maelraft-UID-NAMESPACE/PID-RANDOM    under maelraft test
//
// Maelstrom ends a test with SIGKILL, and a tester may be killed too. So each test removes the
// directories of the testers that have exited.
package testdir

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Variable is the environment variable in which a tester may name the directory of one test.
const Variable = "MAELRAFT_TMPDIR"

// New returns a value of Variable for a test that this process runs. The directory is created when
// it is first needed, and the caller removes it after the test.
func New() (string, error) {
	return inRoot(fmt.Sprintf("%d-%s", os.Getpid(), rand.Text()))
}

// Find returns the directory of the test in which this process is a node. It may not exist yet, and
// may hold the files of the tester's previous test.
func Find() (string, error) {
	if path := os.Getenv(Variable); path != "" {
		return path, nil
	}
	pid := tester()
	if pid == 0 {
		return "", errors.New("the tester's process is not visible, as from a container")
	}
	return inRoot(strconv.Itoa(pid))
}

// inRoot prepares the directory for all tests of this user, and returns the path of a name in it.
func inRoot(name string) (string, error) {
	root, err := filepath.Abs(filepath.Join(os.TempDir(), rootName()))
	if err != nil {
		return "", err
	}
	if err := makePrivate(root); err != nil {
		return "", err
	}
	removeLeftovers(root)
	return filepath.Join(root, name), nil
}

// rootName includes the PID namespace, because containers that share a temporary directory can have
// different processes with one ID.
func rootName() string {
	namespace, _ := os.Readlink("/proc/self/ns/pid") // only Linux has it
	return fmt.Sprintf("maelraft-%d-%s", os.Getuid(), strings.Trim(namespace, "pid:[]"))
}

// makePrivate creates a directory that only this user can use. Its name is predictable, so another
// user may have taken it.
func makePrivate(path string) error {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return err
	}
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if !info.IsDir() || !isPrivate(info) {
		return fmt.Errorf("%s is not a private directory of this user", path)
	}
	return nil
}

// removeLeftovers removes the directories of the testers that have exited. After an error, the next
// test tries again.
func removeLeftovers(root string) {
	entries, _ := os.ReadDir(root)
	for _, entry := range entries {
		number, _, _ := strings.Cut(entry.Name(), "-")
		if pid, err := strconv.Atoi(number); err == nil && hasExited(pid) {
			_ = os.RemoveAll(filepath.Join(root, entry.Name()))
		}
	}
}

func hasExited(pid int) bool {
	p, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer p.Release()
	return errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
