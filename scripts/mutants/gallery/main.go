// Command gallery is a mutation tester. It applies the bugs listed in this directory, one at a
// time, and checks that the named tests catch each. A bug removes one rule from the code. Its entry
// states the rule, its source in the paper and the consequence. bug.go describes the format.
//
//	go run ./scripts/mutants/gallery                  test all bugs; exit code 1 if any survives
//	go run ./scripts/mutants/gallery -only NAME       test one bug
//	go run ./scripts/mutants/gallery -only raft/wal   test the bugs in the files that match
//	go run ./scripts/mutants/gallery -list            list the names and rules
//
// With -only NAME -build FILE, it builds maelraft with the bug, and prints the options of maelraft
// test that find it. With -bench PROGRAM in addition, as in `make bug`, it runs maelraft search,
// maelraft test and the bug's tests, until one of them finds the bug.
//
// Run it in the root of the module. It never modifies the source tree.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

const listDir = "scripts/mutants/gallery"

var (
	only  = flag.String("only", "", "the name of one bug, or a regular expression for files")
	jobs  = flag.Int("j", runtime.NumCPU(), "number of bugs to test concurrently")
	limit = flag.Duration("limit", time.Minute, "how long a test may run before it counts as failed")
	list  = flag.Bool("list", false, "print the names and rules")
	build = flag.String("build", "", "build the program with the bug -only into this file instead of testing")
	bench = flag.String("bench", "", "with -build: the maelraft program whose bench looks for the bug")

	options = flag.String("options", "", "with -bench: options of maelraft test, instead of the bug's own and the search")
	search  = flag.String("search", "", "with -bench: options of maelraft search, instead of "+searchOptions)
)

func main() {
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	ok, err := run(ctx)
	if err != nil {
		fmt.Fprintln(os.Stderr, "gallery:", err)
	}
	if !ok || err != nil {
		stop()
		os.Exit(1)
	}
}

// run executes the command and reports whether every bug was caught.
func run(ctx context.Context) (bool, error) {
	bugs, err := load(listDir)
	if err != nil {
		return false, err
	}
	if bugs, err = choose(bugs, *only); err != nil {
		return false, err
	}
	if *list {
		for _, b := range bugs {
			fmt.Printf("%-40s %s\n", b.name, b.rule)
		}
		return true, nil
	}
	dir, err := os.MkdirTemp("", "maelraft-gallery-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir)
	if *build != "" {
		return buildOne(ctx, dir, bugs[0])
	}
	verdicts, err := tryAll(ctx, dir, bugs)
	return err == nil && report(verdicts), err
}

// choose returns the bug with a name, or else those that change a file which matches it.
func choose(bugs []bug, only string) (chosen []bug, err error) {
	if i := slices.IndexFunc(bugs, func(b bug) bool { return b.name == only }); i >= 0 {
		return bugs[i : i+1], nil
	}
	unknown := fmt.Errorf("unknown bug %q; make bug without BUG lists the names", only)
	pattern, err := regexp.Compile(only)
	if err != nil || *build != "" {
		return nil, unknown
	}
	for _, b := range bugs {
		first, err := b.edits[0].find()
		if err != nil || pattern.MatchString(first.file) { // writeOverlay reports the error
			chosen = append(chosen, b)
		}
	}
	if len(chosen) == 0 {
		return nil, unknown
	}
	return chosen, nil
}

// tryAll tests the bugs, -j at a time.
func tryAll(ctx context.Context, dir string, bugs []bug) ([]verdict, error) {
	fmt.Println("compiling the tests")
	s, err := newSuite(ctx, dir, bugs)
	if err != nil {
		return nil, err
	}
	verdicts := make([]verdict, len(bugs))
	var group errgroup.Group
	group.SetLimit(max(*jobs, 1))
	for i, b := range bugs {
		group.Go(func() error {
			verdicts[i] = s.try(ctx, b)
			if ctx.Err() == nil { // a test that was interrupted has no verdict
				fmt.Printf("%-8s %s: %s\n", verdicts[i].word, b.name, b.testNames())
			}
			return ctx.Err()
		})
	}
	return verdicts, group.Wait()
}

// report prints the output of the bugs that were not caught, and returns whether there is none.
func report(verdicts []verdict) bool {
	caught := 0
	for _, v := range verdicts {
		if v.word == caughtWord {
			caught++
		} else {
			fmt.Printf("\n%s: %s\n%s\n", v.bug.name, v.word, v.detail)
		}
	}
	fmt.Printf("%d of %d bugs caught\n", caught, len(verdicts))
	return caught == len(verdicts)
}

// buildOne builds the program with a bug in it. With -bench it also looks for the bug, and returns
// whether it was caught.
func buildOne(ctx context.Context, dir string, b bug) (bool, error) {
	overlay, err := writeOverlay(dir, []bug{b}, always)
	if err != nil {
		return false, err
	}
	if err := compile(ctx, "build", overlay, "-o", *build, "."); err != nil {
		return false, err
	}
	fmt.Fprintf(os.Stderr, "%s\nRule: %s\nBug: %s\n", b.name, b.rule, b.effect)
	if *bench == "" {
		fmt.Println(b.benchOptions())
		return true, nil
	}
	tests := func() verdict {
		s, err := newSuite(ctx, dir, []bug{b})
		if err != nil {
			return verdict{bug: b, word: "DOES NOT COMPILE", detail: err.Error()}
		}
		return s.try(ctx, b)
	}
	hunts := b.hunts(ctx, *bench, *build, os.Stdout)
	return demo{bug: b, out: os.Stdout, hunts: hunts, tests: tests}.run()
}

// always is the condition of a bug that is active without being selected.
func always(bug) string { return "true" }
