package series

import (
	"fmt"
	"strings"

	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
)

// This file describes the challenges and the stages for maelraft help.

// Challenge describes a Gossip Glomers challenge.
type Challenge struct {
	Name, About, Workload string
	Additions             []string // a sentence for each thing that maelraft adds to it
}

// Challenges describes all challenges, in order.
func Challenges() (all []Challenge) {
	for _, c := range challenges {
		d := Challenge{Name: c.name, About: c.about, Workload: c.options.Workload}
		if c.stale {
			d.Additions = append(d.Additions,
				"At its end, maelraft makes seq-kv as stale as it may be.")
		}
		if c.dirtyWrites != nil {
			d.Additions = append(d.Additions, "maelraft adds a test for dirty writes: if two "+
				"transactions write the same keys, one of them must win all of those.")
		}
		all = append(all, d)
	}
	return all
}

// Requirements says how to pass a stage of the course. It calls labeled for each requirement.
func Requirements(s course.Stage, labeled func(label, text string)) {
	if s.Snapshots {
		searchRequirements(s, labeled)
	} else {
		testRequirements(s, labeled)
	}
}

// testRequirements says how to pass a stage that has tests.
func testRequirements(s course.Stage, labeled func(label, text string)) {
	labeled("reach", "the scenarios "+strings.Join(s.Scenarios, ", "))
	labeled("keep", "the rules "+strings.Join(s.Rules, ", "))
	labeled("", "and every other rule of Raft that does not belong to a later stage")
	if s.Clients {
		labeled("serve", "the reads and writes of the scenarios, linearizably")
	}
	switch s.Second {
	case course.Load:
		labeled("", "and then, without faults, concurrent reads, writes and cas")
	case course.Faults:
		labeled("stay", "safe under these random faults: "+stageFaults(s)+
			". The nodes may refuse requests meanwhile.")
	}
	labeled("also", searchRequirement(s))
}

// searchRequirements says how to pass the stage that the search alone grades.
func searchRequirements(s course.Stage, labeled func(label, text string)) {
	labeled("support", "virtual time, as the starters do")
	labeled("keep", fmt.Sprintf("every rule of Raft, serve linearizably and never stall in %d "+
		"clusters of a search, which is the same on every machine; --seed selects other clusters",
		searchConfig(s, options.Request{}).Length()))
	labeled("", "and in a few more if your followers repeat forwarded requests (point 10)")
	labeled("show", "a follower that catches up from a snapshot, and a node that restarts "+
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
		noteUnchecked, what, searchConfig(s, options.Request{}).Length(), s.Searched)
}
