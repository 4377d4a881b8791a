package options

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/raft/scenario"
)

// Defaults of the command line with --scenario.
const (
	// ScenarioNodes is even, because only then can a candidate have exactly half of the votes. Its
	// minority is as large as that of the paper's five nodes.
	ScenarioNodes = 6
	// scenarioSeconds leaves time to start the nodes and to check the run within one minute.
	scenarioSeconds = 55
)

// selectScenarios returns the scenarios to run.
func (o Request) selectScenarios() ([]scenario.Scenario, error) {
	if s := o.Added.Scenario; s != nil {
		return []scenario.Scenario{*s}, nil
	}
	return scenario.Select(o.Scenario)
}

// validateScenarioNames suggests a name for a misspelled scenario.
func (o Request) validateScenarioNames() error {
	names := scenario.Names()
	for name := range strings.SplitSeq(o.Scenario, ",") {
		isKnown := slices.Contains(names, name) || name == "all"
		if meant := suggest.DidYouMean(name, names); meant != "" && !isKnown {
			return fmt.Errorf("--scenario: %q is unknown%s", name, meant)
		}
	}
	return nil
}

func (o Request) validateScenario() error {
	if o.Scenario == "" {
		return nil
	}
	_, err := o.selectScenarios()
	switch {
	case err != nil:
		return fmt.Errorf("--scenario: %w", err)
	case o.Workload != LinKV:
		return errors.New("--scenario requires --workload lin-kv")
	case len(o.Cluster) > 0:
		return errors.New("--scenario cannot control the messages of a running --cluster")
	case len(o.faults()) > 0:
		return errors.New("--scenario and --nemesis cannot be combined")
	case len(o.nodeNames()) < scenario.MinNodes:
		return fmt.Errorf("--scenario needs at least %d nodes, got %d",
			scenario.MinNodes, len(o.nodeNames()))
	}
	return nil
}

// scenariosKill reports whether a selected scenario kills nodes.
func (o Request) scenariosKill() bool {
	selected, _ := o.selectScenarios() // Validate reports the error
	return slices.ContainsFunc(selected, func(s scenario.Scenario) bool { return s.Kills })
}
