// Package course defines the graded Raft course of `maelraft test --challenge raft`: its stages,
// their pages, what counts as a pass, and the hints. It also has the lessons of `maelraft learn`.
// It runs nothing; package series does.
package course

import (
	"embed"
	"fmt"
	"slices"
	"strings"
)

// Name selects the Stages.
const Name = "raft"

// Stage is one assignment of the course.
type Stage struct {
	Name, About string
	// Scenarios must all be reached.
	Scenarios []string
	// Rules must all be checked and hold, in this stage and in all later ones.
	Rules []string
	// Clients reports that the nodes must serve lin-kv requests.
	Clients bool
	// Second is the test that follows the scenarios, if any.
	Second Test
	// Durable reports that nodes are killed, and therefore get data directories.
	Durable bool
	// Clusters is the budget of the Search.
	Clusters int
	// Tables reports that short clusters follow those, which deliver each kind of message to each
	// role.
	Tables bool
	// StallsOnly reports that the Search enforces only progress. Without the election restriction
	// of the next stage, a correct solution can break any other rule there, and then crash.
	StallsOnly bool
	// Searched names the points of the assignment that the Tests can miss, and the Search checks.
	Searched string
	// Snapshots reports that the Search alone grades the stage, and must see snapshots at work. The
	// stage has no Tests, and so requires virtual time.
	Snapshots bool
}

// Test is one of the tests of a stage.
type Test string

const (
	// Scenarios leads the nodes through the scenarios of the stage.
	Scenarios Test = "scenarios"
	// Load sends concurrent requests of all types to all nodes, without faults.
	Load Test = "load"
	// Faults is Load under a seeded mix of faults. It judges safety only.
	Faults Test = "faults"
)

// clientCheck returns the name of the check of the replies to the clients.
func (t Test) clientCheck() string {
	if t == Scenarios {
		return "clients"
	}
	return string(t)
}

// Tests returns the tests of the stage, in order.
func (s Stage) Tests() []Test {
	switch {
	case s.Snapshots:
		return nil
	case s.Second == "":
		return []Test{Scenarios}
	}
	return []Test{Scenarios, s.Second}
}

// Stages lists the stages that Name selects, in the order in which a student takes them.
var Stages = []Stage{
	{
		Name: "raft-election", About: "elect one leader per term", Clusters: 60, Tables: true,
		Searched: "that timeouts are random, that a vote restarts the timer and a refused request " +
			"does not (point 2), that a candidate counts its own vote (point 4), and that a node " +
			"adopts the term of a reply (point 6)",
		Scenarios: []string{
			"election", "steady-leader", "split-vote", "late-rival", "minority-election",
		},
		Rules: []string{
			"terms-never-fall", "stale-terms-rejected", "one-vote-per-term", "elected-by-majority",
			"one-leader-per-term",
		},
	},
	{
		Name: "raft-replication", About: "replicate a log and serve clients",
		Clients: true, Second: Load, Clusters: 60, StallsOnly: true,
		Searched: "that every follower catches up (point 2), and that a bare majority commits " +
			"whatever earlier leaders have left (point 5)",
		Scenarios: []string{"minority-commit", "leader-cut-off", "diverging-logs", "late-append"},
		Rules: []string{
			"log-matching", "acknowledged-entries-stay", "commit-by-majority", "committed-entries-stay",
		},
	},
	{
		Name: "raft-safety", About: "never lose a committed entry", Clients: true, Second: Faults,
		Scenarios: []string{"stale-candidate", "figure-8", "old-acknowledgement"},
		Rules:     []string{"election-restriction", "leader-completeness", "commit-in-current-term"},
		Clusters:  60,
		Searched:  "that a node does vote for a shorter log that ends in a later term (point 2)",
	},
	{
		Name: "raft-persistence", About: "survive crashes",
		Clients: true, Durable: true, Second: Faults,
		Scenarios: []string{
			"restart-after-vote", "restart-after-conflict", "restart-leader", "restart-all",
		},
		Rules:    []string{"one-vote-per-term", "terms-never-fall", "leader-completeness"},
		Clusters: 60,
		Searched: "that any majority serves again after restarts (point 5)",
	},
	{
		Name: "raft-reads", About: "serve linearizable reads", Clients: true, Second: Load,
		Scenarios: []string{"stale-read", "early-read"},
		Rules:     []string{"one-leader-per-term", "commit-by-majority"},
		Clusters:  30,
		Searched: "that a new leader serves a read without waiting for a write (point 1), and " +
			"that a deposed one does not refuse a cas from its own store (point 5)",
	},
}

// SnapshotStage follows the Stages. It runs only when it is named, because graders rely on the
// stages and the exit codes of Name.
var SnapshotStage = Stage{
	Name: "raft-snapshots", About: "compact the log",
	Clients: true, Durable: true, Snapshots: true, Clusters: 200, Tables: true,
}

// All lists the Stages and the SnapshotStage.
var All = append(slices.Clip(Stages), SnapshotStage)

// Find returns the stages that a name selects: the Stages, one stage, or none.
func Find(name string) []Stage {
	if strings.EqualFold(name, Name) {
		return Stages
	}
	for _, s := range All {
		if strings.EqualFold(name, s.Name) {
			return []Stage{s}
		}
	}
	return nil
}

// Names returns the names that Find knows.
func Names() []string {
	names := []string{Name}
	for _, s := range All {
		names = append(names, s.Name)
	}
	return names
}

// Number returns the position of the stage in the course, counted from 1.
func (s Stage) Number() int {
	return 1 + slices.IndexFunc(All, func(other Stage) bool { return other.Name == s.Name })
}

// Title returns the number, the name and the subject of the stage.
func (s Stage) Title() string {
	number := fmt.Sprint(s.Number())
	if s.Number() <= len(Stages) {
		number += fmt.Sprint(" of ", len(Stages))
	}
	return fmt.Sprintf("Stage %s, %s: %s", number, s.Name, s.About)
}

// Postponed returns the rules that only later stages assign. Breaking one does not fail this stage.
func (s Stage) Postponed() (rules []string) {
	for _, later := range All[s.Number():] {
		for _, rule := range later.Rules {
			if stageOf(rule).Number() > s.Number() && !slices.Contains(rules, rule) {
				rules = append(rules, rule)
			}
		}
	}
	return rules
}

// inherited returns the rules of the earlier stages that this stage does not list itself.
func (s Stage) inherited() (rules []string) {
	for _, earlier := range All[:s.Number()-1] {
		for _, rule := range earlier.Rules {
			if !slices.Contains(s.Rules, rule) && !slices.Contains(rules, rule) {
				rules = append(rules, rule)
			}
		}
	}
	return rules
}

// stageOf returns the first stage that has a rule, or the zero Stage.
func stageOf(rule string) Stage {
	for _, s := range All {
		if slices.Contains(s.Rules, rule) {
			return s
		}
	}
	return Stage{}
}

//go:embed pages
var pages embed.FS

// Page returns the text for one of Names: the introduction, or a stage's assignment and messages.
func Page(name string) string {
	text, _ := pages.ReadFile("pages/" + name + ".txt") // a test reads every page
	return string(text)
}
