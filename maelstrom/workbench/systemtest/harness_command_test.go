package workbench

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/testterminal"
	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/internal/base/printable"
	"maelraft/maelstrom/workbench/internal/inprocess"
	"maelraft/maelstrom/workbench/process"
)

// typedTest is what a command line has left behind.
type typedTest struct {
	stages []stageGrade
	screen *testterminal.Terminal
	store  string
}

// parseTest parses the flags of maelraft test, and returns the names of those that are given.
func parseTest(flags string) (TestCommand, []string, error) {
	var commands struct {
		Test TestCommand `cmd:""`
	}
	parsed, err := cli.NewParser("maelraft", &commands).Parse(strings.Fields("test " + flags))
	if err != nil {
		return TestCommand{}, nil, cli.BadArguments(err)
	}
	return commands.Test, given(parsed), nil
}

// typeTestTo runs maelraft test with the flags, in virtual time.
func typeTestTo(t *testing.T, out io.Writer, flags string, nodes process.Launcher) typedTest {
	t.Helper()
	typed := typedTest{store: t.TempDir()}
	flags = "--store " + typed.store + " --bin " + otherProgram(t) + " " + flags
	command, given, err := parseTest(flags)
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx := inprocess.WithNodes(t.Context(), nodes)
		if typed.stages, err = command.grade(ctx, given, out); err != nil {
			t.Fatal(err)
		}
	})
	return typed
}

// typeTest is typeTestTo on a terminal.
func typeTest(t *testing.T, flags string, nodes process.Launcher) typedTest {
	t.Helper()
	out := &struct {
		strings.Builder
		printable.Screen
	}{Screen: printable.Screen{Columns: testterminal.Columns, Rows: testterminal.Rows}}
	typed := typeTestTo(t, out, flags, nodes)
	typed.screen = emulate(t, out.String())
	t.Log(typed.screen.Screen())
	return typed
}

// mustType is mustRun for the flags of maelraft test. The result is the one that is stored.
func mustType(t *testing.T, flags string, nodes process.Launcher) (r Result, text string) {
	t.Helper()
	var out strings.Builder
	dir := typeTestTo(t, &out, flags, nodes).stages[0].Tests[0].Store
	t.Log(out.String())
	if err := json.Unmarshal([]byte(readFile(t, dir, resultsFile)), &r); err != nil {
		t.Fatal(err)
	}
	r.Store = dir
	return r, out.String()
}
