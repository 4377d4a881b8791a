package systemtest

import (
	"testing"

	"maelraft/internal/bench/options"
)

// TestScenariosExposeBugs has more bugs, and package diagnosis tests the advice on each.
func TestAdviceOnRaft(t *testing.T) {
	scenario := func(name string) Flags {
		return Flags{Raft: true, Scenario: name, NodeCount: options.ScenarioNodes, TimeLimit: 30}
	}
	testAdvice(t, "lin-kv", []mistake{
		{
			name: "two votes per term", options: scenario("split-vote"),
			raftBug: "two-votes-per-term",
			advice:  `refuse every other candidate`, evidence: `voted for itself and also`,
			check: lacks(`(?i)(store|save|persist) (the|its) vote`),
		},
		{
			name: "vote for a short log", options: scenario("stale-candidate"),
			raftBug:  "vote-for-a-short-log",
			evidence: `more up to date`,
		},
	})
}
