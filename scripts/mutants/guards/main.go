// Command guards drops each condition of the Raft packages, the node's request path and the bench's
// checkers and judge in turn, and checks that a test of make test then fails, or that a list gives
// a reason why none does. README.md shows its use.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"go/build"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sync/errgroup"

	"maelraft/scripts/internal/pages"
)

// judges has the packages that are mutated, each with the packages whose tests judge it.
var judges = map[string][]string{
	"raft/internal/jsoncodec": {"raft/internal/jsoncodec", "raft/driver", "raft/session"},

	"raft/core":         {"raft/core", "raft", "raft/internal/explore", "raft/sim"},
	"raft":              {"raft", "raft/driver", "raft/internal/explore", "raft/sim"},
	"raft/driver":       {"raft/driver", "raft/session", "raft/sim"},
	"raft/wal":          {"raft/wal"},
	"raft/session":      {"raft/session"},
	"maelstrom/minimal": {"maelstrom/minimal"},

	ownNode:              {ownNode},
	ownNode + "/proxy":   {ownNode + "/proxy", ownNode},
	ownNode + "/request": {ownNode + "/proxy", ownNode},

	"internal/base/durable":  {"internal/base/durable", "raft/wal"},
	"internal/base/flock":    {"raft/wal"},
	"internal/base/utf8json": {"internal/base/utf8json"},

	checkers + "counters":  {checkers + "counters", workloads + "counter"},
	checkers + "isolation": {checkers + "isolation", workloads + "txn"},
	checkers + "logs":      {checkers + "logs", workloads + "kafka"},
	checkers + "registers": {checkers + "registers", workloads + "linkv"},
	checkers + "sets":      {checkers + "sets", workloads + "gset", workloads + "broadcast"},

	judge: {judge},
}

const ownNode = "maelstrom/internal/node"

const judge = "internal/bench/judge"

const checkers, workloads = "internal/bench/checker/", "internal/bench/workload/"

// mutatedFiles limits the mutants of a package to some of its files.
var mutatedFiles = map[string][]string{
	ownNode: {"executor.go", "requests.go"},
}

// noTest matches the name of no test.
const noTest = "^$"

type options struct {
	judges          map[string][]string
	only, run, skip string
	jobs, repeat    int
	verbose         bool
	page            string
}

func main() {
	o := options{judges: judges}
	flag.StringVar(&o.only, "only", "", "a package, a file, or a regular expression for names")
	flag.StringVar(&o.run, "run", "", `run only the tests whose name or "PACKAGE NAME" matches`)
	flag.StringVar(&o.skip, "skip", noTest, "leave out the tests that match")
	flag.IntVar(&o.jobs, "j", runtime.NumCPU(), "the number of tests that run at a time")
	flag.IntVar(&o.repeat, "repeat", 1, "how often in a row a test must fail")
	flag.BoolVar(&o.verbose, "v", false, "print every mutant, not only the problems")
	flag.StringVar(&o.page, "o", "", `write the counts into the section "Counts" of this page`)
	flag.Parse()
	if flag.NArg() > 0 || o.jobs < 1 || o.repeat < 1 {
		fmt.Fprintln(os.Stderr, "guards: takes only flags, and -j and -repeat must be at least 1")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := o.execute(ctx)
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "guards:", err)
		os.Exit(1)
	}
}

// execute judges the mutants, reports on them, and returns an error if there is a problem.
func (o options) execute(ctx context.Context) error {
	provenance := pages.Provenance()
	verdicts, err := o.judgeAll(ctx)
	if err != nil {
		return err
	}
	fmt.Print(summary(verdicts))
	isFine := func(v verdict) bool { return v.problem == "" }
	if problems := slices.DeleteFunc(slices.Clone(verdicts), isFine); len(problems) > 0 {
		return fmt.Errorf("problems: %d; see scripts/mutants/guards/README.md", len(problems))
	}
	if o.page == "" {
		return nil
	}
	return pages.Rewrite(o.page, "## Counts", provenance+".\n\n"+table(verdicts))
}

