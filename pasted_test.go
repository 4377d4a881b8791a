package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/short"
	"maelraft/maelstrom/workbench"
	"maelraft/maelstrom/workbench/process"
)

var (
	// commandLine matches a command on a line of its own, which may have a label.
	commandLine = regexp.MustCompile(`(?m)^ +(?:[a-z]+  +)?((?:maelraft|go build|cd) .*)$`)
	// quotedHelp matches a reference to a page. A line break would make it useless for pasting.
	quotedHelp = regexp.MustCompile(`'maelraft\s+help\s+[a-z][^']*'`)
)

// pasteShell runs maelraft new, and for any other command of maelraft prints the working directory
// and the arguments.
const pasteShell = `set -e
maelraft() {
	if [ "$1" = new ]; then "$SELF" "$@" >/dev/null; return; fi
	printf '%s\t' "$PWD" "$@"; echo
}
`

// paste gives the commands in a text to a shell in dir, and checks those that it would run.
func paste(t *testing.T, dir, text string) {
	t.Helper()
	script := ""
	for _, match := range commandLine.FindAllStringSubmatch(text, -1) {
		script += strings.ReplaceAll(match[1], "PROGRAM", "/bin/sh") + "\n"
	}
	for _, quoted := range quotedHelp.FindAllString(text, -1) {
		script += strings.Trim(quoted, "'") + "\n"
	}
	cmd := exec.Command("sh", "-c", pasteShell+script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), beMain+"=1", "SELF="+self)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s\nin:\n%s", err, out, script)
	}
	for line := range strings.Lines(string(out)) {
		words := strings.Split(strings.TrimSuffix(line, "\t\n"), "\t")
		if err := checkPasted(words[0], words[1:]); err != nil {
			t.Errorf("maelraft %s: %v", strings.Join(words[1:], " "), err)
		}
	}
}

// checkPasted returns the error with which maelraft would refuse some arguments in dir.
func checkPasted(dir string, args []string) error {
	if args[0] == "help" {
		return workbench.WriteHelp(&strings.Builder{}, args[1])
	}
	if i := slices.Index(args, "--bin") + 1; i > 0 {
		if !filepath.IsAbs(args[i]) {
			args[i] = filepath.Join(dir, args[i])
		}
		if err := process.CheckBin(args[i]); err != nil {
			return err
		}
	}
	_, err := newParser(&commands{}).Parse(args)
	return err
}

// printedIn returns what maelraft prints in dir.
func printedIn(t *testing.T, dir string, args ...string) string {
	t.Helper()
	out, err := maelraftIn(dir, args...).Output()
	if err != nil {
		t.Fatalf("%v: %v", args, err)
	}
	return string(out)
}

func TestCommandsOfTheHelpCanBePasted(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the starter needs python3")
	}
	for _, topic := range (workbench.HelpCommand{}).Completions()["topic"] {
		t.Run(topic, func(t *testing.T) {
			var page strings.Builder
			if err := workbench.WriteHelp(&page, topic); err != nil {
				t.Fatal(err)
			}
			paste(t, t.TempDir(), page.String())
		})
	}
}

func TestCommandsOfAStarterCanBePasted(t *testing.T) {
	t.Parallel()
	for language, tool := range map[string]string{
		"python": "python3", "go": "go", "javascript": "node",
	} {
		t.Run(language, func(t *testing.T) {
			if _, err := exec.LookPath(tool); err != nil {
				t.Skip("it needs " + tool)
			}
			if language == "go" {
				short.Skip(t, "it compiles the starter")
			}
			t.Parallel()
			const name = "-it's my raft"
			parent := t.TempDir()
			paste(t, parent, printedIn(t, parent, "new", "--", language, name))
			dir := filepath.Join(parent, name)
			paste(t, dir, readFile(t, dir, "README.md"))
			paste(t, dir, printedIn(t, dir, "help", "raft-election"))
			printedIn(t, parent, "new", language, "mine")
			paste(t, parent, printedIn(t, parent, "help", "raft-election"))
		})
	}
}
