package bench

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/raft/starter"
	"maelraft/internal/bench/series"
	"maelraft/internal/bench/virtual"
)

// scenarioTexts says what the bench does in each scenario.
var scenarioTexts = map[string]string{
	"election": "The leader is cut off until the others have elected a new one. It then returns.",
	"steady-leader": "A follower is cut off until it has timed out four times, while the others " +
		"must keep their leader. The leader then learns of any later term from a reply.",
	"split-vote": "Two candidates of one term share the votes, and each voter then gets the " +
		"other candidate's request.",
	"minority-election": "A candidate gets votes, but not those of a majority.",
	"stale-candidate":   "A node misses a committed entry, and then campaigns.",
	"restart-after-vote": "A node votes, is killed and restarted, and gets the request of another " +
		"candidate of the same term.",
	"minority-commit": "The leader gets an entry to some followers, but not to a majority.",
	"leader-cut-off": "A leader in a minority appends an entry, while the majority elects another " +
		"leader and commits. The partition then heals.",
	"diverging-logs": "A leader that is cut off appends entries which no later leader has. A new " +
		"leader must then repair its log.",
	"late-append": "A follower gets an old AppendEntries after it has acknowledged later entries.",
	"figure-8": "As in Figure 8 of the paper, a leader gets an entry of an earlier term to a " +
		"majority, while a rival has an entry of a later term at the same index.",
	"stale-read": "A leader is cut off, a new leader commits a write, and a client then reads at " +
		"the old leader.",
	"restart-leader": "A leader commits an entry on a bare majority, which includes itself, and " +
		"is killed and restarted.",
	"restart-all": "After a committed write, all nodes are killed, and the followers restart.",
	"late-rival": "One of two candidates wins a term. The other's requests reach the voters " +
		"after the winner's heartbeat.",
	"old-acknowledgement": "A follower's acknowledgement is delayed until its receiver leads " +
		"again, and has other entries at those indexes.",
	"early-read": "A client reads at a new leader that does not yet know that the last write is " +
		"committed.",
	"restart-after-conflict": "A node is killed and restarts after a leader has replaced " +
		"its entries.",
}

func writeScenario(b *strings.Builder, name string) {
	selected, _ := scenario.Select(name) // the name is known
	s := selected[0]
	paragraph(b, "", name+": a scenario. "+scenarioTexts[name])
	fmt.Fprintln(b)
	labeled(b, "tests", fmt.Sprintf("%s (%s)", s.Rule, s.Section))
	for _, l := range course.Lessons {
		if l.Scenario == name {
			labeled(b, "watch", "maelraft learn "+l.Name)
		}
	}
	writeStages(b, name)
	flags := ""
	if s.Kills {
		flags = " --data-flag=" + virtual.DefaultDataFlag
	}
	writeTrial(b, name, name+flags)
}

func writeRule(b *strings.Builder, name string) {
	rule := raftcheck.Rules()[slices.Index(raftcheck.RuleNames(), name)]
	paragraph(b, "", fmt.Sprintf("%s: a rule of Raft (%s). %s", name, rule.Section, rule.Statement))
	fmt.Fprintln(b)
	all, _ := scenario.Select("all") // always valid
	for _, s := range all {
		if s.Rule == name {
			labeled(b, "test", "the scenario "+s.Name)
		}
	}
	writeStages(b, name)
	writeTrial(b, name, "all")
}

// writeTrial writes the commands that test a scenario or a rule. A test with --scenario needs nodes
// that serve clients, which those of the first stage do not.
func writeTrial(b *strings.Builder, name, scenarioArgs string) {
	withClients := "test --raft --scenario " + scenarioArgs
	if first := course.Stages[0]; requires(first, name) {
		writeTryIt(b, "test --challenge "+first.Name)
		fmt.Fprintf(b, "Or, if the nodes serve clients:\n  %s\n", starterCommand(withClients))
	} else {
		writeTryIt(b, withClients)
	}
}

// writeTryIt writes the command that runs maelraft on the reader's starter, and before it the one
// that writes a starter if there is none.
func writeTryIt(b *strings.Builder, args string) {
	fmt.Fprintln(b, "\nTry it:")
	if s, dir, exists := readersStarter(); !exists {
		fmt.Fprintf(b, "  maelraft new %s %s   # or give your own program to --bin\n",
			s.Language, dir)
	}
	fmt.Fprintf(b, "  %s\n", starterCommand(args))
}

func starterCommand(args string) string {
	s, dir, _ := readersStarter()
	return s.Command(dir, args)
}

// readersStarter returns the starter in the working directory or in the usual one below it. If
// there is none, it returns the one of the examples.
func readersStarter() (s starter.Starter, dir string, exists bool) {
	for _, dir := range []string{".", starter.UsualDir} {
		if s, exists := starter.Locate(dir); exists {
			return s, dir, true
		}
	}
	s, _ = starter.Find("python") // it exists
	return s, starter.UsualDir, false
}

// requires reports whether a stage requires a scenario or a rule.
func requires(s course.Stage, name string) bool {
	return slices.Contains(s.Scenarios, name) || slices.Contains(s.Rules, name)
}

// writeStages names the stages of the course that require a scenario or a rule.
func writeStages(b *strings.Builder, name string) {
	for _, s := range course.Stages {
		if requires(s, name) {
			labeled(b, "stage", "maelraft help "+s.Name)
		}
	}
}

// writeCourse writes the help page of the course, or of one stage.
func writeCourse(b *strings.Builder, stages []course.Stage) {
	name := course.Name
	if len(stages) > 1 {
		fmt.Fprintf(b, "%s: a graded course in %d stages. 'maelraft help STAGE' has each "+
			"assignment.\n\n", name, len(stages))
		for _, s := range stages {
			fmt.Fprintf(b, "  %-16s  %s\n", s.Name, s.About)
		}
		fmt.Fprintf(b, "\nA sixth stage runs only when you name it:\n\n  %-16s  %s\n",
			course.SnapshotStage.Name, course.SnapshotStage.About)
		fmt.Fprintf(b, "\n%s", course.Page(name))
	} else {
		s := stages[0]
		name = s.Name
		fmt.Fprintf(b, "%s: %s. Stage %d of the course; see 'maelraft help raft'.\n\n", name,
			s.About, s.Number())
		fmt.Fprintf(b, "%s\nTo pass\n\n", course.Page(name))
		series.Requirements(s, func(label, text string) { labeled(b, label, text) })
	}
	writeTryIt(b, "test --challenge "+name)
}
