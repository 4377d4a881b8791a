package explain

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"maelraft/scripts/python"
)

// linkRows are runs of the binary under the name maelstrom, one for each way in which a run ends.
var linkRows = []struct {
	node, workload string
	exitCode       int
	answer         string // matches the last screen from the result on
}{
	{"ids_counter", "unique-ids", 1, `^Result: INVALID duplicate-id.* Analysis invalid! \S+ \S+$`},
	{"append_wrong_reply", "txn-list-append", 2, `^Result: UNKNOWN .*wrong reply.* found\. \S+$`},
	{"echo_crash", "echo", 255, `^Result: NO VERDICT .*KeyError.* --seed 1$`},
	{"echo_no_newline", "echo", 255, `^Result: NO VERDICT .*newline.* --seed 1$`},
}

var flagName = regexp.MustCompile(`--[a-z][a-z-]*`)

func TestLinkExplainsOnATerminal(t *testing.T) {
	if *bin == "" {
		t.Skip("make explain runs this test")
	}
	help, err := exec.Command(*bin, "maelstrom", "test", "--help").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range linkRows {
		t.Run("link_"+r.node, func(t *testing.T) {
			t.Parallel()
			cmd := linkCommand(t, r.node, r.workload)
			answer := lastAnswer(t, cmd)
			if cmd.ProcessState.ExitCode() != r.exitCode || !compile(r.answer).MatchString(answer) {
				t.Errorf("%v, and the answer is %q", cmd.ProcessState, answer)
			}
			if !strings.Contains(answer, "Repeat: ./maelstrom test ") {
				t.Error("the command does not start with the link")
			}
			for _, name := range flagName.FindAllString(answer, -1) {
				if !regexp.MustCompile(name + `[=\s]`).Match(help) {
					t.Errorf("the answer offers %s, which maelstrom test refuses", name)
				}
			}
			checkPipe(t, linkCommand(t, r.node, r.workload), r.exitCode)
		})
	}
}

// linkCommand returns the command for a test through a link, in a new directory.
func linkCommand(t *testing.T, node, workload string) *exec.Cmd {
	dir := t.TempDir()
	link(t, *bin, filepath.Join(dir, "maelstrom"))
	link(t, python.Require(t), filepath.Join(dir, "python3"))
	link(t, filepath.Join("testdata", node+".py"), filepath.Join(dir, "node.py"))
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	t.Cleanup(cancel)
	args := "test --bin node.py --node-count 2 -w " + workload + " " + commonOptions
	cmd := exec.CommandContext(ctx, "./maelstrom", strings.Fields(args)...)
	cmd.Dir = dir
	cmd.Env = []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"),
		"TERM=xterm", "LANG=C.UTF-8", "PYTHONDONTWRITEBYTECODE=1",
	}
	return cmd
}

// lastAnswer runs a command in a terminal, and returns the last screen from the result on.
func lastAnswer(t *testing.T, cmd *exec.Cmd) string {
	output, err := runInTerminal(cmd)
	if err != nil {
		t.Fatalf("%v; the output:\n%s", err, output)
	}
	term, err := emulate(output)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the last screen:\n%s", term.screen())
	screen := term.linesFrom(term.firstVisible())
	return join(screen[max(find(screen, "Result:"), 0):])
}

// checkPipe checks that a pipe gets no answer, and still gets the error of a run without a verdict.
func checkPipe(t *testing.T, cmd *exec.Cmd, exitCode int) {
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != exitCode || strings.Contains(string(output), "Result:") {
		t.Errorf("in a pipe: %v\n%s", err, output)
	}
	if strings.Contains(string(output), "\nmaelstrom: ") != (exitCode == 255) {
		t.Errorf("a pipe gets an error only if there is no verdict:\n%s", output)
	}
}
