package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// tree is a copy of the module to which bugs are applied.
type tree struct {
	root    string // the original
	dir     string // the copy
	tests   string // the directory for test binaries
	passes  map[catcher]error
	touched []string // files changed by the current bug
}

// verdict is the result of testing a bug.
type verdict struct {
	bug    bug
	word   string
	detail string        // what the tests or the compiler printed
	took   time.Duration // test time, without compilation
}

const caughtWord = "caught"

// parts lists the files and directories that are needed to build and test the copy.
var parts = []string{"go.mod", "go.sum", "main.go", "raft", "kv", "maelstrom", "scripts/short"}

func moduleRoot(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return "", fmt.Errorf("go list -m: %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}

func newTree(root string) (*tree, error) {
	dir, err := os.MkdirTemp("", "maelraft-gallery-")
	if err != nil {
		return nil, err
	}
	t := &tree{root: root, dir: filepath.Join(dir, "tree"), tests: filepath.Join(dir, "tests"), passes: map[catcher]error{}}
	for _, p := range parts {
		if err := t.copy(p); err != nil {
			t.remove()
			return nil, err
		}
	}
	return t, os.MkdirAll(t.tests, 0o755)
}

func (t *tree) remove() { _ = os.RemoveAll(filepath.Dir(t.dir)) }

// copy copies a file or directory from the original, replacing it in the tree.
func (t *tree) copy(part string) error {
	from, to := filepath.Join(t.root, part), filepath.Join(t.dir, part)
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	info, err := os.Stat(from)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return os.CopyFS(to, os.DirFS(from))
	}
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o644)
}

// run runs a command in the tree and returns what it printed.
func (t *tree) run(ctx context.Context, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = t.dir
	// Keep git from finding a repository above the copy.
	cmd.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(t.dir))
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// mutate applies a bug to the copy.
func (t *tree) mutate(b bug) error {
	for _, e := range b.edits {
		file, err := e.apply(t.dir)
		if err != nil {
			return err
		}
		t.touched = append(t.touched, strings.TrimPrefix(file, t.dir))
	}
	return nil
}

// revert restores the files that mutate changed.
func (t *tree) revert() error {
	var errs []error
	for _, file := range t.touched {
		errs = append(errs, t.copy(file))
	}
	t.touched = nil
	return errors.Join(errs...)
}

// try applies a bug, runs its tests and reverts it. The tests must pass without the bug.
func (t *tree) try(ctx context.Context, b bug) (v verdict) {
	for _, c := range b.tests {
		if err := t.passesWithout(ctx, c); err != nil {
			return verdict{bug: b, word: "BAD TEST", detail: err.Error()}
		}
	}
	defer func() {
		if err := t.revert(); err != nil {
			v = verdict{bug: b, word: "NOT REVERTED", detail: err.Error()}
		}
	}()
	if err := t.mutate(b); err != nil {
		return verdict{bug: b, word: "DOES NOT APPLY", detail: err.Error()}
	}
	v = verdict{bug: b, word: caughtWord}
	for _, c := range b.tests {
		program, out, err := t.compile(ctx, c.pkg)
		if err != nil {
			return verdict{bug: b, word: "DOES NOT COMPILE", detail: out}
		}
		start := time.Now()
		out, err = t.test(ctx, program, c)
		v.took += time.Since(start)
		if err == nil {
			v.word, v.detail = "SURVIVED", fmt.Sprintf("%s%v passes\n%s", v.detail, c, out)
		} else {
			v.detail += out
		}
	}
	return v
}

// passesWithout returns nil if a test exists and passes without any bug. It caches the result.
func (t *tree) passesWithout(ctx context.Context, c catcher) error {
	if err, known := t.passes[c]; known {
		return err
	}
	program, out, err := t.compile(ctx, c.pkg)
	if err == nil {
		out, err = t.test(ctx, program, c)
	}
	switch {
	case err != nil:
		err = fmt.Errorf("%v fails without the bug: %w\n%s", c, err, out)
	case !strings.Contains(out, "--- PASS: "+c.test):
		err = fmt.Errorf("there is no test %v", c)
	}
	t.passes[c] = err
	return err
}

// compile builds the test binary of a package.
func (t *tree) compile(ctx context.Context, pkg string) (program, out string, err error) {
	program = filepath.Join(t.tests, strings.ReplaceAll(pkg, "/", "-")+".test")
	out, err = t.run(ctx, "go", "test", "-c", "-vet=off", "-trimpath", "-ldflags=-s -w", "-o", program, "./"+pkg)
	return program, out, err
}

// test runs one test in its package's directory, as go test does.
func (t *tree) test(ctx context.Context, program string, c catcher) (string, error) {
	// The test's own timeout fires first, and prints where it hangs.
	ctx, cancel := context.WithTimeout(ctx, *limit+5*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, "-test.run=^"+c.test+"$", "-test.v", "-test.failfast", "-test.timeout="+limit.String())
	cmd.Dir = filepath.Join(t.dir, c.pkg)
	out, err := cmd.CombinedOutput()
	return string(out), err
}
