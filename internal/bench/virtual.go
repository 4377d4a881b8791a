package bench

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/figures"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/series/exit"
	"maelraft/internal/bench/store"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/replay"
	"maelraft/internal/bench/virtual/search"
)

// This file has what search and replay share.

// virtualOutput has the flags for the output.
type virtualOutput struct {
	Store string `help:"Directory for the stored run." default:"store" placeholder:"DIR"`
	JSON  bool   `name:"json" help:"Print the result as one JSON document on stdout, and all other output on stderr."`
	Quiet bool   `help:"Print only the verdict line."`
}

// virtualSummary is the document that --json prints. docs/bench/reference/json.md describes it.
type virtualSummary struct {
	Verdict  checker.Verdict `json:"verdict"`
	ExitCode int             `json:"exit_code"`
	Error    string          `json:"error,omitempty"`
	Reasons  []string        `json:"reasons"`
	Seed     uint64          `json:"seed"`
	Clusters int             `json:"clusters"`
	Actions  int             `json:"actions"`
	Skipped  int             `json:"skipped"`
	Served   int             `json:"served"`
	Finding  *findingSummary `json:"finding,omitempty"`

	ClockDrift int `json:"clock_drift_percent,omitempty"` // only of a search

	Coverage *search.Coverage `json:"coverage,omitempty"` // only of a search without a finding
	Unserved figures.Unserved `json:"unserved,omitzero"`  // likewise

	SecondsToFind float64 `json:"seconds_to_find,omitempty"`
	Seconds       float64 `json:"seconds"`

	Store    string `json:"store,omitempty"`
	Schedule string `json:"schedule,omitempty"`
	Report   string `json:"report,omitempty"`
	Command  string `json:"command,omitempty"`
}

// findingSummary is a broken rule with its story. Only a search has Cluster and ActionsBefore.
type findingSummary struct {
	Rule          string   `json:"rule"`
	Text          string   `json:"text"`
	Cluster       int      `json:"cluster,omitempty"`
	Actions       int      `json:"actions"`
	ActionsBefore int      `json:"actions_before,omitempty"`
	Story         []string `json:"story"`
	Needs         string   `json:"needs,omitempty"`

	Drift map[string]int `json:"drift,omitempty"`
}

// virtualCommand does the work of a command, and records its outcome in the summary.
type virtualCommand func(context.Context, *terminal.Printer, *virtualSummary) error

// run runs a command, prints its verdict, and returns what ends the process.
func (o virtualOutput) run(command virtualCommand) error {
	ctx, stop := cli.AttendedContext()
	defer stop()
	text := os.Stdout
	if o.JSON {
		text = os.Stderr
	}
	out, begun := terminal.NewPrinter(text, o.Quiet), time.Now()
	summary := virtualSummary{Verdict: checker.Unknown}
	err := command(ctx, out, &summary)
	if virtual.Is(err, virtual.NotOptedIn) {
		err = cli.BadArguments(err)
	}
	if err == nil {
		out.Say("")
		out.Verdict(summary.Verdict)
	}
	summary.Seconds = time.Since(begun).Seconds()
	end := exit.Error(summary.Verdict, err)
	if o.JSON {
		if err := summary.write(os.Stdout, end); err != nil {
			return err
		}
	}
	return end
}

// write writes the document. end is the error that the command ends with, if any.
func (s virtualSummary) write(w io.Writer, end error) error {
	s.ExitCode, s.Error = exit.Describe(end)
	s.Reasons = append([]string{}, s.Reasons...)
	return exit.WriteJSON(w, s)
}

// program validates the command line, and returns the program that it names. Without --bin, that is
// this program's own node, with a data directory.
func (o virtualOutput) program(bin, dataFlag, names string, args []string) (virtual.Config, error) {
	program := virtual.Config{Bin: shell.LocalPath(bin), Args: args, DataFlag: dataFlag}
	if err := options.RefuseStray(args); err != nil {
		return program, err
	}
	if o.Store == "" {
		return program, cli.BadArguments(errors.New("--store must name a directory"))
	}
	var err error
	if program.Names, err = options.ParseRaftNames(names); err != nil {
		return program, cli.BadArguments(err)
	}
	if bin == "" {
		self, err := os.Executable()
		program.Bin, program.DataFlag = self, cmp.Or(dataFlag, virtual.DefaultDataFlag)
		return program, err
	}
	if err := process.CheckBin(bin); err != nil {
		return program, cli.BadArguments(err)
	}
	return program, nil
}

// describeProgram returns a program with its arguments.
func describeProgram(program virtual.Config) string {
	name := program.Bin
	if shell.IsSelf(name) {
		name = "the built-in node"
	}
	return strings.Join(append([]string{name}, program.Args...), " ")
}

// tell prints the story of a run, and records its finding.
func (s *virtualSummary) tell(out *terminal.Printer, r *replay.Run) {
	out.Say("")
	for _, line := range append(r.Steps(), r.Outcome(out.Brief())...) {
		out.Say("  %s", line)
	}
	if played := r.Summary(); played.Finding != nil {
		s.Finding = &findingSummary{
			Rule: played.Finding.Rule, Text: played.Finding.Text, Actions: played.Actions,
			Story: played.Story, Needs: played.Needs, Drift: played.Drift,
		}
	}
}

// conclude says why a run is inconclusive, stores it, and records its verdict. A write error is
// only a warning, as in a test.
func (s *virtualSummary) conclude(
	out *terminal.Printer, r *replay.Run, inconclusive []string, root, origin string,
) {
	sayInconclusive(out, inconclusive)
	judged := r.Judge(s.Seed, nil, inconclusive)
	s.Verdict, s.Reasons = judged.Verdict, judged.Reasons
	sayAdvice(out, r.Advice(judged))
	out.Say("")
	if err := r.Store(root, &judged, origin); err != nil {
		return // Store has printed the warning
	}
	if r.Summary().Crashed {
		out.Say("Logs:   %s", filepath.Join(judged.Store, store.LogsDir))
	}
	out.Say("Report: %s", filepath.Join(judged.Store, result.PageFile))
	out.Say("Replay: %s", judged.Command)
	dir, _ := filepath.Abs(judged.Store) // after an error, the relative path has to do
	s.Store, s.Command = cmp.Or(dir, judged.Store), judged.Command
	s.Report = filepath.Join(s.Store, result.PageFile)
	s.Schedule = filepath.Join(s.Store, replay.ScheduleFile)
}

func sayInconclusive(out *terminal.Printer, reasons []string) {
	for _, why := range reasons {
		out.Say("Inconclusive: %s", why)
	}
}

func sayAdvice(out *terminal.Printer, advice string) {
	if advice == "" {
		return
	}
	var wrapped strings.Builder
	paragraph(&wrapped, "", "Advice: "+advice)
	out.Say("")
	for line := range strings.Lines(wrapped.String()) {
		out.Say("%s", strings.TrimSuffix(line, "\n"))
	}
}
