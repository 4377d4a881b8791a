package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"maelraft/internal/testkit/mutant"
)

// suite has test binaries that contain some bugs. The environment selects the active one.
type suite struct {
	dir    string // temporary
	flags  string // the environment variable with the flags of the go command
	passes map[catcher]func() error
}

// verdict is the result of testing a bug.
type verdict struct {
	bug    bug
	word   string
	detail string // what the tests printed
}

const caughtWord = "caught"

// newSuite compiles the tests of the bugs into a directory.
func newSuite(ctx context.Context, dir string, bugs []bug) (*suite, error) {
	isSelected := func(b bug) string { return fmt.Sprintf("mutant.Force(%d, true, false)", b.number) }
	overlay, err := writeOverlay(dir, bugs, isSelected)
	if err != nil {
		return nil, err
	}
	flags, err := exec.CommandContext(ctx, "go", "env", "GOFLAGS").Output()
	if err != nil {
		return nil, err
	}
	s := &suite{dir: dir, passes: map[catcher]func() error{}}
	s.flags = fmt.Sprintf("GOFLAGS=%s '%s'", strings.TrimSpace(string(flags)), overlay)
	packages := map[string]bool{}
	for _, b := range bugs {
		for _, c := range b.tests {
			packages[c.pkg] = true
			s.passes[c] = sync.OnceValue(func() error { return s.passesWithout(ctx, c) })
		}
	}
	for pkg := range packages {
		err := compile(ctx, "test", "-c", "-vet=off", "-ldflags=-s -w", overlay,
			"-o", s.binary(pkg), "./"+pkg)
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *suite) binary(pkg string) string {
	return filepath.Join(s.dir, strings.ReplaceAll(pkg, "/", "-")+".test")
}

// compile runs the go command.
func compile(ctx context.Context, args ...string) error {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = append(os.Environ(), "GOGC=400") // the compiler is faster with fewer collections
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("a bug does not compile: %w\n%s", err, out)
	}
	return nil
}

// try runs the tests of a bug with that bug. They must pass without it.
func (s *suite) try(ctx context.Context, b bug) verdict {
	v := verdict{bug: b, word: caughtWord}
	for _, c := range b.tests {
		if err := s.passes[c](); err != nil {
			return verdict{bug: b, word: "BAD TEST", detail: err.Error()}
		}
		out, err := s.test(ctx, c, b.number)
		if err == nil {
			v.word = "SURVIVED"
			v.detail += fmt.Sprintf("%v passes\n", c)
		}
		v.detail += out
	}
	return v
}

// passesWithout returns nil if a test exists and passes without any bug.
func (s *suite) passesWithout(ctx context.Context, c catcher) error {
	out, err := s.test(ctx, c, 0)
	if err != nil {
		return fmt.Errorf("%v fails without the bug: %w\n%s", c, err, out)
	}
	if !strings.Contains(out, "--- PASS: "+c.test) {
		return fmt.Errorf("there is no test %v", c)
	}
	return nil
}

// test runs one test in its package's directory, as go test does, with the bug of a number. A test
// that builds the program gets the bug in that too.
func (s *suite) test(ctx context.Context, c catcher, number int) (string, error) {
	// The test's own timeout fires first, and prints where it hangs.
	ctx, cancel := context.WithTimeout(ctx, *limit+5*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, s.binary(c.pkg),
		"-test.run=^"+c.test+"$", "-test.v", "-test.failfast", "-test.timeout="+limit.String())
	cmd.Dir = c.pkg
	cmd.Env = append(os.Environ(), s.flags, fmt.Sprintf("%s=%d", mutant.Selected, number))
	out, err := cmd.CombinedOutput()
	return string(out), err
}
