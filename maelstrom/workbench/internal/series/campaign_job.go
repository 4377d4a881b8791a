package workbench

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/internal/campaign"
	"maelraft/maelstrom/workbench/report"
)

// maxParallel bounds --parallel.
const maxParallel = 256

// validateCampaign checks --seeds and --parallel, and rejects the options with which the tests of a
// campaign would share state.
func (t TestCommand) validateCampaign(given []string) error {
	if t.Seeds == "" {
		if slices.Contains(given, "--parallel") {
			return &OptionError{Option: "--parallel", Why: "it needs a range such as --seeds 1..100"}
		}
		return nil
	}
	for _, other := range []string{"--seed", "--test-count", "--challenge"} {
		if slices.Contains(given, other) {
			return &OptionError{Option: "--seeds", Why: "it cannot be combined with " + other}
		}
	}
	parallel := "--parallel " + strconv.Itoa(t.Parallel)
	switch {
	case t.Parallel < 1 || t.Parallel > maxParallel:
		return &OptionError{Option: parallel, Why: fmt.Sprintf("must be between 1 and %d", maxParallel)}
	case len(t.Cluster) > 0 && t.Parallel > 1:
		return &OptionError{Option: parallel, Why: "the tests would disturb each other in one --cluster"}
	case len(t.Cluster) > 0 && slices.Contains(keyless, t.Workload):
		return &OptionError{Option: "--seeds", Why: t.Workload + " needs a new --cluster for each test"}
	case t.hasNodeArg("{node}") || t.hasNodeArg("--data-dir"):
		return &OptionError{Option: "--seeds", Why: "all tests would share the data directory in the " +
			"nodes' arguments; use --data-flag=--data-dir, which gives each test its own"}
	}
	return nil
}

// runCampaign runs a test for each seed, and prints the progress and the summary on text.
func (t TestCommand) runCampaign(
	ctx context.Context, run func(context.Context, Options, io.Writer) (Result, error), text io.Writer,
) ([]stageGrade, error) {
	seeds, err := campaign.ParseSeeds(t.Seeds)
	if err != nil {
		return nil, &OptionError{Option: "--seeds " + t.Seeds, Why: err.Error()}
	}
	x := &campaignRunner{opts: t.Options, run: run, tests: map[uint64]testGrade{}}
	x.answers, x.opts.caller.failed = map[uint64]report.Answer{}, nil
	x.opts.caller.busyAdvice, x.opts.Quiet = campaignBusyAdvice(t.Parallel), false
	out := report.NewPrinter(text, t.Quiet)
	if t.Quiet {
		text = io.Discard
	}
	out.Say("Testing %s with the seeds %v, %d at a time. Files: %s",
		t.Workload, seeds, t.Parallel, t.Store)
	summary, err := campaign.Campaign{
		Seeds: seeds, Parallel: t.Parallel, Test: x.test,
		Progress: text, Terminal: out.Brief(),
		BusyAdvice: x.opts.caller.busyAdvice,
	}.Run(ctx)
	if details := summary.Details(); details != "" {
		out.Say("%s", printable.Layout(strings.TrimSuffix(details, "\n")))
	}
	stages := []stageGrade{x.grade(summary)}
	if err != nil {
		if len(summary.Outcomes) > 0 {
			out.Say("\n%s", printable.Layout(strings.Join(summary.Counts(), "\n")))
		}
		return stages, err
	}
	if n := len(summary.Outcomes); n > 0 {
		t.Options = t.withStoredPlan(filepath.Dir(summary.Outcomes[n-1].Report))
	}
	answer := x.answer(summary, t.campaignCommand())
	if out.Answer(answer); answer.Verdict == "" {
		return stages, &cli.ExitError{Code: ExitCrashed} // the summary has the errors
	}
	return stages, nil
}

// campaignCommand returns the command that repeats the whole campaign.
func (t TestCommand) campaignCommand() string {
	base := t.baseCommand()
	base.words = append(base.words, flagText("--seeds", t.Seeds))
	if t.Parallel > 1 {
		base.words = append(base.words, flagText("--parallel", t.Parallel))
	}
	t.caller.repeat = &base
	return t.caller.pasteable(commandLine(t.Options))
}
