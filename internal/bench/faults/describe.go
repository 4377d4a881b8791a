package faults

import (
	"fmt"
	"slices"
	"strings"

	"maelraft/internal/bench/cluster/members"
	"maelraft/internal/bench/faults/faultplan"
)

// Event says in a few words which start or end of a fault began the phase. It returns "" if that
// changed nothing.
func (p Phase) Event() string { return p.event }

// event is the start or the end of an episode.
type event struct {
	*episode
	nodes  []string // the whole cluster
	hit    []string // the nodes that the fault has killed, paused or slowed down
	leader string   // the node that led when the fault started; "" at its end
}

// eventText words an event.
type eventText func(event) string

// describe returns the text of Phase.Event.
func (e *episode) describe(ends bool, nodes, hit []string, leader string) string {
	if e.isEmpty() || len(e.Paused) > 0 && len(hit) == 0 { // a kill has ended the pause
		return ""
	}
	fault, what := lookup(e.Fault), event{e, nodes, hit, leader}
	if ends {
		return fault.end(what)
	}
	return fault.start(what)
}

// describeRestart describes the end of a kill while another keeps some of its nodes down.
func (e *episode) describeRestart(down []string) string {
	restarted := members.Without(e.Killed, down)
	kept := "another fault keeps " + nameAll(members.Without(e.Killed, restarted), "") + " down"
	if len(restarted) == 0 {
		return "ended, but " + kept
	}
	return "restarted " + nameAll(restarted, "") + "; " + kept
}

// fixed returns a text that is the same for every event.
func fixed(text string) eventText { return func(event) string { return text } }

// withTargets returns a text in which the nodes or the links that were hit follow a verb.
func withTargets(verb string) eventText {
	return func(e event) string {
		if len(e.Links) > 0 {
			return verb + " the links " + nameLinks(e.line, e.leader)
		}
		return verb + " " + nameAll(e.hit, e.leader)
	}
}

// onLinks returns a text that names the links of a fault, unless it affects all.
func onLinks(text string) eventText {
	return func(e event) string {
		if len(e.Links) == 0 {
			return text
		}
		return text + " on the links " + nameLinks(e.line, e.leader)
	}
}

// nameLinks names the links of a line whose targets are resolved.
func nameLinks(l faultplan.Line, leader string) string {
	var targets []string
	for _, t := range l.Targets {
		var groups []string
		for _, group := range t {
			groups = append(groups, nameAll(group, leader))
		}
		if len(groups) == 1 {
			groups[0] = "of " + groups[0]
		}
		targets = append(targets, strings.Join(groups, " "+l.Separator()+" "))
	}
	return strings.Join(targets, "; ")
}

var healedCut = fixed("healed the cut")

// describeCut names the smaller side of a partition into two sides, and otherwise its kind.
func describeCut(e event) string {
	nodes, leader := e.nodes, e.leader
	unheard := e.Grudge.Lists()
	far := members.SortedSet(unheard[nodes[0]])
	near := members.SortedSet(members.Without(nodes, far))
	for _, id := range nodes {
		other := far
		if slices.Contains(far, id) {
			other = near
		}
		if !slices.Equal(members.SortedSet(unheard[id]), other) {
			if e.isPlanned() { // its kind says nothing about the links
				return "cut some links: " + e.Grudge.Words(nodes)
			}
			return fmt.Sprintf("cut some links between nodes (%s)", e.Kind)
		}
	}
	winsTie := len(near) == len(far) && !slices.Contains(far, leader)
	if len(near) < len(far) || winsTie {
		far = near
	}
	return fmt.Sprintf("cut %s off from the other nodes", nameAll(far, leader))
}

// nameAll lists nodes, and marks the leader among them.
func nameAll(nodes []string, leader string) string {
	names := members.SortedSet(nodes)
	if i := slices.Index(names, leader); i >= 0 {
		names[i] += " (the leader)"
	}
	return strings.Join(names, ", ")
}
