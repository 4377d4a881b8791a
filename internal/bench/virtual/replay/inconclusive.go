package replay

import (
	"context"
	"slices"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/terminal"
	"maelraft/internal/bench/virtual"
)

// Assess prints how the replay of a stored schedule differs from the original, and returns the
// reasons why it is inconclusive. Unless the nodes are debugged, a pass must be repeatable.
func (r *Run) Assess(
	ctx context.Context, program virtual.Config, isDebugged bool, out *terminal.Printer,
) (inconclusive []string, err error) {
	if r.finding() == nil {
		if inconclusive, err = whyInconclusive(ctx, program, r); err != nil {
			return nil, err
		}
	}
	rulesHeld := r.finding() == nil && len(inconclusive) == 0
	if rulesHeld && !isDebugged { // one run of a random program says nothing about the next
		if err := virtual.CheckDeterminism(ctx, program, r.cluster.Schedule()); err != nil {
			return nil, err
		}
	}
	if r.finding() == nil && !r.isExact() {
		inconclusive = append(inconclusive, reasonInexact)
	}
	sayChanges(out, r, rulesHeld)
	return inconclusive, nil
}

// whyInconclusive says why a replay without a finding is no pass. A program that does nothing
// breaks no rule. But a shrunk schedule may end before a correct program has elected a leader, so
// the evidence of work comes from its calm phase, or else from a second cluster.
func whyInconclusive(ctx context.Context, program virtual.Config, r *Run) ([]string, error) {
	reasons := slices.Clone(r.checked.Undecided)
	if unreadable := r.checked.Raft.Unreadable; unreadable != "" {
		return append(reasons, unreadable), nil
	}
	if len(r.story) == 0 {
		return append(reasons, "no action was played"), nil
	}
	if r.checked.Calm.Passed {
		return reasons, nil
	}
	planned, played := r.schedule.Actions, r.played
	if countActions(planned, virtual.Deliver) > 0 && countActions(played, virtual.Deliver) == 0 {
		return append(reasons, "the nodes sent none of the messages that the schedule delivers"), nil
	}
	program.RealRestarts = true
	driver, err := virtual.New(ctx, program)
	if err != nil {
		return nil, err
	}
	defer driver.Close()
	var requests []virtual.Kind
	if countActions(planned, virtual.Read, virtual.Write, virtual.CAS) > 0 {
		requests = append(requests, virtual.Write)
	}
	idle, err := findIdleness(driver, r.schedule, requests)
	if idle != "" {
		reasons = append(reasons, "even without faults, "+idle)
	}
	return reasons, err
}

// findIdleness runs a new cluster like that of a schedule, without faults. It returns what the nodes
// did not do, or "".
func findIdleness(d *virtual.Driver, like virtual.Schedule, requests []virtual.Kind) (string, error) {
	timeout, err := d.ElectionTimeout()
	if err != nil {
		return "", err
	}
	calm := &virtual.Calm{Running: protocol.Names(like.Nodes), Timeout: timeout, Requests: requests}
	c, err := d.Play(virtual.Schedule{Seed: like.Seed, Nodes: like.Nodes, Calm: calm}, virtual.Exact)
	if err != nil {
		return "", err
	}
	leads := func(m *virtual.Message) bool { return m.Raft.Kind == raftmsg.AppendEntries }
	serves := func(m *virtual.Message) bool { return m.Type == "write_ok" }
	switch {
	case c.Crashed():
		return "a node crashes", nil
	case !slices.ContainsFunc(c.Messages(), leads):
		return "the nodes elect no leader", nil
	case len(requests) > 0 && !slices.ContainsFunc(c.Messages(), serves):
		return "the nodes serve no write", nil
	}
	return "", nil
}
