package course

import (
	"fmt"
	"slices"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/result"
)

// Search is the check in virtual time. It follows a stage's Tests if the nodes support that.
const Search Test = "search"

// SearchSeed returns the seed of a stage's search. It is fixed, so that the check is the same on
// every machine. Only in the SnapshotStage can the user give another.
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
	// Unreached counts those whose script has not reached its situation.
	Unreached int
	// Retries counts those that were added because a follower repeats forwarded requests.
	Retries int
	// Coverage says what happened in them, and which rules were off.
	Coverage string
	// Installed counts the followers that have caught up from a snapshot, and Restored the restarts
	// from one. Sent reports that a leader has sent any.
	Installed, Restored int
	Sent                bool
}

// Unchecked lists what the search has not covered.
func (s Searched) Unchecked() []result.Unchecked {
	if s.Unreached == 0 {
		return nil
	}
	text := fmt.Sprintf("Not checked: %s, which the bench could not reach with these nodes.",
		printable.Count(s.Unreached, "scripted situation", "scripted situations"))
	return []result.Unchecked{{Name: "search", Text: text}}
}

// SearchChecks returns the checks for a search without a finding. They claim only what it covered.
func (s Stage) SearchChecks(searched Searched) []Check {
	found := fmt.Sprintf("no majority stalls in the %d clusters with a calm phase", searched.Calm)
	if !s.StallsOnly {
		found = fmt.Sprintf("no rule is broken in %d clusters, and %s", searched.Clusters, found)
	}
	found += "\nSeen in virtual time: " + searched.Coverage + "."
	if searched.Retries > 0 {
		found += fmt.Sprintf("\nFollowers repeat forwarded requests, so %d of the clusters "+
			"tested those retries.", searched.Retries)
	}
	for _, u := range searched.Unchecked() {
		found += "\n" + u.Text
	}
	checks := []Check{{Name: string(Search), Passed: true, Found: found}}
	if s.Snapshots {
		checks = append(checks, catchUpCheck(searched), restartCheck(searched))
	}
	return checks
}

func catchUpCheck(searched Searched) Check {
	c := Check{Name: "catch-up"}
	switch {
	case searched.Installed > 0:
		c.Passed, c.Found = true, "a follower caught up from a snapshot "+times(searched.Installed)
	case searched.Sent:
		c.Found = "leaders sent snapshots, but no follower was seen to catch up from one"
		c.hint = hintNotInstalled
	default:
		c.Found, c.hint = "the bench saw no leader send a snapshot", hintNoSnapshot
	}
	return c
}

func restartCheck(searched Searched) Check {
	c := Check{Name: "restart"}
	if c.Passed = searched.Restored > 0; c.Passed {
		c.Found = "a node restarted from an installed snapshot " + times(searched.Restored)
	} else {
		c.Found, c.hint = "no node was seen to restart from an installed snapshot", hintNotRestored
	}
	return c
}

func times(n int) string { return printable.Count(n, "time", "times") }

// SearchedRules returns the rules that a stage's search must be able to check.
func (s Stage) SearchedRules() []string {
	if s.StallsOnly {
		return nil
	}
	return slices.Concat(s.inherited(), s.Rules)
}

// SearchWithoutVerdict returns the check for nodes that opt in, but cannot be searched. Leaderless
// ones have shown no leader in a stage after the first.
func SearchWithoutVerdict(why string, isLeaderless bool) Check {
	c := Check{
		Name: string(Search), Found: "no verdict: " + why, hint: hintUnsearched, separate: true,
	}
	if isLeaderless {
		c.hint = hintBegin
	}
	return c
}

// SearchDeclined returns the check for nodes that do not opt in, in a stage that requires it.
// Nodes that have not answered init may have any mistake, so they get no hint.
func SearchDeclined(why string, hasAnswered bool) Check {
	c := Check{Name: string(Search), Found: "not run: " + why}
	if hasAnswered {
		c.hint = hintDeclined
	}
	return c
}

// SearchFinding returns the check for a search that has broken a rule. story says how, and advice
// may be "".
func SearchFinding(story, advice string) Check {
	return Check{Name: string(Search), Found: story, hint: advice}
}

func (c Check) isSearchFinding() bool {
	return c.Name == string(Search) && !c.Passed && !c.separate
}
