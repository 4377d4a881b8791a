package faults

import (
	"context"
	"slices"
)

// Heal ends all active faults.
func (n *Nemesis) Heal(ctx context.Context) {
	n.mu.Lock()
	active := slices.Clone(n.active)
	n.mu.Unlock()
	for _, e := range active {
		n.End(ctx, e)
	}
}
