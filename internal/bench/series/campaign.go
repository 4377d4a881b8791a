package series

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/series/campaign"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/summary"
	"maelraft/internal/bench/terminal"
)

// maxParallel bounds --parallel.
const maxParallel = 256

// validateCampaign checks --seeds and --parallel, and rejects the options with which the tests of a
// campaign would share state.
func (j Job) validateCampaign() error {
	if j.Seeds == "" {
		if slices.Contains(j.Given, "--parallel") {
			return &options.Error{
				Option: "--parallel",
				Why:    "it needs a range such as --seeds 1..100",
			}
		}
		return nil
	}
	for _, other := range []string{"--seed", "--test-count", "--challenge"} {
		if slices.Contains(j.Given, other) {
			return &options.Error{Option: "--seeds", Why: "it cannot be combined with " + other}
		}
	}
	parallel := "--parallel " + strconv.Itoa(j.Parallel)
	switch {
	case j.Parallel < 1 || j.Parallel > maxParallel:
		return &options.Error{
			Option: parallel,
			Why:    fmt.Sprintf("must be between 1 and %d", maxParallel),
		}
	case len(j.Cluster) > 0 && j.Parallel > 1:
		return &options.Error{
			Option: parallel,
			Why:    "the tests would disturb each other in one --cluster",
		}
	case len(j.Cluster) > 0 && options.IsKeyless(j.Workload):
		return &options.Error{
			Option: "--seeds",
			Why:    j.Workload + " needs a new --cluster for each test",
		}
	case j.HasNodeArg("{node}") || j.HasNodeArg("--data-dir"):
		return &options.Error{
			Option: "--seeds",
			Why: "all tests would share the data directory in the " +
				"nodes' arguments; use --data-flag=--data-dir, which gives each test its own",
		}
	}
	return nil
}

// runCampaign runs a test for each seed, and prints the progress and the summary on text.
func (j Job) runCampaign(ctx context.Context, text io.Writer) (Grades, error) {
	seeds, err := campaign.ParseSeeds(j.Seeds)
	if err != nil {
		return nil, &options.Error{Option: "--seeds " + j.Seeds, Why: err.Error()}
	}
	x := &campaignRunner{opts: j.Request, run: j.Runner, tests: map[uint64]TestGrade{}}
	x.answers, x.opts.Added.Failed = map[uint64]summary.Answer{}, nil
	x.opts.Added.BusyAdvice, x.opts.Quiet = campaignBusyAdvice(j.Parallel), false
	out := terminal.NewPrinter(text, j.Quiet)
	if j.Quiet {
		text = io.Discard
	}
	out.Say("Testing %s with the seeds %v, %d at a time. Files: %s",
		j.Workload, seeds, j.Parallel, j.Store)
	summary, err := campaign.Campaign{
		Seeds: seeds, Parallel: j.Parallel, Test: x.test,
		Progress: text, Terminal: out.Brief(),
		BusyAdvice: x.opts.Added.BusyAdvice,
	}.Run(ctx)
	if details := summary.Details(); details != "" {
		out.Say("%s", printable.Layout(strings.TrimSuffix(details, "\n")))
	}
	stages := []Stage{x.grade(summary)}
	if err != nil {
		if len(summary.Outcomes) > 0 {
			out.Say("\n%s", printable.Layout(strings.Join(summary.Counts(), "\n")))
		}
		return stages, err
	}
	if n := len(summary.Outcomes); n > 0 {
		last := filepath.Dir(summary.Outcomes[n-1].Report)
		j.Request = j.WithStoredPlan(filepath.Join(last, store.FaultsFile))
	}
	stages[0].Answer = x.answer(summary, j.campaignCommand())
	out.Answer(stages[0].Answer)
	if stages[0].Answer.Verdict == "" {
		return stages, &cli.ExitError{Code: exit.Crashed} // the summary has the errors
	}
	return stages, nil
}

// campaignCommand returns the command that repeats the whole campaign.
func (j Job) campaignCommand() string {
	words := []string{shell.Flag("--seeds", j.Seeds)}
	if j.Parallel > 1 {
		words = append(words, shell.Flag("--parallel", j.Parallel))
	}
	return j.Added.Program.Pasteable(j.Command(words...))
}

// outputFile holds what a test of a campaign would have printed.
const outputFile = "output.txt"

// campaignRunner runs the tests of --seeds.
type campaignRunner struct {
	opts options.Request
	run  Runner

	mu      sync.Mutex
	tests   map[uint64]TestGrade      // by seed
	answers map[uint64]summary.Answer // likewise
	remarks result.Result             // the sums of addRemarks
}

