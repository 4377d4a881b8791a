package workbench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/internal/base/signals"
	"maelraft/maelstrom/workbench/report"
)

// TestCommand is the command line of maelraft test.
type TestCommand struct {
	Challenge string `help:"Run a Gossip Glomers challenge, 1 to 6c, or all of them: with its options unless others are given, and with a line for each of its targets. A test with partitions ends with one more, which outlasts the load. Challenge 4 ends with a stale seq-kv, and 6b and 6c end with a test for dirty writes. raft runs the graded Raft course, and a name such as raft-election one stage; see 'maelraft help raft'." placeholder:"NAME"`
	JSON      bool   `name:"json" help:"Print the result as one JSON document on stdout, for CI and autograders, and all other output on stderr."`
	Seeds     string `help:"Run a campaign: one test for each seed of a range such as 1..100, then a summary with a command to repeat each failure (docs/campaigns.md)." placeholder:"A..B"`
	Parallel  int    `help:"With --seeds: number of tests to run at a time." default:"1" placeholder:"N"`
	Options   `embed:""`
}

// Refused prints the document of --json for a command line that was parsed but is not valid.
// cli.Run calls it.
func (t TestCommand) Refused(err error) {
	if t.JSON {
		_ = writeGrades(os.Stdout, nil, err) // the process exits with err anyway
	}
}

