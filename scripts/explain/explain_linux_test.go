package explain

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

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
	// A version manager's wrapper would take longer to start than a node does.
	path := t.TempDir()
	link(t, python.Require(t), filepath.Join(path, "python3"))
	link(t, *bin, filepath.Join(path, "maelraft"))

	// The rows mostly wait, so their number does not follow that of the CPUs, as t.Parallel's does.
	var group errgroup.Group
	group.SetLimit(*runs)
	for _, slow := range []bool{true, false} {
		for _, r := range table {
			if r.slow == slow {
				group.Go(func() error {
					t.Run(r.node, func(t *testing.T) { r.test(t, path) })
					return nil
				})
			}
		}
	}
	_ = group.Wait() // the subtests report the failures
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

// outcome is what a run leaves behind, and what the checks object to.
type outcome struct {
	*terminal
	dir      string
	exitCode int
	problems []string
}

func (o *outcome) failf(format string, args ...any) {
	o.problems = append(o.problems, fmt.Sprintf(format, args...))
}

func (r row) test(t *testing.T, path string) {
	mistaken := r.attempt(t, path, func(o *outcome) { o.check(r) })
	if r.rule == "" || t.Failed() {
		return
	}
	t.Log("the node follows the advice")
	r.options += " " + r.adviceOptions
	r.attempt(t, path, func(o *outcome) { o.checkMended(r, mistaken) }, followAdvice)
}

// attempt runs the row with further arguments for the node, and reports what check objects to.
func (r row) attempt(t *testing.T, path string, check func(*outcome), nodeArgs ...string) *outcome {
	var o *outcome
	for range maxAttempts {
		o = r.run(t, path, nodeArgs)
		check(o)
		if len(o.problems) == 0 || !strings.Contains(join(o.linesFrom(0)), "too busy") {
			break
		}
		t.Log("the bench found the machine too busy")
	}
	t.Logf("exit code %d, %d rows; the last screen:\n%s", o.exitCode, len(o.rows), o.screen())
	for _, problem := range o.problems {
		t.Error(problem)
	}
	return o
}

func (o *outcome) check(r row) {
	if isValid := o.exitCode == 0; isValid != r.isCorrect() {
		o.failf("verdict: the exit code is %d", o.exitCode)
	}
	o.checkLayout()
	o.checkPointers()
	if r.isCorrect() {
		o.checkValid()
	} else {
		o.checkFinding(r)
	}
}

// run starts the bench in a new directory. The node is ./node.py there, so that the name of its
// file cannot satisfy an expression. The environment is bare: PYTHONUNBUFFERED would flush for it.
func (r row) run(t *testing.T, path string, moreArgs []string) *outcome {
	dir, err := os.MkdirTemp("", "run") // t.TempDir would have the row's name
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	args := strings.Fields("test " + commonOptions + " " + r.options)
	if file, nodeArgs := r.program(); file != "" {
		link(t, file, filepath.Join(dir, "node.py"))
		args = append(args, "--bin", "./node.py")
		if nodeArgs = append(nodeArgs, moreArgs...); len(nodeArgs) > 0 {
			args = slices.Concat(args, []string{"--"}, nodeArgs)
		}
	}

	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(path, "maelraft"), args...)
	cmd.Args[0], cmd.Dir = "maelraft", dir
	cmd.Env = []string{
		"PATH=" + path + ":" + os.Getenv("PATH"),
		"TERM=xterm", "LANG=C.UTF-8", "PYTHONDONTWRITEBYTECODE=1",
	}
	output, err := runInTerminal(cmd)
	if err != nil {
		t.Fatalf("%v; the output:\n%s", err, output)
	}
	term, err := emulate(output)
	if err != nil {
		t.Fatal(err)
	}
	return &outcome{terminal: term, dir: dir, exitCode: cmd.ProcessState.ExitCode()}
}

func join(lines []line) string {
	var texts []string
	for _, l := range lines {
		texts = append(texts, l.text)
	}
	return flatten(strings.Join(texts, " "))
}

// find returns the index of the first line that starts with one of the labels, or -1.
func find(lines []line, labels ...string) int {
	return slices.IndexFunc(lines, func(l line) bool {
		startsLine := func(label string) bool { return strings.HasPrefix(l.text, label) }
		return slices.ContainsFunc(labels, startsLine)
	})
}

// pasteable matches the lines that may be wider than the terminal, because a line break would
// damage them: the command, and a path that stands alone or after a label or a flag.
var pasteable = regexp.MustCompile(`^Repeat: |^\s*([\w ()]+: +|--\S+ )?\S*/\S*( \\)?$`)

func (o *outcome) checkLayout() {
	for _, l := range o.linesFrom(0) {
		if l.rows > 1 && !pasteable.MatchString(l.text) {
			o.failf("width: a line takes %d rows: %.100s", l.rows, l.text)
			break
		}
	}
	if left := o.leftovers(); len(left) > 0 {
		o.failf("progress: %d rows stay behind, such as %q", len(left), left[0])
	}
}

// checkPointers checks that the last screen leads to the report, and to another run.
func (o *outcome) checkPointers() {
	screen := o.linesFrom(o.firstVisible())
	if i := find(screen, "Report:"); i < 0 {
		o.failf("screen: no line starts with Report:")
	} else {
		report := flatten(strings.TrimPrefix(screen[i].text, "Report:"))
		if _, err := os.Stat(filepath.Join(o.dir, report)); err != nil {
			o.failf("screen: the report: %v", err)
		}
	}
	if i := find(screen, "Repeat:"); i < 0 {
		o.failf("screen: no line starts with Repeat:")
	} else if command := commandAt(screen[i:]); !repeatsRun.MatchString(command) {
		o.failf("screen: the command does not repeat the run: %s", command)
	}
}

var repeatsRun = regexp.MustCompile(`^Repeat: maelraft test .*--seed 1\b`)

// commandAt returns the first line with those that a backslash joins to it, as a shell would.
func commandAt(lines []line) string {
	text, continues := strings.CutSuffix(lines[0].text, `\`)
	if continues && len(lines) > 1 {
		text += commandAt(lines[1:])
	}
	return flatten(text)
}

func (o *outcome) checkValid() {
	if o.firstVisible() > 0 {
		o.failf("screen: a valid run takes %d rows with the prompt", len(o.rows))
	}
	if find(o.linesFrom(o.firstVisible()), "Result: VALID") < 0 {
		o.failf("screen: no line starts with Result: VALID")
	}
}

func (o *outcome) checkFinding(r row) {
	all := join(o.linesFrom(0))
	for _, pattern := range r.followed {
		if advice := compile(pattern).FindString(all); advice != "" {
			o.failf("advice: %q does not apply to this node", advice)
		}
	}

	screen := o.linesFrom(o.firstVisible())
	start := find(screen, "Result:")
	if start < 0 {
		o.failf("screen: no line starts with Result:")
		return
	}
	block := screen[start:]
	if end := find(block, "Report:", "Repeat:"); end >= 0 {
		block = block[:end]
	}
	finding := join(block)
	for _, pattern := range r.cause {
		if !compile(pattern).MatchString(finding) {
			o.failf("cause: the first finding does not match %s", pattern)
		}
	}
	if pattern := cmp.Or(r.evidence, anyEvidence); !compile(pattern).MatchString(finding) {
		o.failf("evidence: the first finding does not match %s", pattern)
	}
	if r.rule != "" {
		o.checkAdvice(r, finding)
	}
}
