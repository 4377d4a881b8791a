package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/faults/faultplan"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/result"
)

// This file names the kills that lie between the operations of a finding. It states them as facts;
// only the rules in restarts.go blame one.

// NameKills returns a finding whose text also names the kills between its operations. It is for a
// history without a result to Explain, and does not say who killed: any tool may have written it.
func NameKills(h *history.History, f result.Finding) result.Finding {
	if f.Anomaly != nil {
		addKill(&f, killSentenceWith(passiveKillLine, h, *f.Anomaly, nil))
	}
	return f
}

// addKill appends a sentence to the text of a finding. A short screen may omit any line of the
// evidence, but shows the whole text.
func addKill(f *result.Finding, sentence string) {
	if sentence != "" {
		f.Kill = sentence
		f.Text += " " + sentence
	}
}

// killSentence names the kills that concern an anomaly, or returns "" if there are none. It names
// one, which a rule may have chosen, and counts them all.
func killSentence(h *history.History, a checker.Anomaly, chosen *history.Moment) string {
	return killSentenceWith(killLine, h, a, chosen)
}

// killSentenceWith is killSentence with a choice of words for the kill.
func killSentenceWith(
	word func(history.Kill) string, h *history.History, a checker.Anomaly, chosen *history.Moment,
) string {
	kills, when := killsOf(h, a)
	if chosen != nil && !slices.Contains(kills, *chosen) {
		kills, when = []history.Moment{*chosen}, "Earlier"
	}
	if len(kills) == 0 {
		return ""
	}
	kill := *cmp.Or(chosen, nearestKill(h, a, kills))
	text := fmt.Sprintf("%s, %s", when, word(h.KillAt(kill)))
	if len(kills) > 1 {
		text += fmt.Sprintf(" (one of %d kills)", len(kills))
	}
	return text + "."
}

// nearestKill returns the first of some kills that has hit the node of an anomaly's operation, or
// else the first of all.
func nearestKill(h *history.History, a checker.Anomaly, kills []history.Moment) *history.Moment {
	involved := nodesOf(a.Ops)
	isInvolved := func(node string) bool { return slices.Contains(involved, node) }
	i := slices.IndexFunc(kills, func(kill history.Moment) bool {
		return slices.ContainsFunc(h.KillAt(kill).Nodes, isInvolved)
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
	for _, kill := range h.AllKills() {
		if from < kill.Index && kill.Index < to {
			all = append(all, kill.Moment)
		}
	}
	return all
}

// killVerbs says what each kind of kill does.
var killVerbs = map[string]struct{ active, passive string }{
	faultplan.Kill:     {"killed", "killed"},
	faultplan.PowerCut: {"cut the power of", "cut off from power"},
	faultplan.Wipe:     {"wiped", "wiped"},
}

// killLine describes a kill of the test that the bench has just run.
func killLine(k history.Kill) string {
	verb := killVerbs[k.Fault].active
	return fmt.Sprintf("the bench %s %s at %s", verb, listNodes(k.Nodes), seconds(k.Time))
}

// passiveKillLine describes a kill in a history that the bench only reads.
func passiveKillLine(k history.Kill) string {
	was := "was"
	if len(k.Nodes) > 1 {
		was = "were"
	}
	verb := killVerbs[k.Fault].passive
	return fmt.Sprintf("%s %s %s at %s", listNodes(k.Nodes), was, verb, seconds(k.Time))
}
