package explain

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"maelraft/internal/testkit/testterminal"
	"maelraft/scripts/python"
)

var (
	bin  = flag.String("bin", "", "absolute path of maelraft; without it, no row runs")
	runs = flag.Int("runs", 8, "number of rows to run at a time")
)

const (
	runTimeout = 3 * time.Minute
	// maxAttempts limits the runs of a row that fails while the bench finds the machine too busy.
	maxAttempts = 3
)

func TestExplanations(t *testing.T) {
	if *bin == "" {
		t.Skip("make explain runs this test")
	}
	// The rows mostly wait, so their number does not follow that of the CPUs, as t.Parallel's does.
	var group errgroup.Group
	group.SetLimit(*runs)
	for _, r := range table {
		group.Go(func() error {
			t.Run(r.name, r.test)
			return nil
		})
	}
	_ = group.Wait() // the subtests report the failures
}

func (r row) test(t *testing.T) {
	for attempt := 1; ; attempt++ {
		cmd := r.command(t)
		output, err := runInTerminal(cmd)
		if err != nil {
			t.Fatalf("%v; the output:\n%s", err, output)
		}
		err = r.check(t, cmd, output)
		if err == nil {
			break
		}
		if attempt == maxAttempts || !strings.Contains(testterminal.Flatten(output), "too busy") {
			t.Fatal(err)
		}
		t.Log("the bench found the machine too busy")
	}
	if r.linked {
		r.checkPipe(t)
	}
}

// program returns the name by which the row starts the bench.
func (r row) program() string {
	if r.linked {
		return "./maelstrom"
	}
	return "./maelraft"
}

// command returns the row's command, in a new directory. The node is ./node.py there, so that the
// name of its file cannot satisfy an expression. The environment is bare: PYTHONUNBUFFERED would
// flush for the node.
func (r row) command(t *testing.T) *exec.Cmd {
	dir, err := os.MkdirTemp("", "run") // t.TempDir would have the row's name
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	link(t, *bin, filepath.Join(dir, r.program()))
	// A version manager's wrapper would take longer to start than a node does.
	link(t, python.Require(t), filepath.Join(dir, "python3"))
	args := strings.Fields("test " + commonOptions + " " + r.options)
	if r.node != "" {
		link(t, r.file(), filepath.Join(dir, "node.py"))
		args = append(args, "--bin", "./node.py")
	}
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, r.program(), args...)
	cmd.Dir = dir
	cmd.Env = []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"),
		"TERM=xterm", "LANG=C.UTF-8", "PYTHONDONTWRITEBYTECODE=1",
	}
	return cmd
}

func link(t *testing.T, target, name string) {
	t.Helper()
	target, err := filepath.Abs(target)
	if err == nil {
		err = os.Symlink(target, name)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func compile(pattern string) *regexp.Regexp { return regexp.MustCompile("(?i)" + pattern) }

// check returns the first objection to a finished run on a terminal.
func (r row) check(t *testing.T, cmd *exec.Cmd, output string) error {
	term, err := testterminal.Emulate(output)
	if err != nil {
		return err
	}
	t.Logf("%v; the last screen:\n%s", cmd.ProcessState, term.Screen())
	screen := term.Text()
	answer := screen[max(strings.Index(screen, "Result: "), 0):]
	switch {
	case cmd.ProcessState.ExitCode() != r.exitCode:
		return fmt.Errorf("want the exit code %d", r.exitCode)
	case !compile(r.answer).MatchString(answer):
		return fmt.Errorf("the answer does not match %s", r.answer)
	case r.followed != "" && compile(r.followed).MatchString(screen):
		return fmt.Errorf("%s does not apply to this node", r.followed)
	case !compile(`Repeat: ` + r.program() + ` test .*--seed 1\b`).MatchString(answer):
		return fmt.Errorf("the screen has no command of %s that repeats the run", r.program())
	case r.exitCode == 0 && term.Scrolled():
		return fmt.Errorf("a valid run takes more than %d rows", testterminal.Rows)
	}
	_, report, _ := strings.Cut(answer, "Report: ")
	report, _, _ = strings.Cut(report, " ")
	if _, err := os.Stat(filepath.Join(cmd.Dir, report)); err != nil || report == "" {
		return fmt.Errorf("the screen names no report that exists: %q", report)
	}
	if r.linked { // what precedes the answer has Maelstrom's form, at any width
		return checkFlagsOfLink(answer)
	}
	return term.CheckLayout("Result: ", "Report: ", "Repeat: ")
}

var flagName = regexp.MustCompile(`--[a-z][a-z-]*`)

// checkFlagsOfLink checks that maelstrom test has each flag that an answer offers.
func checkFlagsOfLink(answer string) error {
	help, err := exec.Command(*bin, "maelstrom", "test", "--help").Output()
	if err != nil {
		return err
	}
	for _, name := range flagName.FindAllString(answer, -1) {
		if !regexp.MustCompile(name + `[=\s]`).Match(help) {
			return fmt.Errorf("the answer offers %s, which maelstrom test refuses", name)
		}
	}
	return nil
}

// checkPipe checks that a pipe gets no answer, and still gets the error of a run without a verdict.
func (r row) checkPipe(t *testing.T) {
	cmd := r.command(t)
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != r.exitCode || strings.Contains(string(output), "Result:") {
		t.Errorf("in a pipe: %v\n%s", err, output)
	}
	if strings.Contains(string(output), "\nmaelstrom: ") != (r.exitCode == 255) {
		t.Errorf("a pipe gets an error only if there is no verdict:\n%s", output)
	}
}
