package series

import (
	"cmp"
	"context"
	"io"
	"slices"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/run"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/terminal"
)

// Job is what one call of maelraft test asks for.
type Job struct {
	options.Request
	// Given lists the flags that the user has typed, such as "--rate". They override a challenge.
	Given []string
	// Challenge, Seeds and Parallel are the flags of these names.
	Challenge, Seeds string
	Parallel         int
	// Runner runs each test. It is required, and is [Test] except in the tests of the bench.
	Runner Runner
}

// Runner runs one test, and writes its report.
type Runner func(context.Context, options.Request, io.Writer) (store.Result, error)

// Test resolves a request, and runs its test.
func Test(ctx context.Context, o options.Request, text io.Writer) (store.Result, error) {
	t, err := o.Resolve()
	if err != nil {
		return store.Result{}, err
	}
	return run.Test(ctx, t, text)
}

// Sequence runs up to o.TestCount tests with consecutive seeds, until one is not valid. An error
// belongs to the last result.
func (run Runner) Sequence(
	ctx context.Context, o options.Request, text io.Writer,
) ([]store.Result, error) {
	var results []store.Result
	for range o.TestCount {
		result, err := run(ctx, o, text)
		results = append(results, result)
		if err != nil || result.Verdict != checker.Valid {
			return results, err
		}
		o.Seed = result.Seed + 1
	}
	return results, nil
}

// Run runs the challenge, the campaign or the plain tests that a command line selects.
func (j Job) Run(ctx context.Context, text io.Writer) (Grades, error) {
	if err := j.prepare(); err != nil {
		return nil, err
	}
	if j.Challenge != "" {
		return j.RunChallenge(ctx, text)
	}
	j.nameWorkload(text)
	if j.Seeds != "" {
		return j.runCampaign(ctx, text)
	}
	results, err := j.Runner.Sequence(ctx, j.Request, text)
	return Grades{plainGrade(j.Workload, results, err)}, err
}

// RunChallenge runs the tests of a challenge. Unlike Run, it does not check the flags.
func (j Job) RunChallenge(ctx context.Context, text io.Writer) (Grades, error) {
	x := challengeRunner{j.Request, j.Given, j.Runner}
	return x.grade(ctx, j.Challenge, text)
}

// prepare rejects flags that do not fit together, and fills in the defaults.
func (j *Job) prepare() error {
	switch {
	case j.NemesisPlan == "" && slices.Contains(j.Given, "--nemesis-plan"):
		return &options.Error{Option: "--nemesis-plan", Why: "it needs the name of a file"}
	case j.Challenge != "" && j.NemesisPlan != "":
		return j.RefuseWithPlan("--challenge")
	case j.Challenge != "" && j.Bin == "":
		return &options.Error{
			Option: "--challenge " + j.Challenge,
			Why:    "--bin must say which program is to be tested",
		}
	}
	j.Request = j.ReadPlan()
	if err := j.Validate(); err != nil {
		return cli.BadArguments(err)
	}
	if err := cmp.Or(options.RefuseStray(j.NodeArgs), j.validateCampaign()); err != nil {
		return err
	}
	return j.useDefaults()
}

// useDefaults fills in the flags whose defaults depend on other flags.
func (j *Job) useDefaults() (err error) {
	if j.Challenge == "" {
		j.Request = j.WithDefaults(j.Given)
	}
	j.Request, err = j.WithDefaultNode()
	return err
}

// Validate checks the flags with the defaults of their tests. The plan must have been read.
func (j Job) Validate() error {
	if j.Challenge == "" {
		return j.WithDefaults(j.Given).Validate()
	}
	j.NemesisPlan = "" // prepare refuses it, whatever it contains
	if j.Request.Validate() == nil {
		return nil // challengeRunner names the challenge if its options conflict with a flag
	}
	return j.withChallengeDefaults().Validate()
}

// withChallengeDefaults returns the request with the defaults of the first selected challenge. It
// keeps each flag that was given, so that a wrong value is refused even if a test ignores it.
func (j Job) withChallengeDefaults() options.Request {
	if chosen, err := findChallenges(j.Challenge); err == nil {
		return chosen[0].apply(j.Request, j.Given)[0]
	}
	if len(course.Find(j.Challenge)) > 0 {
		return j.With(flags{NodeCount: options.ScenarioNodes}, j.Given...)
	}
	return plain() // challengeRunner refuses the name
}

// plain returns the request of maelraft test without flags.
func plain() options.Request { return options.Request{Flags: options.Default()} }

// nameWorkload tells a user who has named no workload which one runs.
func (j Job) nameWorkload(text io.Writer) {
	isUnnamed := slices.Contains(j.Given, "--bin") && !slices.Contains(j.Given, "--workload")
	if isUnnamed && !j.Quiet && j.Scenario == "" {
		terminal.NewPrinter(text, false).Say(
			"No -w given: testing %s. maelraft help lists the other workloads.", j.Workload)
	}
}
