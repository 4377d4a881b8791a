package bench

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/printable"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/bench/virtual/replay"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

func TestStackTraceLeavesTheStoryOnTheScreen(t *testing.T) {
	python.Require(t)
	short.Skip(t, "each run takes seconds")
	t.Parallel()
	const firstWake = `{"version":1,"seed":1,"nodes":3,
"actions":[{"id":1,"do":"wake","node":"n1"}]}`
	screen := printable.Screen{Columns: 80, Rows: 24}
	for _, c := range []struct {
		name, crash string
		screen      printable.Screen
		hasTrace    bool
	}{
		{"pipe", `raise ValueError("oops")`, printable.Screen{}, true},
		{"terminal", `raise ValueError("oops")`, screen, false},
		{"no exception", `sys.exit("oops")`, screen, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			command := ReplayCommand{
				File: writeFile(t, t.TempDir(), "schedule.json", firstWake),
				Bin: python.Edit(t, "../../docs/course/solutions/raft.py",
					"self.start_election()", c.crash),
				Output: virtualOutput{Store: t.TempDir()},
			}
			out := struct {
				strings.Builder
				printable.Screen
			}{Screen: c.screen}
			err := command.replay(t.Context(), terminal.NewPrinter(&out, false), &virtualSummary{})
			if err != nil {
				t.Fatal(err)
			}
			text := out.String()
			if !strings.Contains(text, "oops") ||
				strings.Contains(text, "Traceback") != c.hasTrace {
				t.Errorf("got\n%s", text)
			}
		})
	}
}

func TestRaftNamesReachTheReplay(t *testing.T) {
	const names = "push=append_entries,epoch=term"
	program, err := virtualOutput{Store: "store"}.program("", "", names, nil)
	command := replay.Command("maelraft replay", program)
	if err != nil || !strings.Contains(command, names) {
		t.Errorf("got %s, %v", command, err)
	}
	if with(options.Flags{RaftNames: "push=?"}).Validate() == nil {
		t.Error("a draft was accepted as the names")
	}
}

func TestReplaySelectsTheSameProgram(t *testing.T) {
	t.Parallel()
	self, _ := os.Executable()
	selected := func(line string) virtual.Config {
		words := strings.Fields(strings.ReplaceAll(line, shell.Quote(self), "SELF"))
		for i, word := range words { // the path of the executable may contain spaces
			words[i] = strings.NewReplacer("SELF", self, "'", "").Replace(word)
		}
		var c ReplayCommand
		if _, err := cli.NewParser("replay", &c).Parse(words); err != nil {
			t.Fatal(err)
		}
		program, err := c.Output.program(c.Bin, c.DataFlag, c.RaftNames, nil)
		if err != nil {
			t.Fatal(err)
		}
		program.Args = c.NodeArgs
		return program
	}
	for _, bin := range []string{"", "--bin SELF "} {
		for _, flag := range []string{
			"", "--data-flag=--data-dir", "--data-flag=--state", "--raft-names epoch=term", "-- -x",
		} {
			want := selected("run " + bin + flag)
			if again := replay.Command("run", want); !reflect.DeepEqual(selected(again), want) {
				t.Errorf("%s is not repeated by %s", bin+flag, again)
			}
		}
	}
}
