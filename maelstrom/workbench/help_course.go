package workbench

import (
	"fmt"
	"strings"

	"maelraft/maelstrom/workbench/internal/course"
)

// writeCourse writes the help page of the course, or of one stage.
func writeCourse(b *strings.Builder, stages []course.Stage) {
	name := course.Name
	if len(stages) > 1 {
		fmt.Fprintf(b, "%s: a graded course in %d stages. 'maelraft help STAGE' has each assignment.\n\n", name, len(stages))
		for _, s := range stages {
			fmt.Fprintf(b, "  %-16s  %s\n", s.Name, s.About)
		}
		fmt.Fprintf(b, "\nA sixth stage runs only when you name it:\n\n  %-16s  %s\n",
			course.SnapshotStage.Name, course.SnapshotStage.About)
		fmt.Fprintf(b, "\n%s", course.Page(name))
	} else {
		s := stages[0]
		name = s.Name
		fmt.Fprintf(b, "%s: %s. Stage %d of the course; see 'maelraft help raft'.\n\n", name, s.About, s.Number())
		fmt.Fprintf(b, "%s\nTo pass\n\n", course.Page(name))
		if s.Snapshots {
			writeSearchRequirements(b, s)
		} else {
			writeTestRequirements(b, s)
		}
	}
	writeTryIt(b, "test --challenge "+name)
}

// writeTestRequirements says how to pass a stage that has tests.
func writeTestRequirements(b *strings.Builder, s course.Stage) {
	labeled(b, "reach", "the scenarios "+strings.Join(s.Scenarios, ", "))
	labeled(b, "keep", "the rules "+strings.Join(s.Rules, ", "))
	labeled(b, "", "and every other rule of Raft that does not belong to a later stage")
	if s.Clients {
		labeled(b, "serve", "the reads and writes of the scenarios, linearizably")
	}
	switch s.Second {
	case course.Load:
		labeled(b, "", "and then, without faults, concurrent reads, writes and cas")
	case course.Faults:
		labeled(b, "stay", "safe under these random faults: "+stageFaults(s)+
			". The nodes may refuse requests meanwhile.")
	}
	labeled(b, "also", searchRequirement(s))
}

// writeSearchRequirements says how to pass the stage that the search alone grades.
func writeSearchRequirements(b *strings.Builder, s course.Stage) {
	labeled(b, "support", "virtual time, as the starters do")
	labeled(b, "keep", fmt.Sprintf("every rule of Raft, serve linearizably and never stall in %d "+
		"clusters of a search, which is the same on every machine; --seed selects other clusters",
		searchConfig(s, Options{}).Length()))
	labeled(b, "", "and in a few more if your followers repeat forwarded requests (point 10)")
	labeled(b, "show", "a follower that catches up from a snapshot, and a node that restarts "+
		"from an installed snapshot")
}

// searchRequirement describes the search of a stage for its help page.
func searchRequirement(s course.Stage) string {
	what := "keep those rules and never stall"
	if s.StallsOnly {
		what = "never stall"
	}
	return fmt.Sprintf("%s in %d clusters of a search, if your nodes support virtual "+
		"time. They need not, but nodes that opt in and cannot be searched do not pass. "+
		noteUnchecked, what, searchConfig(s, Options{}).Length(), s.Searched)
}
