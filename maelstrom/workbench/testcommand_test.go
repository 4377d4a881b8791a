package workbench

import (
	"errors"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/workbench/internal/series"
	"maelraft/maelstrom/workbench/internal/shell"
)

func TestProgramWithItsOwnParser(t *testing.T) {
	t.Parallel()
	var withOptions struct {
		Options `embed:""`
	}
	var withCommand struct {
		TestCommand `embed:""`
	}
	for program, o := range map[any]*Options{
		&withOptions: &withOptions.Options, &withCommand: &withCommand.Options,
	} {
		parser := kong.Must(program)
		_, err := parser.Parse([]string{"--nemesis-plan", planFile(t, "1 2 kill n5")})
		if err == nil || !strings.HasPrefix(err.Error(), "--nemesis-plan ") {
			t.Errorf("a wrong plan gives %v", err)
		}
		var refusal *kong.ParseError
		if !errors.As(err, &refusal) || refusal.ExitCode() != 80 {
			t.Errorf("%v lacks kong's exit code for wrong usage", err)
		}
		_, err = parser.Parse([]string{"--nemesis-plan", planFile(t, "1 2 kill n4")})
		if err != nil || !o.Kills() || o.Bin != "" {
			t.Errorf("%v; the options are %+v", err, o)
		}
		if o.NodeCount = 4; o.Validate() == nil {
			t.Error("Validate accepts a wrong plan after the parser has returned")
		}
	}
}

// withHook is a program that looks at its options while kong is still parsing.
type withHook struct {
	TestCommand `embed:""`
	saved       Options
	refusal     error
}

func (w *withHook) AfterApply() error {
	w.saved = w.Options
	w.saved.NodeCount = -3
	w.refusal = w.saved.Validate()
	return nil
}

func TestValidateRejectsInsideAndAfterAProgramsHook(t *testing.T) {
	t.Parallel()
	var program withHook
	if _, err := kong.Must(&program).Parse(nil); err != nil {
		t.Fatal(err)
	}
	if later := program.saved.Validate(); program.refusal == nil || later == nil {
		t.Errorf("got %v in the hook, and %v after it", program.refusal, later)
	}
}

func planFile(t *testing.T, plan string) string {
	return writeFile(t, t.TempDir(), "plan.txt", plan)
}

// A shell and the parser turn the command back into the same options.
func TestCommandRepeatsOptions(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	want := DefaultOptions()
	want.Seed, want.DataFlag, want.RunFlag, want.Store = 9, "--data-dir", "-r", "it's $HOME/*"
	want.NodeArgs = []string{"--x", "a  b", `"\`, "~", "`id`"}
	line := shell.ProgramOf("my bin/maelraft").Pasteable(want.request().Command())
	out, err := exec.Command("sh", "-c", `printf '%s\n' `+line).Output()
	words := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if err != nil || words[0] != "my bin/maelraft" {
		t.Fatalf("%s: %q, %v", line, words, err)
	}
	var got TestCommand
	_, err = cli.NewParser("test", &got).Parse(words[2:])
	if err != nil || !reflect.DeepEqual(got.Options, want) {
		t.Errorf("%s: %v\n got %+v\nwant %+v", line, err, got.Options, want)
	}
}

// Package systemtest runs jobs, and relies on this.
func TestJobHasTheCommandLine(t *testing.T) {
	t.Parallel()
	var c TestCommand
	const line = "--challenge 3b --seeds 1..4 --parallel 2 --rate 7"
	parsed, err := cli.NewParser("test", &c).Parse(strings.Fields(line))
	if err != nil {
		t.Fatal(err)
	}
	got, want := c.job(parsed), series.Job{
		Request: with(Options{Rate: 7}).request(), Challenge: "3b", Seeds: "1..4", Parallel: 2,
		Given: []string{"--challenge", "--seeds", "--parallel", "--rate"},
	}
	hasRunner := got.Runner != nil
	if got.Runner = nil; !hasRunner || !reflect.DeepEqual(got, want) {
		t.Errorf(" got %+v\nwant %+v", got, want)
	}
}
