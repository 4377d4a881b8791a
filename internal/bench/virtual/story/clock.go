package story

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/virtual"
)

// A clock decides at which steps a story shows the time of the nodes' clock.
type clock struct {
	// isShown is false if there is one clock, and it moves only once. The run then has no interval
	// that could matter. Otherwise any may: the messages do not show a lease, for example.
	isShown bool
	drift   virtual.Drift
	shown   map[string]int64 // in milliseconds, by the name of the clock
}

func newClock(times []int64, drift virtual.Drift) clock {
	movesOften := len(slices.Compact(append([]int64{0}, times...))) > 2
	return clock{isShown: movesOften || !drift.IsZero(), drift: drift, shown: map[string]int64{}}
}

// show returns what follows the sentence of a step: the time if that is new, and otherwise "". If
// the clocks drift, it is the time that the step's node sees.
func (c *clock) show(t Turn) string {
	name, now := "clock", c.drift.Local(t.Node, t.Now)/1000
	if !c.drift.IsZero() {
		name = t.Node + "'s clock"
	}
	if !c.isShown || now == c.shown[name] {
		return ""
	}
	c.shown[name] = now
	return fmt.Sprintf(" [%s: %d ms]", name, now)
}

// Clocks returns a clause that names the fast clocks, or "" if there is no drift.
func Clocks(drift virtual.Drift, nodes []string) string {
	var speeds []int
	alike := map[int][]string{}
	for _, node := range drift.Fast(nodes) {
		percent := drift.Percent[node]
		if alike[percent] == nil {
			speeds = append(speeds, percent)
		}
		alike[percent] = append(alike[percent], node)
	}
	var clauses []string
	for _, percent := range speeds {
		fast := alike[percent]
		format := either(len(fast) == 1, "the clock of %s runs", "the clocks of %s run")
		clauses = append(clauses, fmt.Sprintf(format+" %d%% fast", strings.Join(fast, " "), percent))
	}
	text := strings.Join(clauses, ", and ")
	if drift.Until != 0 {
		text += fmt.Sprintf(" for the first %d ms", drift.Until/1000)
	}
	return text
}
