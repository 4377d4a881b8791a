package systemtest

import (
	"cmp"
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/bench"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result/resultfile"
	"maelraft/internal/bench/series"
	"maelraft/internal/testkit/testterminal"
)

// screen records output, and counts as a terminal.
type screen struct {
	strings.Builder
	printable.Screen
}

func newScreen() *screen { return &screen{Columns: testterminal.Columns, Rows: testterminal.Rows} }

// typedTest is what a command line has left behind.
type typedTest struct {
	stages series.Grades
	screen *testterminal.Terminal
	store  string
}

// parseTest parses the flags of maelraft test, and returns its job.
func parseTest(flags string) (series.Job, error) {
	var commands struct {
		Test bench.TestCommand `cmd:""`
	}
	if _, err := cli.NewParser("maelraft", &commands).Parse(strings.Fields("test " + flags)); err != nil {
		return series.Job{}, cli.BadArguments(err)
	}
	return commands.Test.Job, nil
}

// maelstromOptions returns the request of maelstrom test, with a store of the test's own.
func maelstromOptions(t *testing.T, line string) Request {
	t.Helper()
	var flags options.MaelstromFlags
	_, err := cli.NewParser("test", &flags).Parse(strings.Fields("--bin node " + line))
	o, refusal := flags.Request()
	if err = cmp.Or(err, refusal); err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	o.Store = t.TempDir()
	o.Added.SkipsPage = true
	return o
}

// typeTestTo runs maelraft test with the flags, in virtual time and without report.html.
func typeTestTo(t *testing.T, out io.Writer, flags string, nodes process.Launcher) typedTest {
	t.Helper()
	typed := typedTest{store: t.TempDir()}
	flags = "--store " + typed.store + " --bin " + otherProgram(t) + " " + flags
	job, err := parseTest(flags)
	if err != nil {
		t.Fatal(err)
	}
	job.Runner = func(ctx context.Context, o Request, w io.Writer) (Result, error) {
		o.Added.SkipsPage = true
		return series.Test(ctx, o, w)
	}
	synctest.Test(t, func(t *testing.T) {
		if typed.stages, err = job.Run(onMachine(t.Context(), nodes), out); err != nil {
			t.Fatal(err)
		}
	})
	return typed
}

// typeTest is typeTestTo on a terminal.
func typeTest(t *testing.T, flags string, nodes process.Launcher) typedTest {
	t.Helper()
	out := newScreen()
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
	decode(t, readFile(t, dir, resultfile.Name), &r)
	r.Store = dir
	return r, out.String()
}

// mustCheck checks a file or a run, and returns the result and the output.
func mustCheck(
	t *testing.T, opts bench.CheckOptions, path string,
) (bench.CheckResult, string) {
	t.Helper()
	var out strings.Builder
	opts.Files = []string{path}
	r, err := bench.Check(t.Context(), opts, &out)
	if err != nil {
		t.Fatalf("%s: %v\n%s", path, err, &out)
	}
	return r, out.String()
}

func checkPath(t *testing.T, path string) bench.CheckResult {
	t.Helper()
	r, _ := mustCheck(t, bench.CheckOptions{}, path)
	return r
}

func outputOfCheck(t *testing.T, files ...string) string {
	t.Helper()
	out := &strings.Builder{}
	_, err := bench.Check(t.Context(), bench.CheckOptions{Files: files}, out)
	if err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// wantInAnswer requires that the answer that ends an output has the parts, in this order.
func wantInAnswer(t *testing.T, text string, parts ...string) {
	t.Helper()
	_, answer, _ := strings.Cut(text, "Result: ")
	rest, found := answer, false
	for _, part := range parts {
		if _, rest, found = strings.Cut(rest, part); !found {
			t.Errorf("the answer lacks %q:\n%s", part, answer)
			return
		}
	}
}
