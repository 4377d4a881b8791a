// Command gallery is a mutation tester. It applies the bugs listed in this directory, one at a
// time, and checks that the named tests catch each. A bug removes one rule from the code. Its entry
// states the rule, its source in the paper and the consequence. bug.go describes the format.
//
//	go run ./scripts/mutants/gallery              test all bugs; exit code 1 if any survives
//	go run ./scripts/mutants/gallery -only NAME   test one bug
//	go run ./scripts/mutants/gallery -part 2/4    test every fourth bug, starting with the second
//	go run ./scripts/mutants/gallery -list        list the names and rules
//
// With -only NAME -build FILE, it builds maelraft with the bug, and prints the options of maelraft
// test that find it. With -bench PROGRAM in addition, as in `make bug`, it runs maelraft search,
// maelraft test and the bug's tests, until one of them finds the bug.
//
// It works on a temporary copy and never modifies the source tree.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync"
	"text/tabwriter"
	"time"
)

var (
	only  = flag.String("only", "", "the name of one bug")
	part  = flag.String("part", "1/1", "K/N: every Nth bug from the Kth on")
	jobs  = flag.Int("j", 1, "number of bugs to test concurrently")
	limit = flag.Duration("limit", time.Minute, "how long a test may run before it counts as failed")
	list  = flag.Bool("list", false, "print the names and rules")
	build = flag.String("build", "", "build the program with the bug -only into this file instead of testing")
	bench = flag.String("bench", "", "with -build: the maelraft program whose bench looks for the bug")

	always  = flag.String("always", "", "with -part: also all bugs of this file, such as core.txt")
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
	root, err := moduleRoot(ctx)
	if err != nil {
		return false, err
	}
	bugs, err := load(filepath.Join(root, "scripts", "mutants", "gallery"))
	if err != nil {
		return false, err
	}
	bugs, err = choose(bugs, *only, *part, *always)
	if err != nil {
		return false, err
	}
	if *list {
		for _, b := range bugs {
			fmt.Printf("%-40s %s\n", b.name, b.rule)
		}
		return true, nil
	}
	if *build != "" {
		return buildOne(ctx, root, bugs)
	}
	verdicts, err := tryAll(ctx, root, bugs)
	if err != nil {
		return false, err
	}
	return report(verdicts), nil
}

// choose returns the bugs that -only, -part and -always select.
func choose(bugs []bug, only, part, always string) ([]bug, error) {
	var k, n int
	if _, err := fmt.Sscanf(part, "%d/%d", &k, &n); err != nil || k < 1 || k > n {
		return nil, fmt.Errorf("-part %s is not K/N", part)
	}
	if always != "" && !slices.ContainsFunc(bugs, func(b bug) bool { return b.file == always }) {
		return nil, fmt.Errorf("-always %s names no file of bugs", always)
	}
	var chosen []bug
	for i, b := range bugs {
		isInPart := i%n == k-1 || b.file == always
		if only == b.name || (only == "" && isInPart) {
			chosen = append(chosen, b)
		}
	}
	if len(chosen) == 0 && only != "" {
		return nil, fmt.Errorf("unknown bug %q; make bug without BUG lists the names", only)
	}
	return chosen, nil
}

// tryAll tests each bug in a copy of the tree, -j at a time.
func tryAll(ctx context.Context, root string, bugs []bug) ([]verdict, error) {
	verdicts := make([]verdict, len(bugs))
	next := make(chan int, len(bugs))
	for i := range bugs {
		next <- i
	}
	close(next)
	failed := make([]error, *jobs)
	var workers sync.WaitGroup
	for w := range *jobs {
		workers.Go(func() {
			t, err := newTree(root)
			if err != nil {
				failed[w] = err
				return
			}
			defer t.remove()
			for i := range next {
				verdicts[i] = t.try(ctx, bugs[i])
				if ctx.Err() != nil {
					return // a test that was interrupted has no verdict
				}
				fmt.Fprintln(os.Stderr, verdicts[i].word, bugs[i].name) // progress
			}
		})
	}
	workers.Wait()
	for _, err := range failed {
		if err != nil {
			return nil, err
		}
	}
	return verdicts, ctx.Err()
}

// report prints the table, and returns whether every bug was caught.
func report(verdicts []verdict) bool {
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(out, "BUG\tTEST\tSECONDS\t")
	caught := 0
	for _, v := range verdicts {
		fmt.Fprintf(out, "%s\t%s\t%.2f\t%s\n", v.bug.name, v.bug.testNames(), v.took.Seconds(), v.word)
		if v.word == caughtWord {
			caught++
		}
	}
	_ = out.Flush()
	for _, v := range verdicts {
		if v.word != caughtWord {
			fmt.Printf("\n%s: %s\n%s\n", v.bug.name, v.word, v.detail)
		}
	}
	fmt.Printf("%d of %d bugs caught\n", caught, len(verdicts))
	return caught == len(verdicts)
}

// buildOne builds the program with a bug in it. With -bench it also looks for the bug, and returns
// whether it was caught.
func buildOne(ctx context.Context, root string, bugs []bug) (bool, error) {
	if len(bugs) != 1 {
		return false, fmt.Errorf("-build needs one bug: select it with -only")
	}
	target, err := filepath.Abs(*build)
	if err != nil {
		return false, err
	}
	t, err := newTree(root)
	if err != nil {
		return false, err
	}
	defer t.remove()
	b := bugs[0]
	if err := t.mutate(b); err != nil {
		return false, fmt.Errorf("%s does not apply: %w", b.name, err)
	}
	if out, err := t.build(ctx, "build", "-o", target, "."); err != nil {
		return false, fmt.Errorf("%s does not compile: %s", b.name, out)
	}
	fmt.Fprintf(os.Stderr, "%s\nRule: %s\nBug: %s\n", b.name, b.rule, b.effect)
	if *bench == "" {
		fmt.Println(b.benchOptions())
		return true, nil
	}
	if err := t.revert(); err != nil { // the tests run without the bug first
		return false, err
	}
	return demo{
		bug:   b,
		out:   os.Stdout,
		hunts: b.hunts(ctx, *bench, *build, os.Stdout),
		tests: func() verdict { return t.try(ctx, b) },
	}.run()
}
