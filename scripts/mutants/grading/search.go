package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"maelraft/scripts/internal/stats"
)

// search has the fields of maelraft search --json that this program needs.
type search struct {
	Verdict, Error string
	Clusters       int
	Seconds        float64
	SecondsToFind  float64 `json:"seconds_to_find"`
	Finding        *struct {
		Rule    string
		Actions int // after shrinking
	}
}

func (s search) String() string {
	text := fmt.Sprintf("%s in %.1f s and %d clusters", s.Verdict, s.Seconds, s.Clusters)
	if f := s.Finding; f != nil {
		text += fmt.Sprintf(": %s after %.1f s, %d actions", f.Rule, s.SecondsToFind, f.Actions)
	}
	return text
}

// measureSearch returns the table of the searches for each bug. The correct Raft uses its whole
// budget, so it gets the first seed only. Searches run one at a time, because each uses all cores.
func measureSearch(dir string) (string, error) {
	chosen, err := chooseBugs(slices.Concat([]plantedBug{{name: noBug}}, plantedBugs), *bugs)
	if err != nil {
		return "", err
	}
	start := time.Now()
	inTime := func() bool { return *limit == 0 || time.Since(start) < *limit }
	text := "| Bug | Found | Rule | Median s | Longest s | Longest s, with shrinking |" +
		" Most actions |\n|---|---|---|---|---|---|---|\n"
	var correct string
	for _, bug := range chosen {
		var runs []search
		for seed := *first; seed < *first+*seeds && inTime(); seed++ {
			s, err := runSearch(bug.name, seed, dir)
			if err != nil {
				return "", fmt.Errorf("%s, seed %d: %w", bug.name, seed, err)
			}
			fmt.Fprintln(os.Stderr, bug.name, "seed", seed, s) // progress
			if bug.name == noBug {
				correct = fmt.Sprintf("\nThe correct Raft, with seed %d: %s.\n", seed, s)
				break
			}
			runs = append(runs, s)
		}
		if bug.name != noBug {
			text += searchLine(bug.name, runs)
		}
	}
	return text + correct, nil
}

func runSearch(bug string, seed int, dir string) (search, error) {
	args := []string{
		"search", "--json", "--quiet", "--data-flag=--data-dir",
		"--seed", strconv.Itoa(seed), "--store", dir,
	}
	out, exit := exec.Command(*bench, append(args, pythonArgs(bug)...)...).Output()
	var s search
	if err := json.Unmarshal(out, &s); err != nil {
		return s, fmt.Errorf("no document (%v): %w", exit, err)
	}
	if s.Error != "" {
		return s, fmt.Errorf("the search failed: %s", s.Error)
	}
	return s, nil
}

// searchLine returns a bug's row. The figures are those of the searches that had a finding.
func searchLine(bug string, runs []search) string {
	if len(runs) == 0 {
		return fmt.Sprintf("| %s | not run | | | | | |\n", bug)
	}
	var toFind []float64
	var longest float64
	var actions int
	rules := map[string]int{}
	for _, s := range runs {
		if s.Finding != nil {
			toFind = append(toFind, s.SecondsToFind)
			longest, actions = max(longest, s.Seconds), max(actions, s.Finding.Actions)
			rules[s.Finding.Rule]++
		}
	}
	n := len(toFind)
	if n == 0 {
		return fmt.Sprintf("| %s | 0 of %d | | | | | |\n", bug, len(runs))
	}
	return fmt.Sprintf("| %s | %d of %d | %s | %.1f | %.1f | %.1f | %d |\n", bug, n, len(runs),
		byFrequency(rules), stats.Median(toFind), slices.Max(toFind), longest, actions)
}

// byFrequency lists the names, the most frequent first, and with counts if there are several.
func byFrequency(counts map[string]int) string {
	names := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b))
	})
	if len(names) > 1 {
		for i, name := range names {
			names[i] = fmt.Sprintf("%s (%d)", name, counts[name])
		}
	}
	return strings.Join(names, ", ")
}
