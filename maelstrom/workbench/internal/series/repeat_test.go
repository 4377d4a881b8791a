package workbench

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/maelstrom/cli"
	"maelraft/maelstrom/workbench/internal/course"
	"maelraft/maelstrom/workbench/internal/virtual"
)

// otherValues has values besides the default for each flag of Options that needs particular ones.
var otherValues = map[string][]string{
	"--workload": {"kafka"}, "--topology": {"line"}, "--consistency-models": {"read-committed"},
	"--concurrency": {"1n", "4n"}, "--latency-dist": {"uniform"}, "--nemesis": {"kill", "partition"},
	"--scenario": {"all"}, "--raft-names": {"epoch=term"}, "--availability": {"total"},
	"--watch-leader": {"off"}, "--data-flag": {"--data-dir", "--state"}, "--nodes": {"a,b,d,e,f"},
	"--cluster": {"127.0.0.1:1"}, "--bin": {"SELF"},
}

// everyFlag returns each flag of Options with its default, and with other values.
func everyFlag() []string {
	all := []string{"-- --data-dir d/{node}", "-- --workload kafka"}
	defaults := reflect.ValueOf(DefaultOptions())
	for _, field := range reflect.VisibleFields(defaults.Type()) {
		if !field.IsExported() || field.Name == "NodeArgs" {
			continue
		}
		name := flagName(field)
		if field.Type.Kind() != reflect.Slice {
			all = append(all, flagText(name, defaults.FieldByIndex(field.Index).Interface()))
		}
		values := otherValues[name]
		if values == nil && field.Type.Kind() != reflect.Bool {
			values = []string{"7"}
		}
		for _, value := range values {
			all = append(all, flagText(name, value))
		}
	}
	return all
}

// wordsOf splits a command line in which only the executable, or SELF for it, may contain spaces.
func wordsOf(line string) []string {
	self, _ := os.Executable()
	words := strings.Fields(strings.ReplaceAll(line, shellQuote(self), "SELF"))
	for i, word := range words {
		words[i] = strings.NewReplacer("SELF", self, "'", "").Replace(word)
	}
	return words
}

// selection is what a command line of maelraft test would run.
type selection struct {
	seeds    string
	parallel int
	tests    []Options
}

// selector returns a function that interprets a command line of maelraft test, and also returns
// every command that its output may offer to repeat it.
func selector() func(line string) (selection, []string, error) {
	var c TestCommand
	parser := cli.NewParser("test", &c)
	return func(line string) (s selection, repeats []string, err error) {
		c = TestCommand{}
		parsed, err := parser.Parse(wordsOf(line)[2:])
		if err != nil {
			return s, nil, err
		}
		if err := c.useDefaults(given(parsed)); err != nil {
			return s, nil, err
		}
		s = selection{c.Seeds, c.Parallel, []Options{c.Options}}
		if c.Seeds != "" {
			return s, []string{c.campaignCommand()}, nil
		}
		x := challengeRunner{opts: c.Options, given: given(parsed)}
		if stages := course.Find(c.Challenge); len(stages) > 0 {
			s.tests, repeats = x.stageTests(stages[0]), []string{x.command(c.Challenge)}
		} else if chosen, err := findChallenges(c.Challenge); err == nil {
			s.tests, repeats = chosen[0].tests(x.opts, x.given), []string{x.command(c.Challenge)}
		}
		for i := range s.tests {
			repeats = append(repeats, commandLine(s.tests[i]))
			s.tests[i].caller = caller{}
		}
		return s, slices.Compact(repeats), nil
	}
}

func TestRepeatSelectsTheSameTests(t *testing.T) {
	t.Parallel()
	selected, accepted := selector(), map[string]bool{}
	for _, command := range []string{
		"", "--bin SELF", "--nemesis kill", "--bin SELF --nemesis kill", "--scenario all",
		"--cluster 127.0.0.1:1", "--seeds 1..3", "--bin SELF --seeds 1..3 --parallel 2",
		"--bin SELF --challenge 3d", "--bin SELF --challenge 6c",
		"--bin SELF --challenge raft-election", "--bin SELF --challenge raft-persistence",
	} {
		for _, flag := range everyFlag() {
			line := "maelraft test " + command + " " + flag
			want, repeats, err := selected(line)
			if err != nil {
				continue // the flags conflict
			}
			accepted[command], accepted[strings.Fields(flag)[0]] = true, true
			for _, repeat := range repeats {
				if got, _, err := selected(repeat); err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%s\nis not repeated by %s (error: %v)", line, repeat, err)
				}
			}
		}
		if !accepted[command] {
			t.Errorf("%q is never accepted", command)
		}
	}
	for _, flag := range everyFlag() {
		if !accepted[strings.Fields(flag)[0]] {
			t.Errorf("%s is never accepted", flag)
		}
	}
}

func TestRepeatOfMaelstromSelectsTheSameTest(t *testing.T) {
	t.Parallel()
	for _, flag := range append(everyFlag(), "-n a -n b") {
		want, err := parseMaelstrom(wordsOf("--bin SELF --concurrency 2n " + flag))
		if err != nil || want.Bin == "" {
			continue // Maelstrom lacks the flag, or no test runs
		}
		repeat := commandLine(want)
		if got, err := parseMaelstrom(wordsOf(repeat)[3:]); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is not repeated by %s (error: %v)", flag, repeat, err)
		}
	}
}

func TestReplaySelectsTheSameProgram(t *testing.T) {
	t.Parallel()
	selected := func(line string) virtual.Config {
		var c ReplayCommand
		if _, err := cli.NewParser("replay", &c).Parse(wordsOf(line)); err != nil {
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
			if replay := programCommand("run", want); !reflect.DeepEqual(selected(replay), want) {
				t.Errorf("%s is not repeated by %s", bin+flag, replay)
			}
		}
	}
}
