package main

import (
	"fmt"
	"strings"
)

// kills counts the kill faults with one kind of target, and the processes that they killed.
type kills struct {
	Times int `json:"times"`
	Nodes int `json:"nodes"`
}

// finals counts the reads of --final-reads.
type finals struct {
	Asked  int `json:"asked"`
	Served int `json:"served"`
}

// printKills prints the total kills and final reads of all runs.
func printKills(cells []*cell) {
	by, sum, final, runs := map[string]kills{}, kills{}, finals{}, 0
	for _, c := range cells {
		runs += len(c.runs)
		for _, r := range c.runs {
			for target, k := range r.Figures.Kills {
				k.Times, k.Nodes = k.Times+by[target].Times, k.Nodes+by[target].Nodes
				by[target] = k
			}
			final = finals{final.Asked + r.Finals.Asked, final.Served + r.Finals.Served}
		}
	}
	var parts []string
	for _, target := range []string{"one", "leader", "minority", "majority", "all"} {
		k := by[target]
		sum = kills{sum.Times + k.Times, sum.Nodes + k.Nodes}
		parts = append(parts, fmt.Sprintf("%s %d (%d)", target, k.Nodes, k.Times))
	}
	if sum.Times > 0 {
		fmt.Printf("\nKills in %d runs: %d processes at %d times; by target, processes (times): %s.\n", runs, sum.Nodes, sum.Times, strings.Join(parts, ", "))
	}
	if final.Asked > 0 {
		fmt.Printf("\nFinal reads: %d of %d answered.\n", final.Served, final.Asked)
	}
}