func (o options) judgeAll(ctx context.Context) ([]verdict, error) {
	all, err := findConditions(slices.Sorted(maps.Keys(o.judges)))
	if err != nil {
		return nil, err
	}
	listed, err := loadSurvivors(all)
	if err != nil {
		return nil, err
	}
	chosen, err := o.choose(all)
	if err != nil {
		return nil, err
	}
	s := &suite{}
	if s.dir, err = os.MkdirTemp("", "guards-"); err != nil {
		return nil, err
	}
	defer os.RemoveAll(s.dir)
	fmt.Printf("%d of %d mutants; compiling the tests, and running each\n", len(chosen), len(all))
	if err := s.writeOverlay(all); err != nil { // with all, so that Go's cache serves every choice
		return nil, err
	}
	if err := o.addTests(ctx, s, chosen, listed); err != nil {
		return nil, err
	}
	if err := s.profile(ctx, o.jobs); err != nil {
		return nil, err
	}
	return o.judgeEach(ctx, s, chosen, listed)
}

// choose returns the conditions that -only selects, among those of this system.
func (o options) choose(all []condition) (chosen []condition, err error) {
	matches, err := selector(o.only, all)
	if err != nil {
		return nil, err
	}
	for _, c := range all {
		isBuilt, _ := build.Default.MatchFile(filepath.Split(c.file))
		if isBuilt && matches(c) {
			chosen = append(chosen, c)
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("no mutant matches %q; the mutated packages are %s",
			o.only, slices.Sorted(maps.Keys(o.judges)))
	}
	return chosen, nil
}

// selector takes a text as a package, a file or a name if it is one, and otherwise as a regular
// expression.
func selector(only string, all []condition) (func(condition) bool, error) {
	path := filepath.Clean(only)
	isExact := func(c condition) bool { return c.pkg == path || c.file == path || c.name == only }
	if slices.ContainsFunc(all, isExact) {
		return isExact, nil
	}
	pattern, err := regexp.Compile(only)
	return func(c condition) bool {
		return pattern.MatchString(c.name) || pattern.MatchString(c.file)
	}, err
}

// addTests compiles the tests that judge the chosen mutants, and those that their reasons name.
func (o options) addTests(
	ctx context.Context, s *suite, chosen []condition, listed map[string]reason,
) error {
	run, runErr := regexp.Compile(o.run)
	skip, skipErr := regexp.Compile(o.skip)
	if err := errors.Join(runErr, skipErr); err != nil {
		return err
	}
	var whole, packages, named []string
	for _, c := range chosen {
		whole = append(whole, o.judges[c.pkg]...)
		if r := listed[c.name]; r.test != "" {
			packages, named = append(packages, r.pkg), append(named, r.pkg+" "+r.test)
		}
	}
	for _, pkg := range slices.Compact(slices.Sorted(slices.Values(append(packages, whole...)))) {
		tests, err := s.compile(ctx, pkg)
		if err != nil {
			return err
		}
		for _, t := range tests {
			isWanted := t.matches(run) && !t.matches(skip)
			judgesPackage := isWanted && slices.Contains(whole, pkg)
			if judgesPackage || slices.Contains(named, t.String()) {
				s.tests = append(s.tests, t)
			}
		}
	}
	if len(s.tests) == 0 {
		return errors.New("-run and -skip leave no test")
	}
	return nil
}

func (o options) judgeEach(
	ctx context.Context, s *suite, chosen []condition, listed map[string]reason,
) ([]verdict, error) {
	verdicts := make([]verdict, len(chosen))
	isPartial := o.run != "" || o.skip != noTest
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(o.jobs)
	for i, c := range chosen {
		group.Go(func() (err error) {
			if i > 0 && i%100 == 0 && ctx.Err() == nil {
				fmt.Printf("at mutant %d of %d\n", i, len(chosen))
			}
			verdicts[i], err = s.judge(ctx, c, o.judges[c.pkg], listed[c.name], o.repeat)
			if isPartial && verdicts[i].outcome == passed {
				verdicts[i].problem = "" // another test may catch it
			}
			if err == nil && (o.verbose || isPartial || verdicts[i].problem != "") {
				fmt.Println(verdicts[i])
			}
			return err
		})
	}
	return verdicts, group.Wait()
}
