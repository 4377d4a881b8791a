//go:build unix

package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestQuickSeriesRunsTheCommandOfTheReadme(t *testing.T) {
	readme := strings.ReplaceAll(readFile(t, root, "README.md"), "\\\n", "")
	command := regexp.MustCompile(
		`(?m)^maelstrom test -w lin-kv --bin ".*"(.*)( --time-limit \d+)(.*)`)
	m := command.FindStringSubmatch(readme)
	if m == nil {
		t.Fatal("the README has no command for the official Maelstrom")
	}
	want := "/bin/maelraft " + strings.Join(strings.Fields(m[2]+m[1]+m[3]), " ") + "\n"
	if out, err := runSeries(t, `echo "$@"`); err != nil || !strings.Contains(out, want) {
		t.Errorf("%v, want %q in:\n%s", err, want, out)
	}
}

func TestSeriesVerdict(t *testing.T) {
	const (
		warn = "echo 'WARN [time] n1 stdout - maelstrom.process Error!';"
		stop = "echo 'INFO [time] jepsen node n0 - maelstrom.db Tearing down n0';"
	)
	for _, c := range []struct {
		name, maelstrom, says string
		passes                bool
	}{
		{"valid", stop, "exit 0, 0 nodes silenced", true},
		{"invalid", stop + "exit 1", "exit 1, 0 nodes silenced", false},
		{"silenced", warn + stop, "exit 0, 1 nodes silenced", false},
		{"message to a stopped peer", stop + warn, "exit 0, 0 nodes silenced", true},
	} {
		out, err := runSeries(t, c.maelstrom)
		if (err == nil) != c.passes || !strings.Contains(out, c.says) {
			t.Errorf("%s: %v, want %q in:\n%s", c.name, err, c.says, out)
		}
	}
}

// runSeries runs the README's rung in a copy of scripts/maelstrom.sh, with shell commands in place
// of Maelstrom. The script's other tools do nothing.
func runSeries(t *testing.T, maelstrom string) (string, error) {
	dir := t.TempDir()
	script, bin := filepath.Join(dir, "scripts/maelstrom.sh"), filepath.Join(dir, "bin")
	writeFile(t, script, readFile(t, root, "scripts/maelstrom.sh"), 0o644)
	writeFile(t, filepath.Join(bin, "maelstrom"), "#!/bin/sh\n"+maelstrom, 0o755)
	for _, tool := range []string{"go", "figures", "java", "gnuplot", "dot", "git"} {
		writeFile(t, filepath.Join(bin, tool), "#!/bin/sh\n", 0o755)
	}
	cmd := exec.CommandContext(t.Context(), "bash", script, "README")
	cmd.Env = append(os.Environ(), "QUICK=1", "MAELSTROM=maelstrom",
		"PATH="+bin+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	return string(out), err
}
