package workbench

import (
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
)

// wantRefusal checks that a command line is refused with a message that matches a pattern, in which
// one * stands for any text, and that nothing is stored.
func wantRefusal(t *testing.T, flags, pattern string) {
	t.Helper()
	store := t.TempDir()
	command, given, err := parseTest("--store " + store + " " + flags)
	if err == nil {
		_, err = command.grade(t.Context(), given, io.Discard)
		err = withExitCode(err)
	}
	code, message := describeExit(err)
	start, part, _ := strings.Cut(pattern, "*")
	matches := strings.HasPrefix(message, start) && strings.Contains(message, part)
	if stored, _ := os.ReadDir(store); code != ExitBadArguments || !matches || len(stored) > 0 {
		t.Errorf("%s: exit code %d, %s; the store has %v", flags, code, message, stored)
	}
}

func TestWrongPlanIsRefusedBeforeAnyNodeStarts(t *testing.T) {
	t.Parallel()
	cluster := "--cluster " + strings.Join((&fakeCluster{}).start(t, 2), ",")
	for _, c := range []struct{ plan, flags, want string }{
		{"1 2 kil n0", "", `test: --nemesis-plan *line 1: unknown fault "kil"`},
		{"\n1 2 kill n5", "", `*line 2: unknown node "n5"`},
		{"5 6 loss", "--time-limit 5", "*raise or omit --time-limit"},
		{"21 22 loss", "--challenge 3c", "--nemesis-plan *combined with --challenge"},
		{"wrong", "--nemesis kill", "*combined with --nemesis"},
		{"", "--scenario all", "*combined with --scenario"},
		{"", "--nemesis-plan nowhere", "test: --nemesis-plan nowhere"},
		{"1 2 kill n1", cluster, "*kill is not available with --cluster"},
		{"1 2 slow n1 1.5ms", cluster, "*whole milliseconds"},
		{"1 2 slow n2\n1 2 slow n0", cluster, `*line 2: unknown node "n0"`},
	} {
		wantRefusal(t, "--nemesis-plan "+writePlan(t, c.plan)+" "+c.flags, c.want)
	}
}

func TestPlanExtendsTheDefaultTimeLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ plan, flags, want string }{
		{"1 19.5 loss", "", "--rate 1 --nemesis-plan"},
		{"1 30.5 loss", "", "--time-limit 36 "},
		{"20 end loss", "", "--time-limit 25 "},
		{"21 22 loss", "--seeds 1..2", "--time-limit 27 "},
		{"1 30 loss", "--time-limit 20", "--time-limit 20 "},
	} {
		flags := "-w echo --node-count 2 --rate 1 --nemesis-plan " + writePlan(t, c.plan)
		test := typeTest(t, flags+" "+c.flags, pingers("", time.Minute)).stages[0].Tests[0]
		got := test.Command
		hasFault := strings.Contains(readFile(t, test.Store, historyFile), "start-")
		if !strings.Contains(got, c.want) || !hasFault {
			t.Errorf("%q must start a fault, and is repeated by %s", c.plan, got)
		}
	}
}

// Each line is wrong for lin-kv on five nodes, which are the defaults of a plain test.
func TestFlagsAreJudgedWithTheDefaultsOfTheirTest(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{
		"--challenge 4 --maelstrom-quirks --node-count 25",
		"--challenge 3b --concurrency 1n",
		"--challenge all --concurrency 4",
		"--challenge raft --concurrency 12",
		"--scenario all --concurrency 12",
	} {
		command, given, err := parseTest(flags + " --bin " + otherProgram(t))
		if err == nil {
			err = command.prepare(given)
		}
		if err != nil {
			t.Errorf("%s: %v", flags, err)
		}
	}
	for flags, want := range map[string]string{
		"--scenario all --concurrency 10":           "test: --concurrency 10 *2n = 12",
		"--challenge raft --concurrency 10":         "--challenge raft-*2n = 12",
		"--challenge 4 --final-reads":               "--challenge 4: --final-reads requires",
		"--challenge 4 --rate=-1 --concurrency 3":   "test: --rate must be",
		"--challenge raft-election --rate=-1":       "test: --rate must be",
		"--node-count=-3":                           "test: --node-count must be",
		"--challenge 7 --concurrency 3":             "--challenge 7: unknown challenge",
		"--challenge raft-snapshots --latency=-1":   "test: --latency must be",
		"--maelstrom-quirks --node-count 25 --json": "test: --node-count 25: Maelstrom hangs",
	} {
		wantRefusal(t, flags+" --bin "+otherProgram(t), want)
	}
}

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
		_, err := parser.Parse([]string{"--nemesis-plan", writePlan(t, "1 2 kill n5")})
		if err == nil || !strings.HasPrefix(err.Error(), "--nemesis-plan ") {
			t.Errorf("a wrong plan gives %v", err)
		}
		var refusal *kong.ParseError
		if !errors.As(err, &refusal) || refusal.ExitCode() != 80 {
			t.Errorf("%v lacks kong's exit code for wrong usage", err)
		}
		_, err = parser.Parse([]string{"--nemesis-plan", writePlan(t, "1 2 kill n4")})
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

// The command in a drawn plan names faults.txt, which may be another plan in the user's directory.
func TestPrintedCommandDoesNotReadItsPlan(t *testing.T) {
	t.Parallel()
	o := toyOptions(t, 1)
	o.NemesisPlan = writePlan(t, "0 1 kill n0")
	if got := commandLine(o); strings.Contains(got, "--bin") {
		t.Error(got)
	}
}