// Run runs the tests that the command line selects. kong calls it.
func (t TestCommand) Run(command *kong.Context) error {
	ctx, stop := signals.Attended()
	defer stop()
	text := os.Stdout
	if t.JSON {
		text = os.Stderr
	}
	t.caller.program = programName(os.Args[0])
	reported := false
	if !t.Quiet {
		t.caller.failed = func(err error) {
			reportError(text, err)
			reported = true
		}
	}
	t.warnOfIgnoredPlans(given(command), os.Stderr)
	stages, err := t.grade(ctx, given(command), text)
	if t.Quiet {
		writeFailedSeeds(os.Stderr, stages)
	}
	end := verdictError(exitCode(worstOf(stages)), err)
	if t.JSON {
		if err := writeGrades(os.Stdout, stages, end); err != nil {
			return err
		}
	}
	if reported {
		code, _ := describeExit(end)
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

// grade runs the challenge, the campaign or the plain tests that the command line selects.
func (t TestCommand) grade(ctx context.Context, given []string, text io.Writer) ([]stageGrade, error) {
	if err := t.prepare(given); err != nil {
		return nil, err
	}
	if t.Challenge != "" {
		return challengeRunner{t.Options, given, Run}.grade(ctx, t.Challenge, text)
	}
	t.nameWorkload(given, text)
	if t.Seeds != "" {
		return t.runCampaign(ctx, Run, text)
	}
	results, err := runSequence(ctx, t.Options, text)
	return []stageGrade{plainGrade(t.Workload, results, err)}, err
}

// prepare rejects flags that do not fit together, and fills in the defaults.
func (t *TestCommand) prepare(given []string) error {
	switch {
	case t.NemesisPlan == "" && slices.Contains(given, "--nemesis-plan"):
		return &OptionError{Option: "--nemesis-plan", Why: "it needs the name of a file"}
	case t.Challenge != "" && t.NemesisPlan != "":
		return t.refuseWithPlan("--challenge")
	case t.Challenge != "" && t.Bin == "":
		return &OptionError{
			Option: "--challenge " + t.Challenge,
			Why:    "--bin must say which program is to be tested",
		}
	}
	// A program with its own parser may have changed the options since they were parsed.
	t.readFaultPlan()
	if err := t.validateFlags(given); err != nil {
		return cli.BadArguments(err)
	}
	if err := cmp.Or(refuseStray(t.NodeArgs), t.validateCampaign(given)); err != nil {
		return err
	}
	return t.useDefaults(given)
}

// useDefaults fills in the options whose defaults depend on other options.
func (t *TestCommand) useDefaults(given []string) (err error) {
	if t.Challenge == "" {
		t.Options = t.withDefaults(given)
	}
	if t.Bin == "" && len(t.Cluster) == 0 {
		err = t.useOwnNode()
	}
	t.caller.ownNode = isOwnProgram(t.Bin)
	return err
}

// warnOfIgnoredPlans tells a user who has given several plans that they are not merged.
func (t TestCommand) warnOfIgnoredPlans(given []string, w io.Writer) {
	const flag = "--nemesis-plan"
	if i := slices.Index(given, flag); i >= 0 && slices.Contains(given[i+1:], flag) {
		report.NewPrinter(w, false).Say("WARN %s is repeated, and only the last one counts: %s. "+
			"To combine plans, put their lines in one file.", flag, t.NemesisPlan)
	}
}

// useOwnNode makes this program the node under test.
func (t *TestCommand) useOwnNode() (err error) {
	t.configureOwnNode()
	t.Bin, err = os.Executable()
	return err
}

// nameWorkload tells a user who has named no workload which one runs.
func (t TestCommand) nameWorkload(given []string, text io.Writer) {
	if slices.Contains(given, "--bin") && !slices.Contains(given, "--workload") && !t.Quiet && t.Scenario == "" {
		report.NewPrinter(text, false).Say(
			"No -w given: testing %s. maelraft help lists the other workloads.", t.Workload)
	}
}

// refuseStray rejects positional arguments without "--" before them, which are probably typos.
func refuseStray(args []string) error {
	if len(args) == 0 || slices.Contains(os.Args, "--") {
		return nil
	}
	why := "unexpected argument; arguments for the nodes come after --"
	if info, err := os.Stat(args[0]); err == nil && !info.IsDir() {
		why += ", and the program to test after --bin"
	}
	if strings.HasPrefix(args[0], "–") || strings.HasPrefix(args[0], "—") {
		why = "it begins with a typographic dash, as texts on web pages do; type --" + strings.TrimLeft(args[0], "–—-")
	}
	return &OptionError{Option: args[0], Why: why}
}

// given returns the options that were typed, such as --rate.
func given(command *kong.Context) (names []string) {
	for _, p := range command.Path {
		if p.Flag != nil {
			names = append(names, "--"+p.Flag.Name)
		}
	}
	return names
}

// CheckCommand is the command line of maelraft check.
type CheckCommand struct {
	CheckOptions `embed:""`
}

// Run checks histories. kong calls it.
func (c CheckCommand) Run() error {
	result, err := Check(context.Background(), c.CheckOptions, os.Stdout)
	return verdictError(result.ExitCode(), err)
}

// HelpCommand is the command line of maelraft help.
type HelpCommand struct {
	Topic string `arg:"" optional:"" help:"A workload, a challenge such as 3b, raft or one of its stages, scenarios or rules, services, or a command."`
}

// Run describes a topic, or lists the topics. kong calls it.
func (h HelpCommand) Run(command *kong.Context) error {
	var b strings.Builder
	if err := h.write(&b, command.Model.Children); err != nil {
		return withExitCode(err)
	}
	_, err := fmt.Print(printable.ScreenOf(os.Stdout).Reflow(b.String()))
	return err
}

func (h HelpCommand) write(b *strings.Builder, commands []*kong.Node) error {
	if h.Topic != "" {
		var names []string
		for _, c := range commands {
			names = append(names, c.Name)
		}
		return writeHelp(b, h.Topic, names)
	}
	fmt.Fprintln(b, "maelraft help TOPIC describes the messages that a node must handle:")
	if err := WriteTopics(b); err != nil {
		return err
	}
	fmt.Fprintln(b, "maelraft help COMMAND lists the options of a command:")
	for _, c := range commands {
		listEntry(b, c.Name, c.Help)
	}
	return nil
}

// verdictError returns what ends the process: an error, or the exit code of a verdict that is not
// valid and has already been printed.
func verdictError(code int, err error) error {
	if err == nil && code != ExitValid {
		return &cli.ExitError{Code: code}
	}
	return withExitCode(err)
}

// withExitCode gives an error about an option or a file the exit code for bad arguments.
func withExitCode(err error) error {
	if file := (*FileError)(nil); errors.As(err, &file) {
		return cli.BadArguments(file)
	}
	if option := (*OptionError)(nil); errors.As(err, &option) {
		return cli.BadArguments(option)
	}
	return err
}
