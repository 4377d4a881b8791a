package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/checker/isolation"
	"maelraft/maelstrom/workbench/history"
	"maelraft/maelstrom/workbench/internal/faultplan"
	"maelraft/maelstrom/workbench/report"
)

// This file names the kills that lie between the operations of a finding. It states them as facts;
// only the rules in restarts.go blame one.

// NameKills returns a finding whose text also names the kills between its operations. It is for a
// history without a result to Explain.
func NameKills(h *history.History, f report.Finding) report.Finding {
	if f.Anomaly != nil {
		addKill(&f, killSentence(h, *f.Anomaly, nil))
	}
	return f
}

// addKill appends a sentence to the text of a finding. A short screen may omit any line of the
// evidence, but shows the whole text.
func addKill(f *report.Finding, sentence string) {
	if sentence != "" {
		f.Kill = sentence
		f.Text += " " + sentence
	}
}

// killSentence names the kills that concern an anomaly, or returns "" if there are none. It names
// one, which a rule may have chosen, and counts them all.
func killSentence(h *history.History, a checker.Anomaly, chosen *history.Moment) string {
	kills, when := killsOf(h, a)
	if chosen != nil && !slices.Contains(kills, *chosen) {
		kills, when = []history.Moment{*chosen}, "Earlier"
	}
	if len(kills) == 0 {
		return ""
	}
	kill := *cmp.Or(chosen, nearestKill(h, a, kills))
	text := fmt.Sprintf("%s, %s", when, killLine(h, kill, killedAt(h, kill)...))
	if len(kills) > 1 {
		text += fmt.Sprintf(" (one of %d kills)", len(kills))
	}
	return text + "."
}

// nearestKill returns the first of some kills that has hit the node of an anomaly's operation, or
// else the first of all.
func nearestKill(h *history.History, a checker.Anomaly, kills []history.Moment) *history.Moment {
	i := slices.IndexFunc(kills, func(kill history.Moment) bool {
		killed := killedAt(h, kill)
		isHit := func(op *history.Op) bool { return slices.Contains(killed, op.Node) }
		return slices.ContainsFunc(a.Ops, isHit)
	})
	return &kills[max(i, 0)]
}

// killsOf returns the kills of any node between the operations of an anomaly, and says where they
// lie. The final reads take part in some anomalies that do not list them, and an anomaly that lists
// nothing else concerns the whole load.
func killsOf(h *history.History, a checker.Anomaly) (kills []history.Moment, when string) {
	const beforeFinals = "Before the final reads"
	if len(a.Ops) == 0 {
		return nil, ""
	}
	from, to := math.MaxInt, 0
	for _, op := range a.Ops {
		// A reply may still be in flight when its sender is killed, so the invocation counts.
		from, to = min(from, op.Invoked.Index), max(to, op.Returned.Index)
	}
	if every(a.Ops, isFinal) {
		return killsWithin(h, -1, to), beforeFinals
	}
	if kills := killsWithin(h, from, to); len(kills) > 0 && len(a.Ops) > 1 {
		return kills, "Between these operations"
	}
	if restsOnFinalReads(h, a) {
		return killsWithin(h, from, math.MaxInt), beforeFinals
	}
	return nil, ""
}

func isFinal(op *history.Op) bool { return op.Phase == history.Final }

// restsOnFinalReads reports whether the final reads may show an anomaly that does not list them.
// The final value of a register tells which write came last, and that can close a cycle.
func restsOnFinalReads(h *history.History, a checker.Anomaly) bool {
	finals := where(h.Ops, isFinal)
	if slices.Contains(missingAtEnd, a.Name) {
		return len(finals) > 0
	}
	atEnd := map[int]int{}
	for _, op := range where(finals, succeeded) {
		for _, m := range microOps(op) {
			if value, isRegister := m.Value.(int); isRegister {
				atEnd[m.Key] = value
			}
		}
	}
	var accesses []isolation.MicroOp
	for _, op := range a.Ops {
		accesses = append(accesses, microOps(op)...)
	}
	return slices.ContainsFunc(accesses, func(last isolation.MicroOp) bool {
		value, isKnown := atEnd[last.Key]
		if !isKnown || last.F != isolation.Write || last.Value != value {
			return false
		}
		return slices.ContainsFunc(accesses, func(m isolation.MicroOp) bool {
			return m.Key == last.Key && m.Value != nil && m.Value != value
		})
	})
}

// killsWithin returns the kills of any node between two indexes of the history, in order.
func killsWithin(h *history.History, from, to int) (all []history.Moment) {
	for _, node := range h.Nodes {
		all = append(all, where(h.Kills(node), func(kill history.Moment) bool {
			return from < kill.Index && kill.Index < to
		})...)
	}
	slices.SortFunc(all, func(a, b history.Moment) int { return cmp.Compare(a.Index, b.Index) })
	return slices.Compact(all)
}

// killedAt returns the nodes that a kill has hit.
func killedAt(h *history.History, kill history.Moment) []string {
	return where(h.Nodes, func(node string) bool { return slices.Contains(h.Kills(node), kill) })
}

// killVerbs says what the faults do that are more than a kill.
var killVerbs = map[string]string{faultplan.PowerCut: "cut the power of", faultplan.Wipe: "wiped"}

func killLine(h *history.History, kill history.Moment, nodes ...string) string {
	verb := cmp.Or(killVerbs[faultOf(h, kill)], "killed")
	return fmt.Sprintf("the bench %s %s at %s", verb, listNodes(nodes), seconds(kill.Time))
}
