package bench

import (
	"io"
	"os"
	"slices"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/terminal"
)

// TestCommand is the command line of maelraft test.
type TestCommand struct {
	Challenge string `help:"Run a Gossip Glomers challenge, 1 to 6c, or all of them: with its options unless others are given, and with a line for each of its targets. A test with partitions ends with one more, which outlasts the load. Challenge 4 ends with a stale seq-kv, and 6b and 6c end with a test for dirty writes. raft runs the graded Raft course, and a name such as raft-election one stage; see 'maelraft help raft'." placeholder:"NAME"`
	JSON      bool   `name:"json" help:"Print the result as one JSON document on stdout, for CI and autograders, and all other output on stderr."`
	Seeds     string `help:"Run a campaign: one test for each seed of a range such as 1..100, then a summary with a command to repeat each failure (docs/bench/campaigns.md)." placeholder:"A..B"`
	Parallel  int    `help:"With --seeds: number of tests to run at a time." default:"1" placeholder:"N"`

	options.Flags `embed:""`

	// Job is what the command line asks for. Validate sets it.
	Job series.Job `kong:"-"`
}

// Validate reads the plan, and checks the flags with the defaults of their tests. kong calls it.
func (t *TestCommand) Validate(command *kong.Context) error {
	t.Job = series.Job{
		Request:   options.Request{Flags: t.Flags}.ReadPlan(),
		Challenge: t.Challenge, Seeds: t.Seeds, Parallel: t.Parallel, Runner: series.Test,
	}
	for _, p := range command.Path {
		if p.Flag != nil {
			t.Job.Given = append(t.Job.Given, "--"+p.Flag.Name)
		}
	}
	return t.Job.Validate()
}

// Refused prints the document of --json for a command line that was parsed but is not valid.
// cli.Run calls it.
func (t TestCommand) Refused(err error) {
	if t.JSON {
		_ = series.Grades{}.WriteJSON(os.Stdout, err) // the process exits with err anyway
	}
}

// Run runs the tests that the command line selects. kong calls it.
func (t TestCommand) Run() error {
	ctx, stop := cli.AttendedContext()
	defer stop()
	text := os.Stdout
	if t.JSON {
		text = os.Stderr
	}
	job := t.Job
	job.Added.Program = shell.ProgramOf(os.Args[0])
	reported := false
	if !t.Quiet {
		job.Added.Failed = func(err error) {
			reportError(text, err)
			reported = true
		}
	}
	t.warnOfIgnoredPlans(job.Given, os.Stderr)
	stages, err := job.Run(ctx, text)
	if t.Quiet {
		stages.WriteFailedSeeds(os.Stderr)
	}
	end := exit.Error(stages.Verdict(), err)
	if t.JSON {
		if err := stages.WriteJSON(os.Stdout, end); err != nil {
			return err
		}
	}
	if reported {
		code, _ := exit.Describe(end)
		return &cli.ExitError{Code: code}
	}
	return end
}

// reportError prints an error as the process would at its exit, so that the answer can follow it.
// The answer quotes the error, which is enough if both would go to the terminal.
func reportError(answerTo *os.File, err error) {
	if !printable.IsTerminal(answerTo) || !printable.IsTerminal(os.Stderr) {
		_ = printable.Print(os.Stderr, "maelraft: "+cli.ErrorText(err)+"\n") // nowhere to report it
	}
}

// warnOfIgnoredPlans tells a user who has given several plans that they are not merged.
func (t TestCommand) warnOfIgnoredPlans(given []string, w io.Writer) {
	const flag = "--nemesis-plan"
	if i := slices.Index(given, flag); i >= 0 && slices.Contains(given[i+1:], flag) {
		terminal.NewPrinter(w, false).Say("WARN %s is repeated, and only the last one counts: %s. "+
			"To combine plans, put their lines in one file.", flag, t.NemesisPlan)
	}
}
