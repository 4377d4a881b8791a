package faults

import (
	"strings"

	"maelraft/internal/bench/cluster/members"
)

// Active is one of the faults that are active in a Phase.
type Active struct {
	// ID is the same in all phases of a fault, and differs between faults.
	ID int
	// Name is the fault's name in the stored plan. There, a random leader-cut is a partition.
	Name string
	// Nodes lists the nodes that the fault keeps killed, paused or slow in this phase.
	Nodes []string
	// Links describes the links that the fault affects, or is "" if it acts on nodes.
	Links string
	// Value is the share or the delay that a plan has set, or "".
	Value string
	// Line is the number of the fault's line in a plan, or 0.
	Line int
}

// activeFaults returns Phase.Active for the next phase, in the order of the faults' starts. The
// caller holds mu.
func (n *Nemesis) activeFaults() (all []Active) {
	for _, e := range n.active {
		if !e.recorded {
			continue
		}
		if e.id == 0 {
			e.id = len(n.phases) + 1 // a phase starts at most one fault
		}
		a := Active{
			ID: e.id, Name: e.line.Fault, Nodes: members.SortedSet(n.hit(e)),
			Links: e.describeLinks(n.Nodes), Line: e.line.Number,
		}
		if e.share() > 0 || e.line.Delay > 0 {
			a.Value = strings.TrimPrefix(e.Kind, e.Fault+" ")
		}
		all = append(all, a)
	}
	return all
}

// describeLinks returns Active.Links.
func (e *episode) describeLinks(nodes []string) string {
	switch {
	case e.Fault == Pause: // it is empty if kills on Maelstrom's schedule have taken all its nodes
		return ""
	case e.isEmpty():
		return "no link"
	case len(e.Links) > 0:
		return "links " + nameLinks(e.line, "")
	case len(e.Grudge) > 0:
		return e.Grudge.Words(nodes)
	case e.Loss || e.Duplicate || e.Reorder:
		return "all links"
	}
	return ""
}
