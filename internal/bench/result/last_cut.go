package result

import (
	"fmt"
	"time"
)

// LastCut is the partition with which a challenge ends a test: it isolates one node.
type LastCut struct {
	Node string        `json:"node"`
	At   time.Duration `json:"at_ns"`
	// Outlasts is how long the cut continues after the last operation of the load.
	Outlasts time.Duration `json:"outlasts_ns"`
}

// String says which node is cut off, and when.
func (c *LastCut) String() string {
	until := "the end"
	if c.Outlasts > 0 {
		until = fmt.Sprintf("%g s after the load", c.Outlasts.Seconds())
	}
	return fmt.Sprintf("%s is isolated from %g s until %s", c.Node, c.At.Seconds(), until)
}
