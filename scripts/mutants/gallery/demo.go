package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
)

// The default options of maelraft test.
const (
	// scenarioOptions are for the bugs in raft/core, which break the rules of the paper.
	scenarioOptions = "--raft --scenario all --data-flag=--data-dir"
	// partitionOptions are for all other bugs.
	partitionOptions = "--node-count 5 --time-limit 30 --rate 200 --latency 10 --nemesis partition --nemesis-interval 1"
)

// benchOptions returns the options of maelraft test with which to look for the bug.
func (b bug) benchOptions() string {
	switch {
	case b.bench != "":
		return b.bench
	case b.edits[0].pkg == "raft/core":
		return scenarioOptions
	}
	return partitionOptions
}

// Exit codes of maelraft test and search.
const (
	exitValid   = 0
	exitInvalid = 1
	exitUnknown = 2
	exitCrashed = 255
)

// searchOptions are the default options of maelraft search. The seed makes the story repeatable.
const searchOptions = "--seed 1 --clusters 500"

// isSearched reports whether the bug is in code that the node runs in virtual time. A bug that names
// its options of maelraft test needs the wall clock.
func (b bug) isSearched() bool {
	searched := []string{"raft", "raft/core", "raft/driver", "raft/session", "raft/wal", "kv"}
	return b.bench == "" && slices.Contains(searched, b.edits[0].pkg)
}

// A hunt is one way in which maelraft looks for a bug.
type hunt struct {
	name string // as the subject of a sentence, without its article
	run  func() (exitCode int, err error)
}

// hunts returns the ways to look for the bug in a program that has it. The search comes first,
// because it tells a story. The program runs it, so that the printed replay has the bug too.
func (b bug) hunts(ctx context.Context, bench, program string, out io.Writer) (all []hunt) {
	add := func(name, maelraft string, args ...string) {
		run := func() (int, error) { return execute(ctx, out, maelraft, args) }
		all = append(all, hunt{name, run})
	}
	if b.isSearched() && *options == "" {
		args := strings.Fields(cmp.Or(*search, searchOptions))
		add("search", program, append([]string{"search"}, args...)...)
	}
	args := strings.Fields(cmp.Or(*options, b.benchOptions()))
	add("bench", bench, append([]string{"test", "--bin", program}, args...)...)
	return all
}

// demo shows one bug being caught, for make bug. The hunts look for the bug first. If another rule
// masks the bug, or it needs a schedule that they do not produce, the bug's own tests run.
type demo struct {
	bug   bug
	out   io.Writer
	hunts []hunt
	tests func() verdict // runs the bug's tests
}

// run reports whether the bug was caught, and prints that as its last line.
func (d demo) run() (bool, error) {
	var missed []string
	for _, h := range d.hunts {
		if found, err := d.try(h); found || err != nil {
			return found, err
		}
		missed = append(missed, "the "+h.name)
	}
	fmt.Fprintf(d.out, "Running %s with the bug ...\n\n", d.bug.testNames())
	v := d.tests()
	fmt.Fprintln(d.out, v.detail)
	if v.word != caughtWord {
		fmt.Fprintf(d.out, "The bug %s was NOT caught: %s.\n", d.bug.name, v.word)
		return false, nil
	}
	fmt.Fprintf(d.out, "The bug %s was caught by %s, not by %s.\n",
		d.bug.name, d.bug.testNames(), strings.Join(missed, " or "))
	return true, nil
}

// try runs a hunt, and prints and reports whether it has found the bug.
func (d demo) try(h hunt) (bool, error) {
	code, err := h.run()
	if err != nil {
		return false, fmt.Errorf("cannot run the %s: %w", h.name, err)
	}
	switch code {
	case exitInvalid:
		fmt.Fprintf(d.out, "\nThe %s judged the program with the bug %s invalid.\n",
			h.name, d.bug.name)
		return true, nil
	case exitValid:
		fmt.Fprintf(d.out, "\nThe %s MISSED the bug %s in this run.\n", h.name, d.bug.name)
		if d.bug.masked != "" {
			fmt.Fprintf(d.out, "Another rule masks it: %s\n", d.bug.masked)
		}
	case exitUnknown, exitCrashed:
		fmt.Fprintf(d.out, "\nThe %s reached no verdict on the bug %s.\n", h.name, d.bug.name)
	default:
		return false, fmt.Errorf("the %s exited with code %d", h.name, code)
	}
	return false, nil
}

// execute prints and runs a command of maelraft, and returns its exit code.
func execute(ctx context.Context, out io.Writer, maelraft string, args []string) (int, error) {
	fmt.Fprintln(out, "+", maelraft, strings.Join(args, " "))
	cmd := exec.Command(maelraft, args...) // no context: maelraft handles Ctrl-C itself
	cmd.Stdout, cmd.Stderr = out, out
	err := cmd.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode(), ctx.Err()
	}
	return exitValid, err
}
