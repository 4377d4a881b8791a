package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/result"
	"maelraft/internal/bench/result/subject"
)

// impasse is a scenario that was not reached, with the messages up to the point where it stopped.
type impasse struct {
	*run
	t        *traffic
	scenario *result.Scenario
	// from and to limit the wait that failed, or else the last attempt.
	from, to time.Duration
	// all has the messages of Raft up to the end of that period, and during those in it.
	all, during raftMessages
}

// impasses lists what can keep the nodes from going on.
var impasses = []func(impasse) explanation{
	votesNotAnswered, winnerSilent, campaignsInStep, voteNeverFreed, leaderNotDeposed,
	sameRequestRejected, writeNotServed, timerNotRestarted, noCampaign,
}

// scenarioNotReached says what the nodes did while the bench waited for them.
func scenarioNotReached(r *run, f result.Finding) explanation {
	s := r.scenarioOf(f)
	if s == nil || s.Skipped || s.Unreadable != "" {
		return explanation{}
	}
	if s.To == 0 && s.WaitTo == 0 {
		return explanation{} // there is no period to examine
	}
	t := r.traffic()
	if !t.complete || r.isDisturbed() {
		return explanation{}
	}
	if len(t.ofRaft()) == 0 {
		return r.explainNoRaft()
	}
	i := impasse{run: r, t: t, scenario: s, from: s.From, to: s.To}
	var seen []string
	if s.WaitTo > 0 {
		i.from, i.to = s.WaitFrom, s.WaitTo
		seen = i.describeWait()
	}
	i.all = t.ofRaft().sent(beginning, i.to)
	i.during = i.all.sent(i.from, i.to)
	for _, explain := range impasses {
		if e := explain(i); e.advice != "" && (e.atAnySpeed || r.result.Busy == "") {
			e.evidence = append(e.evidence, seen...)
			return e
		}
	}
	if r.result.Busy != "" {
		return explanation{evidence: seen, advice: "Run the test again: " + r.result.Busy + "."}
	}
	return explanation{evidence: seen}
}

// scenarioOf returns the scenario that a finding is about, or nil. If no scenario was reached, the
// verdict rests on that, and its finding stands for the first of them.
func (r *run) scenarioOf(f result.Finding) *result.Scenario {
	if !f.Subject.Is(subject.Of(subject.Scenario, "")) {
		return f.Scenario
	}
	for i, s := range r.result.Scenarios {
		if !s.Skipped {
			return &r.result.Scenarios[i]
		}
	}
	return nil
}

// isDisturbed reports whether something other than the nodes' algorithm has removed messages.
func (r *run) isDisturbed() bool {
	return r.failure != nil || slices.ContainsFunc(r.result.Violations,
		func(v *protocol.Violation) bool { return !v.Mild })
}

// noRaftMessages explains the verdict of --raft on nodes that have sent no message of Raft.
func noRaftMessages(r *run, f result.Finding) explanation {
	raft := r.result.Raft
	if raft == nil || !raft.Counts || raft.Messages > 0 || raft.Unreadable != "" {
		return explanation{}
	}
	if f.Verdict != checker.Invalid || f.Name != "" || len(f.Wrong) > 0 || r.isDisturbed() {
		return explanation{}
	}
	return r.explainNoRaft()
}

// longTimeout is longer than any election timeout that the bench expects.
const longTimeout = 5 * time.Second

func (r *run) explainNoRaft() explanation {
	t := r.traffic()
	sent := t.betweenNodes()
	e := explanation{evidence: []string{"the nodes sent each other " + describeTypes(sent)}}
	hadTime := slices.ContainsFunc(r.result.Scenarios, func(s result.Scenario) bool {
		return s.WaitTo >= longTimeout
	})
	if t.complete && len(sent) == 0 && hadTime && len(r.stalls) == 0 {
		e.atAnySpeed = true
		e.advice = "Start an election timer after init. When it fires, send request_vote to " +
			"the other nodes, as 'maelraft help raft-election' shows."
	}
	return e
}

// describeWait says what the awaited nodes sent during the wait.
func (i impasse) describeWait() (all []string) {
	period := fmt.Sprintf("from %s to %s, ", seconds(i.from), seconds(i.to))
	for _, node := range i.scenario.Awaited {
		all = append(all, period+node+" sent "+describeTypes(between(i.t.from[node], i.from, i.to)))
	}
	if len(all) == 0 {
		sent := between(i.t.betweenNodes(), i.from, i.to)
		all = []string{period + "the nodes sent each other " + describeTypes(sent)}
	}
	return all
}

// maxTypes is how many types of messages a line of evidence names.
const maxTypes = 4

// describeTypes counts messages by type, the most frequent first.
func describeTypes(all []*message) string {
	counts := map[string]int{}
	for _, m := range all {
		counts[m.kind()]++
	}
	kinds := slices.Sorted(maps.Keys(counts))
	slices.SortStableFunc(kinds, func(a, b string) int { return counts[b] - counts[a] })
	var parts []string
	for _, kind := range kinds[:min(len(kinds), maxTypes)] {
		parts = append(parts, fmt.Sprint(counts[kind], " ", kind))
	}
	switch {
	case len(kinds) == 0:
		return "nothing"
	case len(kinds) > maxTypes:
		parts = append(parts, "and others")
	}
	return strings.Join(parts, ", ")
}
