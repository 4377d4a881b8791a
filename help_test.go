package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/faults"
	"maelraft/internal/testkit/short"
)

// helpOf returns the help of a command at 80 columns.
func helpOf(t *testing.T, command string) string {
	t.Helper()
	t.Setenv("COLUMNS", "80")
	var out strings.Builder
	var help string
	parser := newParser(&commands{})
	parser.Stdout, parser.Exit = &out, func(int) { help = out.String() }
	_, err := parser.Parse(append(strings.Fields(command), "--help"))
	if help == "" {
		t.Fatalf("%s --help printed nothing: %v", command, err)
	}
	return help
}

// allCommands returns the commands whose help the parser prints, by their words.
func allCommands() map[string]*kong.Node {
	all := map[string]*kong.Node{}
	for _, c := range newParser(&commands{}).Model.Children {
		if !c.Passthrough {
			all[c.Name] = c
		}
		for _, sub := range c.Children {
			all[c.Name+" "+sub.Name] = sub
		}
	}
	return all
}

func TestHelpShowsEveryFlagWithItsDefault(t *testing.T) {
	startOfFlag := regexp.MustCompile(`(?m)^  (?:-\w, |    )?--(?:\[no-\])?`)
	for name, command := range allCommands() {
		entries := map[string]string{}
		for _, entry := range startOfFlag.Split(helpOf(t, name), -1)[1:] {
			words := strings.Fields(entry)
			flag, _, _ := strings.Cut(words[0], "=")
			entries[flag] = strings.Join(words, " ")
		}
		for _, f := range command.Flags {
			want := "Default: " + strings.Replace(f.Default, "true", "on", 1) + "."
			if f.Default == "0" { // it may stand for another value, which the help then names
				want = "Default: "
			}
			switch entry, shown := entries[f.Name]; {
			case shown == f.Hidden:
				t.Errorf("%s --%s: shown is %v", name, f.Name, shown)
			case shown && f.Default != "" && strings.Count(entry, want) != 1:
				t.Errorf("%s --%s: want %q once in %q", name, f.Name, want, entry)
			}
		}
	}
}

func TestHelpNamesTheDefaultThatZeroStandsFor(t *testing.T) {
	for command, want := range map[string]string{
		"node":   "adaptive election timeout. Default: 100, or 500 under serve. --max",
		"search": "Default: 2000. --raft-names",
		"test":   "are not delayed. Default: 0. --latency-dist",
	} {
		help := strings.Join(strings.Fields(helpOf(t, command)), " ")
		if !strings.Contains(help, want) {
			t.Errorf("%s --help lacks %q", command, want)
		}
	}
}

func TestHelpFitsAndHasExitCodes(t *testing.T) {
	screens := map[string]string{"": helpOf(t, "")}
	for name := range allCommands() {
		screens[name] = helpOf(t, name)
	}
	for name, help := range screens {
		if has := strings.Contains(help, "Exit codes: 0 "); has != (name != "") {
			t.Errorf("%q: exit codes belong in each command's own help, shown is %v", name, has)
		}
		for line := range strings.SplitSeq(help, "\n") {
			if len([]rune(line)) > 80 {
				t.Errorf("%q: a line is too long: %s", name, line)
			}
		}
	}
}

func TestEveryCommandAndFlagIsInOneGroup(t *testing.T) {
	for _, command := range newParser(&commands{}).Model.Children {
		if command.Group == nil || groups[command.Group.Key] == "" {
			t.Errorf("%s has no group with a title", command.Name)
		}
	}
	for _, name := range []string{"node", "test", "serve"} {
		command := allCommands()[name]
		var grouped, visible []string
		flagGroups := command.Target.Interface().(interface{ FlagGroups() []cli.FlagGroup })
		for _, g := range flagGroups.FlagGroups() {
			grouped = append(grouped, g.Flags...)
		}
		for _, f := range command.Flags {
			if !f.Hidden {
				visible = append(visible, f.Name)
			}
		}
		slices.Sort(grouped)
		if slices.Sort(visible); !slices.Equal(grouped, visible) {
			t.Errorf("%s: the groups have\n%v, and the flags are\n%v", name, grouped, visible)
		}
	}
	help := helpOf(t, "test")
	usualFirst := regexp.MustCompile(`(?s)Arguments:[^:]*\nUsual flags:\n +--bin=.*\nOutput:`)
	if !usualFirst.MatchString(help) {
		t.Errorf("the usual flags are not first:\n%s", help)
	}
}

func TestExamplesOfTestParse(t *testing.T) {
	exampleLine := regexp.MustCompile(`(?m)^ +maelraft (test .*)$`)
	examples := exampleLine.FindAllStringSubmatch(helpOf(t, "test"), -1)
	if len(examples) != 3 {
		t.Errorf("got %d examples", len(examples))
	}
	for _, example := range examples {
		line := strings.ReplaceAll(example[1], "./my-node.py", "/bin/sh")
		if _, err := newParser(&commands{}).Parse(strings.Fields(line)); err != nil {
			t.Errorf("%s: %v", example[1], err)
		}
	}
}

