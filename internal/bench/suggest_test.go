package bench

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/base/cli"
	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/series"
)

func TestUnknownNamesGetSuggestions(t *testing.T) {
	job := series.Job{Request: with(options.Flags{}), Challenge: "election"}
	_, challenge := job.RunChallenge(t.Context(), io.Discard)
	_, lesson := findLesson("repair")
	commands := cli.NewParser(maelstromName, &MaelstromCommands{}).Model.Children
	for want, err := range map[string]error{
		"did you mean test?":              unknownCommand("tset", commands),
		"use maelraft check":              unknownCommand("analyze", commands),
		"did you mean raft-election?":     challenge,
		"did you mean log-repair?":        lesson,
		"did you mean one-vote-per-term?": WriteHelp(io.Discard, "one-vote-per-trem"),
		"did you mean figure-8?":          with(options.Flags{Scenario: "election,figure8"}).Validate(),
		"did you mean kafka?":             with(options.Flags{Workload: "Kafka"}).Validate(),
		"did you mean partition?":         with(options.Flags{Nemesis: "kill,partiton"}).Validate(),
		"use --challenge raft":            with(options.Flags{Workload: "raft"}).Validate(),
	} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if got := suggest.DidYouMean("7", []string{"1", "3a"}); got != "" {
		t.Errorf("7 gets the suggestion %q", got)
	}
}

func TestHelpOnScenariosAndRules(t *testing.T) {
	for _, name := range scenario.Names() {
		if scenarioTexts[name] == "" {
			t.Errorf("the scenario %s has no description", name)
		}
	}
	for _, name := range slices.Concat(scenario.Names(), raftcheck.RuleNames(),
		[]string{"one-vote-per-term"}) {
		var b strings.Builder
		if err := WriteHelp(&b, name); err != nil || !strings.HasPrefix(b.String(), name+": a ") {
			t.Errorf("help %s: %v, %s", name, err, &b)
		}
	}
}
