package workbench

import (
	"slices"

	"github.com/alecthomas/kong"

	"maelraft/maelstrom/workbench/internal/course"
)

// This file validates the command line of maelraft test. Some defaults depend on other flags, and
// kong calls Validate of the embedded Options on a copy that knows nothing of them. A method of
// TestCommand cannot hide that one from kong, so two hooks redirect it while kong parses.

// BeforeApply makes Validate check the options with their defaults, and keep the plan that it
// reads. kong calls it.
func (t *TestCommand) BeforeApply(command *kong.Context) error {
	t.parsing = &parsing{validate: func(o Options) error {
		t.readFaultPlan()
		typed := *t
		typed.Options, typed.planned = o, t.planned
		return typed.validateFlags(given(command))
	}}
	return nil
}

// AfterApply undoes BeforeApply. kong calls it.
func (t *TestCommand) AfterApply() error {
	if t.parsing != nil {
		t.parsing.validate, t.parsing = nil, nil
	}
	return nil
}

// validateFlags checks the options with which the tests will run. The plan must have been read.
func (t TestCommand) validateFlags(given []string) error {
	if t.Challenge == "" {
		return t.withDefaults(given).validate()
	}
	t.NemesisPlan = "" // grade refuses it, whatever it contains
	if t.validate() == nil {
		return nil // challengeRunner names the challenge if its options conflict with a flag
	}
	return t.withChallengeDefaults(given).validate()
}

// withDefaults returns the options with the defaults that depend on --scenario and on the plan.
func (t TestCommand) withDefaults(given []string) Options {
	if t.NemesisPlan != "" && !slices.Contains(given, "--time-limit") {
		t.TimeLimit = t.secondsForPlan()
	}
	t.useScenarioDefaults(given)
	return t.Options
}

// withChallengeDefaults returns the options with the defaults of the first selected challenge. It
// keeps each flag that was given, so that a wrong value is refused even if a test ignores it.
func (t TestCommand) withChallengeDefaults(given []string) Options {
	if chosen, err := findChallenges(t.Challenge); err == nil {
		return chosen[0].apply(t.Options, given)[0]
	}
	if len(course.Find(t.Challenge)) > 0 {
		return with(t.Options, Options{NodeCount: scenarioNodes}, given...)
	}
	return DefaultOptions() // challengeRunner refuses the name
}