// answer returns the answer of the first test with the worst finding, with the counts, and points
// store/latest to that test. If all tests are valid, it has the last test's report and the
// campaign's command.
func (x *campaignRunner) answer(s campaign.Summary, command string) summary.Answer {
	a := summary.Answer{Verdict: s.Verdict(), Repeat: command}
	if o, found := s.Decisive(); found {
		a = x.worstAnswer(s, o)
		store.LinkFailure(x.opts.Store, a)
	} else if n := len(s.Outcomes); n > 0 {
		a.Report, a.Notes = s.Outcomes[n-1].Report, firstLeniency(s.Outcomes)
		a.Notes = append(summary.Remarks(x.remarks), a.Notes...)
		a.Unchecked = summary.NotChecked(x.remarks)
	}
	a.Notes = append(a.Notes, s.Counts()...)
	return a
}

// worstAnswer returns the answer of the decisive test, unless another has a crash, or is invalid
// with a worse finding. The verdict remains that of the exit code.
func (x *campaignRunner) worstAnswer(s campaign.Summary, decisive campaign.Outcome) summary.Answer {
	seeds := []uint64{decisive.Seed}
	for _, o := range s.Outcomes {
		if o.Crashed || o.Verdict == checker.Invalid {
			seeds = append(seeds, o.Seed)
		}
	}
	seed := judge.Worst(seeds, func(seed uint64) result.Finding { return x.answers[seed].Finding })
	a := x.answers[seed]
	a.Scope = strings.TrimSpace(fmt.Sprintf("with seed %d %s", seed, a.Scope))
	if verdict := x.answers[decisive.Seed].Verdict; verdict != a.Verdict {
		a.Verdict = verdict
		a.Scope = fmt.Sprintf("with seed %d, and a node crashed with seed %d", decisive.Seed, seed)
	}
	return a
}

// campaignBusyAdvice says what to do about a machine that is too busy for so many concurrent tests.
func campaignBusyAdvice(parallel int) string {
	if parallel > 1 {
		return fmt.Sprintf("lower --parallel, which is %d", parallel)
	}
	return judge.DefaultBusyAdvice
}

// test runs the test of one seed. It gets a new directory in the store, which also holds the data
// of its nodes.
func (x *campaignRunner) test(ctx context.Context, seed uint64) (campaign.Outcome, error) {
	opts, output := x.opts, &bytes.Buffer{}
	opts.Seed, opts.NodeArgs = seed, slices.Clone(opts.NodeArgs)
	r, err := x.run(ctx, opts, output)
	code, _ := exit.Describe(exit.WithCode(err))
	if code == exit.BadArguments || (err != nil && r.Store == "") {
		return campaign.Outcome{}, err // the store or an option is at fault, whatever the seed
	}
	dir := store.Dir{Path: r.Store}
	dir.Write(outputFile, output.Bytes())
	dir.Warn(terminal.NewPrinter(os.Stderr, false))
	r.StoreErrors = append(r.StoreErrors, dir.Errors()...)
	r.Command = x.opts.Added.Program.Pasteable(r.Command)
	answer := r.Answer()
	if err != nil {
		answer = r.AnswerWithoutVerdict()
	}
	f := &answer.Finding // these fields would keep the history of each failed test in memory
	f.Wrong, f.Blamed, f.Anomaly, f.Raft, f.Scenario = nil, nil, nil, nil, nil
	grade := gradeTest(r)
	o := campaign.Outcome{
		Seed: seed, Verdict: cmp.Or(r.Verdict, checker.Unknown), Aborted: err != nil,
		Busy: r.Busy != "", Finding: f.Summary(), Reasons: r.Reasons,
		Command: r.Command, Report: filepath.Join(r.Store, result.PageFile),
		Violations: r.ViolationCount, Figures: r.Figures, Leniency: judge.LeniencyNote(r.Causes),
		Crashed: errors.As(err, new(*process.CrashError)),
	}
	if err != nil {
		grade.Error = err.Error()
	}
	if r.Finals != nil {
		o.Finals = *r.Finals
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.tests[seed], x.answers[seed] = grade, answer
	addRemarks(&x.remarks, r)
	return o, nil
}

// grade returns the campaign as --json has it.
func (x *campaignRunner) grade(s campaign.Summary) Stage {
	g := newStageGrade(x.opts.Workload, s.Verdict(), plainChecks(s.Verdict()), nil, nil)
	g.campaign = &s
	g.Unchecked = summary.NotChecked(x.remarks)
	for _, o := range s.Outcomes {
		g.Tests = append(g.Tests, x.tests[o.Seed])
	}
	return g
}

// firstLeniency returns a note on the first test in which the bench was lenient, or nil.
func firstLeniency(all []campaign.Outcome) []string {
	for _, o := range all {
		if o.Leniency != "" {
			return []string{fmt.Sprintf("With seed %d, %s", o.Seed, o.Leniency)}
		}
	}
	return nil
}
