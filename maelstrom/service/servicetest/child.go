package servicetest

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"
)

// A correct Decode need not survive a clock that jumps. A generator of IDs may remember the future,
// and then refuse or delay the requests of later tests. A channel that leaves the virtual clock of
// testing/synctest ends the process. So the retries run in a child process: the same test program,
// which runs the same test up to the same call of Check, and exits there.

const (
	// The environment of a child has the call that it is for, and the file for its result.
	callVariable, resultVariable = "MAELRAFT_SERVICETEST_CALL", "MAELRAFT_SERVICETEST_RESULT"
	childTimeout                 = 10 * time.Second
)

// A child starts as this process did, because a test may change both.
var (
	startDir, _ = os.Getwd()
	startEnv    = os.Environ()
	childCall   = os.Getenv(callVariable) // empty unless this process is a child
	childResult = os.Getenv(resultVariable)
)

// calls counts the calls of Check in each test, by the name of the service.
var calls = struct {
	sync.Mutex
	count map[caller]int
}{count: map[caller]int{}}

type caller struct {
	test    *testing.T
	service string
}

// nextCall returns a name for a call of Check, which is the same in a child.
func nextCall(t *testing.T, service string) string {
	calls.Lock()
	defer calls.Unlock()
	calls.count[caller{t, service}]++
	return fmt.Sprintln(t.Name(), service, calls.count[caller{t, service}])
}

// inChild returns the result of f. It calls f only in a child, which then exits.
func inChild(t *testing.T, call string, f func() string) (string, error) {
	if childCall != "" {
		_ = os.WriteFile(childResult, []byte(f()), 0o600) // the parent notices a missing result
		os.Exit(0)
	}
	program, err := os.Executable()
	if err != nil || !testing.Testing() {
		return "", errors.New("the test program cannot be started again")
	}
	dir, err := os.MkdirTemp("", "servicetest-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	timeout := childTimeout
	if deadline, ok := t.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/4)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	file := filepath.Join(dir, "result")
	child := exec.CommandContext(ctx, program, childFlags(t)...)
	child.Dir = startDir
	child.Env = append(child.Env, startEnv...)
	child.Env = append(child.Env, callVariable+"="+call, resultVariable+"="+file, "TMPDIR="+dir)
	ended := child.Run()
	result, err := os.ReadFile(file)
	switch {
	case err == nil:
		return string(result), nil
	case ctx.Err() != nil:
		return "", fmt.Errorf("their process has not ended within %v", timeout)
	case ended != nil:
		return "", fmt.Errorf("their process has failed: %w", ended)
	}
	return "", errors.New("their process has not reached this call of Check")
}

// childFlags selects a test, and repeats the flags that its code may read.
func childFlags(t *testing.T) []string {
	name := strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^")
	flags := []string{"-test.run=^" + name + "$"}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || f.Name == "test.short" {
			flags = append(flags, "-"+f.Name+"="+f.Value.String())
		}
	})
	return flags
}
