package faults

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/faults/faultplan"
)

// drawnFault is an episode that a schedule has started. Its times are those at which it was due, so
// they do not include the bench's own lateness.
type drawnFault struct {
	*episode
	from, until time.Duration
	leader      string // at its start, or ""
}

// Drawn returns the lines of a plan with the faults that Run has drawn. Call it after each Run has
// returned.
func (n *Nemesis) Drawn() (lines []string) {
	precision := n.precision()
	byStart := func(a, b *drawnFault) int { return cmp.Compare(a.from, b.from) }
	for _, f := range slices.SortedStableFunc(slices.Values(n.drawn), byStart) {
		lines = append(lines, f.text(n.Nodes, precision))
	}
	return lines
}

// precision returns the unit of a stored plan. If two schedules kill, a node may or may not restart
// between the end of one fault and the start of another, so rounding must keep their order.
func (n *Nemesis) precision() time.Duration {
	has := func(name string) bool {
		return slices.ContainsFunc(n.drawn, func(f *drawnFault) bool { return f.Fault == name })
	}
	if has(Kill) && has(PowerCut) {
		return time.Microsecond
	}
	return time.Millisecond
}

// text returns the fault as a line of a plan, with a comment on what the line does not say.
func (f *drawnFault) text(nodes []string, precision time.Duration) string {
	if f.from == faultplan.End {
		return faultplan.KillOfAll(f.Fault).String()
	}
	l := faultplan.Line{From: f.from.Truncate(precision), Until: f.until}
	l.Keeps, l.Sync = f.cut.keeps, f.cut.sync
	if f.until != faultplan.End {
		l.Until = f.until.Truncate(precision)
	}
	l.Fault, l.Targets = f.effect(nodes)
	switch {
	case f.isEmpty():
		return "# " + l.String() + "  (it cut no link)"
	case len(f.Paused) > 0 && !f.recorded: // a plan with this line would be unknown
		return "# " + l.String() + "  (its nodes were down)"
	case f.aimed && f.leader == "" && len(nodes) > 1:
		return l.String() + "  # instead of the leader, which was unknown"
	case f.aimed && f.leader != "" && !slices.Contains(nodes, faultplan.Leader):
		l.Targets = []faultplan.Target{{{faultplan.Leader}}}
		return l.String() + "  # " + f.leader
	case f.Kind == kindBridge || f.Kind == kindMajoritiesRing:
		return l.String() + "  # " + strings.TrimPrefix(f.Kind, "majorities-")
	}
	return l.String()
}

// effect returns the fault of a plan that does the same as the episode.
func (e *episode) effect(nodes []string) (fault string, targets []faultplan.Target) {
	hit := []faultplan.Target{{members.SortedSet(slices.Concat(e.Killed, e.Paused, e.Slow))}}
	switch {
	case e.Loss:
		return Loss, nil
	case e.Duplicate:
		return Duplicate, nil
	case e.Reorder:
		return Reorder, nil
	case len(e.Killed) > 0:
		return e.Fault, hit
	case len(e.Paused) > 0:
		return Pause, hit
	case len(e.Slow) > 0:
		return Slow, hit
	}
	return cutsOf(e.Grudge, nodes)
}

// cutsOf describes cut links. The senders that cannot reach the same nodes share a cut, so a split
// or a bridge has one, and a ring has several.
func cutsOf(g network.Grudge, nodes []string) (fault string, cuts []faultplan.Target) {
	fault, unreached := Partition, map[string][]string{}
	for _, src := range nodes {
		for _, dest := range nodes {
			if g.Cuts(src, dest) {
				unreached[src] = append(unreached[src], dest)
			}
			if g.Cuts(src, dest) != g.Cuts(dest, src) {
				fault = OneWay
			}
		}
	}
	var done []string
	for rest := nodes; len(rest) > 0; rest = members.Without(nodes, done) {
		receivers := unreached[rest[0]]
		senders := slices.DeleteFunc(slices.Clone(rest),
			func(id string) bool { return !slices.Equal(unreached[id], receivers) })
		if fault == Partition { // the earlier cuts cover both directions
			receivers = members.Without(receivers, done)
		}
		done = append(done, senders...)
		if len(receivers) > 0 {
			cuts = append(cuts, faultplan.Target{senders, receivers})
		}
	}
	return fault, cuts
}
