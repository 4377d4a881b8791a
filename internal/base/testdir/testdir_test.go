//go:build unix

package testdir

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newRoot gives the test a TMPDIR that does not exist yet, and returns the root in it.
func newRoot(t *testing.T) string {
	t.Setenv(Variable, "")
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	return filepath.Join(os.TempDir(), rootName())
}

func TestEachTestOfAProcessHasItsOwnDirectory(t *testing.T) {
	root := newRoot(t)
	one, err := New()
	must(t, err)
	other, err := New()
	must(t, err)
	if one == other || filepath.Dir(one) != root {
		t.Errorf("got %s and %s, want two directories in %s", one, other, root)
	}
	t.Setenv(Variable, one)
	if found, err := Find(); found != one {
		t.Errorf("the node found %q, %v; want %s", found, err, one)
	}
}

func TestOnlyTheFilesOfExitedTestersAreRemoved(t *testing.T) {
	exited := exec.Command("true")
	must(t, exited.Run())
	for _, start := range []func() (string, error){New, Find} {
		root := newRoot(t)
		stays := map[string]bool{
			fmt.Sprint(exited.Process.Pid): false, fmt.Sprint(exited.Process.Pid, "-A"): false,
			fmt.Sprint(os.Getpid()): true, fmt.Sprint(os.Getpid(), "-A"): true, "other": true,
		}
		for name := range stays {
			must(t, os.MkdirAll(filepath.Join(root, name, "node"), 0o700))
		}
		_, err := start()
		must(t, err)
		for name, want := range stays {
			if _, err := os.Stat(filepath.Join(root, name)); (err == nil) != want {
				t.Errorf("%s: want it to stay: %t, got %v", name, want, err)
			}
		}
	}
}

func TestRootMustBePrivate(t *testing.T) {
	for name, prepare := range map[string]func(root string) error{
		"open to others": func(root string) error {
			must(t, os.Mkdir(root, 0o700))
			return os.Chmod(root, 0o750)
		},
		"a link": func(root string) error { return os.Symlink(os.TempDir(), root) },
		"a file": func(root string) error { return os.WriteFile(root, nil, 0o600) },
	} {
		root := newRoot(t)
		must(t, os.Mkdir(os.TempDir(), 0o700))
		must(t, prepare(root))
		if path, err := New(); err == nil {
			t.Errorf("the root is %s, but New returned %s", name, path)
		}
	}
}
