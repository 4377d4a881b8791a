package course

import (
	"fmt"
	"slices"
	"strings"
)

// Search is the extra check in virtual time. It follows a stage's Tests if the nodes support that.
const Search Test = "search"

// SearchSeed returns the seed of a stage's search. It is fixed, so that the check is the same on
// every machine.
func SearchSeed(s Stage) uint64 { return uint64(s.Number()) }

// Unsearched returns the rules that a stage's search neither enforces nor needs to check: the
// postponed ones and, without clients, those about their commands.
func (s Stage) Unsearched() []string {
	if s.Clients {
		return s.Postponed()
	}
	return append(s.Postponed(), "entries-carry-commands", "state-machine-safety")
}

// NeedsSearch reports whether a search can change or explain the grade: the stage is passed so far,
// or only waited in vain. Nodes that stall cause such a wait, but so does a busy machine.
func (checks Checks) NeedsSearch() bool {
	isFinding := func(c Check) bool { return !c.Passed && !c.unexplained }
	return !slices.ContainsFunc(checks, isFinding)
}

// Searched is what a search without a finding has covered.
type Searched struct {
	// Clusters have been played, and Calm of them have passed a calm phase.
	Clusters, Calm int
	// Coverage says what happened in them, and which rules were off.
	Coverage string
}

// SearchChecks returns the checks for a search without a finding. They claim only what it covered.
func (s Stage) SearchChecks(searched Searched) Checks {
	var held []string
	if !s.StallsOnly {
		held = append(held, fmt.Sprintf("no rule is broken in %d clusters", searched.Clusters))
	}
	if searched.Calm > 0 {
		held = append(held, fmt.Sprintf("no majority stalls in the %d clusters with a calm phase",
			searched.Calm))
	}
	if len(held) == 0 {
		return nil
	}
	found := strings.Join(held, ", and ") + "\nSeen in virtual time: " + searched.Coverage + "."
	return Checks{{Name: string(Search), Passed: true, Found: found}}
}

// SearchFinding returns the check for a search that has broken a rule. story says how, and advice
// may be "".
func SearchFinding(story, advice string) Check {
	return Check{Name: string(Search), Found: story, hint: advice}
}

func (c Check) isSearchFinding() bool { return c.Name == string(Search) && !c.Passed }
