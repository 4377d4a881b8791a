package story

import (
	"fmt"
	"slices"
)

// A clock decides at which steps a story shows the time of the nodes' clock.
type clock struct {
	// isShown is false if the clock moves only once. The run then has no interval that could
	// matter. Otherwise any may: the messages do not show a lease, for example.
	isShown bool
	shown   int64 // in milliseconds
}

func newClock(times []int64) clock {
	return clock{isShown: len(slices.Compact(append([]int64{0}, times...))) > 2}
}

// show returns what follows the sentence of a step: the time if that is new, and otherwise "".
func (c *clock) show(now int64) string {
	if !c.isShown || now/1000 == c.shown {
		return ""
	}
	c.shown = now / 1000
	return fmt.Sprintf(" [clock: %d ms]", c.shown)
}
