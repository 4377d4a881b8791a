package main

import (
	"context"
	"encoding/json"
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

// parts lists the files and directories that bugs change and their tests read.
var parts = []string{
	"go.mod", "go.sum", "main.go", "internal", "raft", "kv", "maelstrom", "docs/course/solutions",
}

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

// build runs go build or go test in the original, with the changed files of the copy laid over it,
// and returns what it printed. Go's cache then has every package that the bug does not affect.
func (t *tree) build(ctx context.Context, verb string, args ...string) (string, error) {
	changed := map[string]string{}
	for _, file := range t.touched {
		changed[filepath.Join(t.root, file)] = filepath.Join(t.dir, file)
	}
	text, err := json.Marshal(map[string]any{"Replace": changed})
	overlay := filepath.Join(t.tests, "overlay.json")
	if err == nil {
		err = os.WriteFile(overlay, text, 0o644)
	}
	if err != nil {
		return err.Error(), err
	}
	cmd := exec.CommandContext(ctx, "go", append([]string{verb, "-overlay", overlay}, args...)...)
	cmd.Dir = t.root
	cmd.Env = append(os.Environ(), "GOGC=400") // the compiler is faster with fewer collections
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

// compile builds the test binary of a package. The one without a bug is built only once.
func (t *tree) compile(ctx context.Context, pkg string) (program, out string, err error) {
	program = filepath.Join(t.tests, strings.ReplaceAll(pkg, "/", "-")+".test")
	if len(t.touched) > 0 {
		program = filepath.Join(t.tests, "mutant.test")
	} else if _, err := os.Stat(program); err == nil {
		return program, "", nil
	}
	out, err = t.build(ctx, "test", "-c", "-vet=off", "-ldflags=-s -w", "-o", program, "./"+pkg)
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
