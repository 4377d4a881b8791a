package bench

import (
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/options/shell"
	"maelraft/internal/bench/series"
)

// A shell and the parser turn the command back into the same options.
func TestCommandRepeatsOptions(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip(err)
	}
	want := with(options.Flags{})
	want.Seed, want.DataFlag, want.RunFlag, want.Store = 9, "--data-dir", "-r", "it's $HOME/*"
	want.NodeArgs = []string{"--x", "a  b", `"\`, "~", "`id`"}
	line := shell.ProgramOf("my bin/maelraft").Pasteable(want.Command())
	out, err := exec.Command("sh", "-c", `printf '%s\n' `+line).Output()
	words := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if err != nil || words[0] != "my bin/maelraft" {
		t.Fatalf("%s: %q, %v", line, words, err)
	}
	var got TestCommand
	_, err = cli.NewParser("test", &got).Parse(words[2:])
	if err != nil || !reflect.DeepEqual(got.Flags, want.Flags) {
		t.Errorf("%s: %v\n got %+v\nwant %+v", line, err, got.Flags, want.Flags)
	}
}

// Package systemtest runs jobs, and relies on this.
func TestJobHasTheCommandLine(t *testing.T) {
	t.Parallel()
	var c TestCommand
	const line = "--challenge 3b --seeds 1..4 --parallel 2 --rate 7"
	_, err := cli.NewParser("test", &c).Parse(strings.Fields(line))
	if err != nil {
		t.Fatal(err)
	}
	got, want := c.Job, series.Job{
		Request: with(options.Flags{Rate: 7}), Challenge: "3b", Seeds: "1..4", Parallel: 2,
		Given: []string{"--challenge", "--seeds", "--parallel", "--rate"},
	}
	hasRunner := got.Runner != nil
	if got.Runner = nil; !hasRunner || !reflect.DeepEqual(got, want) {
		t.Errorf(" got %+v\nwant %+v", got, want)
	}
}