func completionScript(t *testing.T, shell string) string {
	t.Helper()
	var script strings.Builder
	parser := newParser(&commands{})
	parser.Stdout = &script
	command, err := parser.Parse([]string{"completion", shell})
	if err == nil {
		err = command.Run()
	}
	if err != nil {
		t.Fatal(err)
	}
	return script.String()
}

func TestCompletionInBash(t *testing.T) {
	script := completionScript(t, "bash")
	for words, want := range map[string]string{ // as bash splits them
		"te":                         "test",
		"--workload ka":              "kafka",
		"test --chal":                "--challenge",
		"test -w g-":                 "g-counter g-set",
		"test --workload = ec":       "echo",
		"test --nemesis kill,par":    "kill,partition",
		"test --latency-dist u":      "uniform",
		"test --bin te":              "",
		"test -- --ra":               "",
		"serve --no-":                "--no-restart",
		"member tr":                  "transfer",
		"member remove address --by": "--by-id",
		"learn fig":                  "figure-8",
		"help broad":                 "broadcast",
	} {
		cmd := exec.Command("bash")
		cmd.Stdin = strings.NewReader(script + "COMP_WORDS=(maelraft " + words + ")\n" +
			`COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _maelraft; echo "${COMPREPLY[*]}"`)
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != want+"\n" {
			t.Errorf("%s: got %q, %v, want %q", words, out, err, want)
		}
	}
}

// Completions names flags and arguments by strings, which a rename must not leave behind.
func TestEveryShellGetsEveryValue(t *testing.T) {
	for _, shell := range []string{"bash", "zsh", "fish"} {
		script := completionScript(t, shell)
		for name, command := range allCommands() {
			c, ok := command.Target.Interface().(interface{ Completions() map[string][]string })
			if !ok {
				continue
			}
			for key, values := range c.Completions() {
				if len(values) == 0 || !strings.Contains(script, strings.Join(values, " ")) {
					t.Errorf("%s lacks the values of %s in %s: %v", shell, key, name, values)
				}
			}
		}
	}
}

func TestHelpListsTheFaults(t *testing.T) {
	help := strings.Join(strings.Fields(helpOf(t, "test")), " ")
	if !strings.Contains(help, faults.Help()) {
		t.Errorf("%q is not in\n%s", faults.Help(), help)
	}
}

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

// paste gives the commands in a text to a shell in dir, and checks those that it would run. A new
// parser would take longer than the shell.
func paste(t *testing.T, parser *kong.Kong, dir, text string) {
	t.Helper()
	script := ""
	for _, match := range commandLine.FindAllStringSubmatch(text, -1) {
		script += strings.ReplaceAll(match[1], "PROGRAM", "/bin/sh") + "\n"
	}
	for _, quoted := range quotedHelp.FindAllString(text, -1) {
		script += strings.Trim(quoted, "'") + "\n"
	}
	if script == "" {
		return
	}
	cmd := exec.Command("sh", "-c", pasteShell+script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), beMain+"=1", "SELF="+self)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s\nin:\n%s", err, out, script)
	}
	for line := range strings.Lines(string(out)) {
		words := strings.Split(strings.TrimSuffix(line, "\t\n"), "\t")
		if err := checkPasted(parser, words[0], words[1:]); err != nil {
			t.Errorf("maelraft %s: %v", strings.Join(words[1:], " "), err)
		}
	}
}

// checkPasted returns the error with which maelraft would refuse some arguments in dir.
func checkPasted(parser *kong.Kong, dir string, args []string) error {
	if args[0] == "help" {
		return bench.WriteHelp(&strings.Builder{}, args[1])
	}
	if i := slices.Index(args, "--bin") + 1; i > 0 {
		if !filepath.IsAbs(args[i]) {
			args[i] = filepath.Join(dir, args[i])
		}
		if err := process.CheckBin(args[i]); err != nil {
			return err
		}
	}
	_, err := parser.Parse(args)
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
	short.Skip(t, "each page starts a shell")
	t.Parallel()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the starter needs python3")
	}
	parser := newParser(&commands{})
	for _, topic := range (bench.HelpCommand{}).Completions()["topic"] {
		t.Run(topic, func(t *testing.T) {
			var page strings.Builder
			if err := bench.WriteHelp(&page, topic); err != nil {
				t.Fatal(err)
			}
			paste(t, parser, t.TempDir(), page.String())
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
			parser, parent := newParser(&commands{}), t.TempDir()
			paste(t, parser, parent, printedIn(t, parent, "new", "--", language, name))
			dir := filepath.Join(parent, name)
			paste(t, parser, dir, readFile(t, dir, "README.md"))
			paste(t, parser, dir, printedIn(t, dir, "help", "raft-election"))
			printedIn(t, parent, "new", language, "mine")
			paste(t, parser, parent, printedIn(t, parent, "help", "raft-election"))
		})
	}
}
