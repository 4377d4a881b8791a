//go:build unix

package docs

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"
)

// prelude stops the script at the first failure, which includes an HTTP error. It skips make test,
// which CI has already run, and the official Maelstrom if that is not installed. A link to
// maelraft does not count as Maelstrom.
const prelude = `set -e -o pipefail
trap 'echo "failed: $BASH_COMMAND"' ERR
make() { [ "$*" = test ] || command make "$@"; }
command -v maelstrom >/dev/null && [[ $(maelstrom) != "This is maelraft"* ]] ||
	maelstrom() { echo "skipped: maelstrom $*"; }
curl() { command curl --silent --show-error --fail "$@"; }
`

const epilogue = `[ -z "$(jobs -pr)" ] || { echo "a server was left running"; exit 1; }`

var loopbackAddress = regexp.MustCompile(`127\.0\.0\.\d+:\d+`)

// requireFreePorts keeps the script from writing to a cluster that the developer has running.
func requireFreePorts(t *testing.T, script string) {
	for _, address := range loopbackAddress.FindAllString(script, -1) {
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatalf("the README's commands need %s: %v", address, err)
		}
		_ = l.Close()
	}
}

func TestREADMECommands(t *testing.T) {
	skipUnlessFull(t)
	m := chosenManual(t)
	m.skipIfUnchanged(t, "README.md")
	commands := shellCommands(m.read(t, "README.md"))
	if commands == "" {
		t.Fatal("README.md has no block tagged sh")
	}
	script := prelude + commands + epilogue
	requireFreePorts(t, script)
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	defer cancel()
	bin := t.TempDir() // for make install
	cmd := exec.CommandContext(ctx, "bash", "-c", script)
	cmd.Dir = copyTree(t)
	cmd.Env = append(os.Environ(), "GOBIN="+bin, "PATH="+bin+":"+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = time.Second // after a failure, a cluster may keep the output open
	out, err := cmd.CombinedOutput()
	if cmd.Process != nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
	t.Logf("%s", out)
	if err != nil {
		t.Fatal(err.Error() + m.advice("README.md#SECTION"))
	}
}

// shellCommands joins the blocks of a page that are tagged sh.
func shellCommands(p page) string {
	var script strings.Builder
	for _, b := range p.blocks {
		switch {
		case b.tag != "sh":
		case b.mayFail:
			script.WriteString("set +e\n" + b.text + "set -e\n")
		default:
			script.WriteString(b.text)
		}
	}
	return script.String()
}

// copyTree copies the sources to a new directory.
func copyTree(t *testing.T) string {
	dir := t.TempDir()
	for _, file := range sourceFiles(t, root, "") {
		info, err := os.Stat(filepath.Join(root, file))
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, filepath.Join(dir, file), readFile(t, root, file), info.Mode())
	}
	return dir
}
