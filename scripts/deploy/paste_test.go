package deploy

import (
	"bufio"
	"fmt"
	"os"
	"strings"
	"testing"

	"maelraft/scripts/rig"
)

// blocksOf returns the blocks of commands under a heading of the manual.
func blocksOf(t *testing.T, heading string) (blocks []string) {
	_, section, _ := strings.Cut(readFile(t, root+"/docs/cluster/deploy.md"), "### "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, rest := range strings.Split(section, "```sh\n")[1:] {
		block, _, _ := strings.Cut(rest, "```")
		blocks = append(blocks, strings.ReplaceAll(block, "\\\n", ""))
	}
	if blocks == nil {
		t.Fatalf("docs/cluster/deploy.md has no commands under %q", heading)
	}
	return blocks
}

// commandsOf returns all commands under a heading of the manual.
func commandsOf(t *testing.T, heading string) string {
	return strings.Join(blocksOf(t, heading), "")
}

// prelude makes the shell send some commands to the test, and evaluate the reply in their place. A
// command with "-f -" first saves its input, so that the commands of a pipeline take turns.
const prelude = `
ask() {
	case "$*" in *" -f -") cat > stdin.yaml; esac
	echo "$*" >&3 && read -r reply <&4 || exit
	eval "$reply"
}
kubectl() { ask kubectl "$@"; }
maelraft() { ask maelraft "$@"; }
sleep() { ask sleep "$@"; }
`

// runLocally is the reply that runs a command as it is.
const runLocally = `command "$@"`

// paste runs a script in a shell that goes on after a failure, as an operator's does. For each
// kubectl, maelraft and sleep, standIn gets the command line, and returns what to run in its place.
func paste(r *rig.Rig, script string, standIn func(line string) string) error {
	requests, toTest, err := os.Pipe()
	if err != nil {
		return err
	}
	defer requests.Close()
	defer toTest.Close()
	fromTest, replies, err := os.Pipe()
	if err != nil {
		return err
	}
	defer replies.Close()
	defer fromTest.Close()

	var output strings.Builder
	shell := r.Command("sh", "-c", prelude+script)
	shell.Env = append(os.Environ(), "PATH="+binDir+":"+os.Getenv("PATH"))
	shell.Stdout, shell.Stderr, shell.ExtraFiles = &output, &output, []*os.File{toTest, fromTest}
	if err := shell.Start(); err != nil {
		return err
	}
	toTest.Close() // so that the requests end with the shell
	for lines := bufio.NewScanner(requests); lines.Scan(); {
		fmt.Fprintln(replies, standIn(strings.TrimSpace(lines.Text())))
	}
	if err := shell.Wait(); err != nil {
		return fmt.Errorf("%s: %w\n%s", script, err, &output)
	}
	return nil
}
