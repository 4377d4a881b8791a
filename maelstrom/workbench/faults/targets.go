package faults

import "maelraft/maelstrom/workbench/members"

// Targets of a kill or a pause, all equally likely. hitLeader selects the node that claims
// leadership in its status. If none does, hitOne replaces it.
const (
	hitOne      = "one"
	hitLeader   = "leader"
	hitMinority = "minority"
	hitMajority = "majority"
	hitAll      = "all"
)

// Hits lists the kinds of target of a kill or a pause.
var Hits = []string{hitOne, hitLeader, hitMinority, hitMajority, hitAll}

// victims draws the targets of a kill or a pause, and appends the kind of target to e.Kind.
func (d *schedule) victims(e *episode, leader string) []string {
	n := len(d.nodes)
	order := shuffled(d.draws, d.nodes)
	targets := Hits[d.draws.IntN(len(Hits))]
	if e.aimed = targets == hitLeader; e.aimed && leader == "" {
		targets = hitOne
	}
	e.Kind += " " + targets
	switch targets {
	case hitMinority:
		return order[:max(n-members.Majority(n), 1)]
	case hitMajority:
		return order[:members.Majority(n)]
	case hitAll:
		return order
	case hitLeader:
		return []string{leader}
	}
	return order[:1]
}

// oneOr returns id, or a random node if id is empty. It always draws, so that later draws do not
// depend on id.
func (d *schedule) oneOr(id string) string {
	drawn := d.nodes[d.draws.IntN(len(d.nodes))]
	if id != "" {
		return id
	}
	return drawn
}
