package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// Under the name maelstrom, and as maelraft maelstrom, the first line says what the program is and
// the exit codes are the official tool's.
func TestMaelstromName(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		line, says string
		code       int
	}{
		{"maelstrom", "Commands:", 254},
		{"maelstrom check", "Commands:", 254},
		{"maelstrom doc", "broadcast_ok", 0},
		{"maelstrom test -h", "seconds. Default: 60.", 0},
		{"maelstrom test -w echo", "--bin", 254},
		{"maelstrom test -w echo --bin absent", "absent", 255},
		{"maelraft maelstrom --help", "--nodes-file", 0},
		{"maelraft maelstrom test -w echo --bin absent -- --fast", "absent --fast", 255},
	} {
		cmd := maelraft()
		cmd.Args, cmd.Dir = strings.Fields(c.line), t.TempDir()
		out, _ := cmd.CombinedOutput()
		if text := string(out); cmd.ProcessState.ExitCode() != c.code ||
			!strings.HasPrefix(text, "This is maelraft, not Jepsen") || !strings.Contains(text, c.says) {
			t.Errorf("%s: %v, want %d and %q:\n%s", c.line, cmd.ProcessState, c.code, c.says, text)
		}
	}
}

// The script that records the official verdicts refuses a link to maelraft.
func TestOfficialScriptRefusesLink(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("the script needs bash and symbolic links")
	}
	// A copy of the script runs, so that a failure cannot overwrite the results.
	dir := t.TempDir()
	script, link := filepath.Join(dir, "scripts", "maelstrom.sh"), filepath.Join(dir, "maelstrom")
	text, err := os.ReadFile("scripts/maelstrom.sh")
	err = errors.Join(err, os.Mkdir(filepath.Dir(script), 0o700), os.WriteFile(script, text, 0o600),
		os.Symlink(self, link))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("bash", script)
	cmd.Env = append(os.Environ(), beMain+"=1", "MAELSTROM="+link)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "is maelraft") {
		t.Errorf("%v: %s", err, out)
	}
}
