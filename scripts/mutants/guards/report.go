package main

import (
	"fmt"
	"strings"
)

// String has the name on a line of its own, as the list of survivors needs it.
func (v verdict) String() string {
	var fate string
	switch {
	case v.outcome == failed:
		fate = fmt.Sprint("fails ", v.killer)
	case v.outcome == timedOut:
		fate = fmt.Sprint("times out in ", v.killer)
	case v.isReached:
		fate = "survives"
	default:
		fate = fmt.Sprint("survives, and no test that ran makes it ", !v.forced)
	}
	text := fmt.Sprintf("%s\n  %s:%d, always %t: %s", v.name, v.file, v.line, v.forced, fate)
	if v.problem != "" {
		text += "\n  PROBLEM: " + v.problem
	}
	return text
}

// tally counts the verdicts of a package.
type tally struct {
	pkg       string
	mutants   int
	outcomes  map[outcome]int
	survivors map[string]int // by the kind of their reasons
}

func (t tally) share() float64 { return 100 * float64(t.outcomes[passed]) / float64(t.mutants) }

// tallies counts verdicts that are ordered by package.
func tallies(verdicts []verdict) (all []tally) {
	for _, v := range verdicts {
		if len(all) == 0 || all[len(all)-1].pkg != v.pkg {
			all = append(all, tally{v.pkg, 0, map[outcome]int{}, map[string]int{}})
		}
		t := &all[len(all)-1]
		t.mutants++
		t.outcomes[v.outcome]++
		if v.outcome == passed {
			t.survivors[v.reason.kind]++
		}
	}
	return all
}

// summary returns the counts for a terminal.
func summary(verdicts []verdict) (text string) {
	for _, t := range tallies(verdicts) {
		text += fmt.Sprintf("%-23s %4d mutants: %4d fail, %2d time out, %3d survive (%.1f %%)\n",
			t.pkg, t.mutants, t.outcomes[failed], t.outcomes[timedOut], t.outcomes[passed],
			t.share())
	}
	return text
}

// table returns the counts for a page of results/.
func table(verdicts []verdict) string {
	text := "| Package | Mutants | Fail a test | Time out | Survive | Survive, % | `" +
		strings.Join(kinds, "` | `") + "` |\n|---|" + strings.Repeat("--:|", 5+len(kinds)) + "\n"
	for _, t := range tallies(verdicts) {
		text += fmt.Sprintf("| `%s` | %d | %d | %d | %d | %.1f |", t.pkg, t.mutants,
			t.outcomes[failed], t.outcomes[timedOut], t.outcomes[passed], t.share())
		for _, kind := range kinds {
			text += fmt.Sprintf(" %d |", t.survivors[kind])
		}
		text += "\n"
	}
	return text
}
