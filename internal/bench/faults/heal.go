package faults

import (
	"context"
	"slices"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
)

// Heal ends all active faults, except the kills of nodes that are to stay down.
func (n *Nemesis) Heal(ctx context.Context, stayDown ...string) {
	n.mu.Lock()
	active := slices.Clone(n.active)
	n.mu.Unlock()
	for _, e := range active {
		stays := len(e.Killed) > 0 && len(members.Without(e.Killed, stayDown)) == 0
		if !stays {
			n.End(ctx, e)
		}
	}
}

// KilledForGood returns the nodes that a plan has killed, and does not restart before Limit.
func (n *Nemesis) KilledForGood(plan faultplan.Plan) []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.victims(func(e *episode) []string {
		lasts := func(l faultplan.Line) bool { return l.Number == e.line.Number && l.Until >= n.Limit }
		if slices.ContainsFunc(plan, lasts) {
			return e.Killed
		}
		return nil
	})
}
