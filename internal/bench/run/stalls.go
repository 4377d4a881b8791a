package run

import (
	"fmt"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/faults"
)

// maxStalls is how many stalled nodes are described. They all run the same program.
const maxStalls = 3

// findStalls describes the nodes that have left input unread or a line unfinished. That may explain
// missing replies, but has no effect on the verdict. The nodes must still be running.
func (b *bench) findStalls() (all []string) {
	if b.nemesis != nil && b.spec.Faults.Has(faults.Pause) {
		return nil // the bench itself may have stalled them
	}
	for _, id := range b.spec.Nodes.Names {
		if seen := b.cluster.Stalled(id); seen != "" {
			all = append(all, fmt.Sprintf("Node %s at the end of the test: %s", id, seen))
		}
	}
	if more := len(all) - maxStalls; more > 0 {
		return append(all[:maxStalls],
			printable.Count(more, "more node is", "more nodes are")+" stalled too.")
	}
	return all
}

// withStalls adds the stalled nodes to an error that ends the test.
func (b *bench) withStalls(err error) error {
	b.evidence.Stalls = b.findStalls()
	for _, stall := range b.evidence.Stalls {
		err = fmt.Errorf("%w\n%s", err, stall)
	}
	return err
}
