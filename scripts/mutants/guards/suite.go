package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"maelraft/internal/testkit/mutant"
)

// suite has test binaries that contain all mutants.
type suite struct {
	dir   string  // temporary
	tests []*test // after profile, the fastest first
}

// test is a top-level test, and what it does without a mutant.
type test struct {
	pkg, name    string
	cpu, elapsed time.Duration
	profile      []byte // see mutant.Profile
}

func (t *test) String() string { return t.pkg + " " + t.name }

func (t *test) matches(pattern *regexp.Regexp) bool {
	return pattern.MatchString(t.name) || pattern.MatchString(t.String())
}

// reaches reports whether a mutant would have changed the value of its condition in the test.
func (t *test) reaches(c condition) bool {
	return c.number < len(t.profile) && t.profile[c.number] != 0
}

func (s *suite) path(name string) string {
	return filepath.Join(s.dir, strings.ReplaceAll(name, "/", "-"))
}

// writeOverlay writes the instrumented files for go test -overlay. The work tree stays unchanged.
func (s *suite) writeOverlay(conditions []condition) error {
	byFile, replace := map[string][]condition{}, map[string]string{}
	for _, c := range conditions {
		byFile[c.file] = append(byFile[c.file], c)
	}
	for file, ofFile := range byFile {
		text, err := instrument(file, ofFile)
		if err != nil {
			return err
		}
		replace[file] = s.path(file)
		if err := os.WriteFile(replace[file], text, 0o644); err != nil {
			return err
		}
	}
	text, _ := json.Marshal(map[string]any{"Replace": replace})
	return os.WriteFile(s.path("overlay.json"), text, 0o644)
}

var testName = regexp.MustCompile(`(?m)^(Test|Fuzz|Example)\w*$`)

// compile builds the test binary of a package, and returns its tests.
func (s *suite) compile(ctx context.Context, pkg string) (tests []*test, err error) {
	build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-s -w",
		"-overlay", s.path("overlay.json"), "-o", s.path(pkg+".test"), "./"+pkg)
	// The compiler is faster with fewer collections.
	build.Env = append(os.Environ(), "GOGC=400", "GOTMPDIR="+s.dir)
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cannot compile the tests of %s: %w\n%s", pkg, err, out)
	}
	list := exec.CommandContext(ctx, s.path(pkg+".test"), "-test.list=.")
	list.Dir = pkg
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("cannot list the tests of %s: %w", pkg, err)
	}
	for _, name := range testName.FindAllString(string(out), -1) {
		tests = append(tests, &test{pkg: pkg, name: name})
	}
	return tests, nil
}

// profile runs each test without a mutant, to learn its time and the mutants that it reaches.
func (s *suite) profile(ctx context.Context, jobs int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(jobs)
	for _, t := range s.tests {
		group.Go(func() error {
			path := s.path(t.String())
			if err := os.WriteFile(path, nil, 0o644); err != nil {
				return err
			}
			r, err := s.run(ctx, t, mutant.Profile+"="+path, 5*time.Minute, 5*time.Minute)
			if err != nil {
				return err
			}
			if r.outcome != passed {
				return fmt.Errorf("%v fails without a mutant:\n%s", t, r.output)
			}
			t.cpu, t.elapsed = r.cpu, r.elapsed
			t.profile, err = os.ReadFile(path)
			return err
		})
	}
	err := group.Wait()
	slices.SortStableFunc(s.tests, func(a, b *test) int { return cmp.Compare(a.cpu, b.cpu) })
	return err
}

type outcome int

const (
	passed outcome = iota
	failed
	timedOut
)

// testRun is one run of a test.
type testRun struct {
	outcome      outcome
	cpu, elapsed time.Duration
	output       []byte
}

// maxOutput limits what a testRun keeps, because a mutant may log without end.
const maxOutput = 16 << 10

func (r *testRun) Write(b []byte) (int, error) {
	r.output = append(r.output, b[:min(len(b), maxOutput-len(r.output))]...)
	return len(b), nil
}

// limited runs a program with limits on its CPU seconds, its files (2 GiB) and its memory (5 GB).
// macOS lacks the last.
const limited = `ulimit -t "$0"; ulimit -f 4194304; ulimit -v 5000000 2>/dev/null; exec "$@"`

// run runs a test as make test does, with one more environment variable.
func (s *suite) run(
	ctx context.Context, t *test, variable string, maxCPU, maxElapsed time.Duration,
) (r testRun, err error) {
	temp, err := os.MkdirTemp("", "guards-") // a killed test does not clean up
	if err != nil {
		return r, err
	}
	defer os.RemoveAll(temp)
	if err := os.Chmod(temp, 0o755); err != nil { // some tests change their user
		return r, err
	}
	deadline, cancel := context.WithTimeout(ctx, maxElapsed)
	defer cancel()
	cmd := exec.CommandContext(deadline, "sh", "-c", limited, fmt.Sprint(int(maxCPU.Seconds())),
		s.path(t.pkg+".test"), "-test.short", "-test.failfast", "-test.run=^"+t.name+"$")
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = t.pkg, &r, &r, time.Second
	cmd.Env = append(os.Environ(), variable, "TMPDIR="+temp, "GOMAXPROCS=1", "GOGC=400",
		"RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms")
	start := time.Now()
	err = cmd.Run()
	if ctx.Err() != nil || cmd.ProcessState == nil {
		return r, errors.Join(ctx.Err(), err)
	}
	state := cmd.ProcessState
	r.cpu, r.elapsed = state.UserTime()+state.SystemTime(), time.Since(start)
	switch {
	case state.Success():
	case state.Exited() || bytes.Contains(r.output, []byte("--- FAIL")):
		r.outcome = failed
	default:
		r.outcome = timedOut
	}
	return r, nil
}
