package report

import (
	"strings"
	"time"

	"maelraft/maelstrom/internal/plain"
)

// Scenario is the outcome of one scenario of --scenario. It says what the bench made happen, not
// whether the nodes behaved correctly.
type Scenario struct {
	Name string `json:"name"`
	// Rule is the rule of Raft that the scenario aims at, and Section its place in the paper.
	Rule    string `json:"rule"`
	Section string `json:"section"`
	// Reached reports that the nodes were put in the situation that tests the rule.
	Reached bool `json:"reached"`
	// Skipped reports that the scenario cannot run with the options of the test.
	Skipped bool `json:"skipped,omitempty"`
	// Why says why the scenario was skipped, or at which step it stopped.
	Why string `json:"why,omitempty"`
	// Attempts is how often the scenario was started.
	Attempts int `json:"attempts"`
	// From, To and Steps describe the last attempt. To includes the recovery of the cluster.
	From  time.Duration  `json:"from_ns"`
	To    time.Duration  `json:"to_ns"`
	Steps []ScenarioStep `json:"steps,omitempty"`
}

// ScenarioStep is something that happened in a scenario.
type ScenarioStep struct {
	// Key identifies the step within its scenario, and is the same in every run.
	Key string        `json:"key"`
	At  time.Duration `json:"at_ns"`
	// Roles has the nodes of each role that the scenario has assigned so far, such as "candidate".
	Roles map[string][]string `json:"roles,omitempty"`
	// Text is one sentence.
	Text string `json:"text"`
}

// Outcome returns "reached", or else "skipped" or "not reached" with the reason.
func (s Scenario) Outcome() string {
	switch {
	case s.Reached:
		return "reached"
	case s.Skipped:
		return "skipped: " + s.Why
	}
	return "not reached: " + s.Why
}

func reportScenarios(b *strings.Builder, all []Scenario) {
	if len(all) == 0 {
		return
	}
	plain.Fprintf(b, "\nScenarios:\n")
	table(b, func(row func(string, ...any)) {
		for _, s := range all {
			row("%s\t%s (%s)\t%s", s.Name, s.Rule, s.Section, s.Outcome())
		}
	})
}
