package course

import (
	"fmt"
	"slices"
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

// SearchCheck returns the check for a search that is passed. It claims only what that covered.
func (s Stage) SearchCheck(searched Searched) Check {
	found := fmt.Sprintf("no majority stalls in the %d clusters with a calm phase", searched.Calm)
	if !s.StallsOnly {
		found = fmt.Sprintf("no rule is broken in %d clusters, and %s", searched.Clusters, found)
	}
	found += "\nSeen in virtual time: " + searched.Coverage + "."
	return Check{Name: string(Search), Passed: true, Found: found}
}

// SearchedRules returns the rules that a stage's search must be able to check.
func (s Stage) SearchedRules() []string {
	if s.StallsOnly {
		return nil
	}
	return slices.Concat(s.inherited(), s.Rules)
}

// SearchWithoutVerdict returns the check for nodes that opt in, but cannot be searched.
func SearchWithoutVerdict(why string) Check {
	return Check{
		Name: string(Search), Found: "no verdict: " + why, hint: hintUnsearched, separate: true,
	}
}

// SearchFinding returns the check for a search that has broken a rule. story says how, and advice
// may be "".
func SearchFinding(story, advice string) Check {
	return Check{Name: string(Search), Found: story, hint: advice}
}

func (c Check) isSearchFinding() bool {
	return c.Name == string(Search) && !c.Passed && !c.separate
}
