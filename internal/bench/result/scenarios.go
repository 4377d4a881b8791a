package result

import "time"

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
	// MinNodes is the size of cluster that the scenario needs, if it was skipped for that reason.
	MinNodes int `json:"min_nodes,omitempty"`
	// Why says why the scenario was skipped, or at which step it stopped.
	Why string `json:"why,omitempty"`
	// Unreadable is set, and equals Why, if the scenario was not reached and the bench could not
	// read messages that it needs. It quotes one and names the missing field. The nodes may be
	// correct.
	Unreadable string `json:"unreadable,omitempty"`
	// Awaited has the nodes that a failed wait was for, if it was for particular ones. The wait
	// lasted from WaitFrom to WaitTo, which is 0 if Why is not about a wait.
	Awaited          []string      `json:"-"`
	WaitFrom, WaitTo time.Duration `json:"-"`
	// Attempts is how often the scenario was started.
	Attempts int `json:"attempts"`
	// From, To and Steps describe the last attempt. To includes the recovery of the cluster.
	From  time.Duration  `json:"from_ns"`
	To    time.Duration  `json:"to_ns"`
	Steps []ScenarioStep `json:"steps,omitempty"`
	// Cuts lists the links that any attempt cut, in the order in which the cuts began.
	Cuts []ScenarioCut `json:"cuts,omitempty"`
}

// NoScenarioReached is the reason for the verdict on a test that has reached none of its scenarios.
const NoScenarioReached = "no scenario was reached"

// ScenarioCut is a period in which a scenario's rules dropped or held every message from Src to
// Dest. A link on which some kind of message could pass is not cut. The scenario may still deliver
// a single message that it has kept.
type ScenarioCut struct {
	Src  string        `json:"src"`
	Dest string        `json:"dest"`
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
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
	// SplitTerms are the terms that have ended in a split vote since the previous step, apart from
	// one that the scenario itself has brought about.
	SplitTerms []int64 `json:"split_terms,omitempty"`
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
