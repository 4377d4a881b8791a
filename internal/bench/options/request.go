package options

import (
	"slices"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options/spec"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/raft/scenario"
	"maelraft/internal/bench/result"
)

const intervalFlag = "--nemesis-interval"

// Request is a test as it was asked for. Its methods return changed copies.
type Request struct {
	Flags
	Added Additions

	plan planFile // see ReadPlan
}

// Additions is all that a command, a series of tests or the Maelstrom mode adds to the flags of one
// test. The zero value adds nothing.
type Additions struct {
	// Caller becomes part of the description as it is.
	spec.Caller
	// AsMaelstrom selects the official tool's launcher, phases, rules, output and store.
	AsMaelstrom bool
	// Purpose says what the test is for, one topic per line, before its other conditions.
	Purpose []string
	// LastCut gives a test with partitions a last one that outlasts the load.
	LastCut bool
	// Staleness makes seq-kv as stale as it may be at the end of the load.
	Staleness bool
	// CutsPower makes each kill of a scenario a power cut.
	CutsPower bool
	// Scenario, if not nil, is the scenario of a lesson, which --scenario need not offer.
	Scenario *scenario.Scenario

	// hasInterval is set if the user has typed --nemesis-interval, perhaps with its default value.
	hasInterval bool
	// repeat is the basis of the command that repeats the test; nil means maelraft test.
	repeat *baseCommand
}

// With is [Flags.With] for the flags of a request.
func (o Request) With(more Flags, keep ...string) Request {
	o.Flags = o.Flags.With(more, keep...)
	return o
}

// WithDefaults returns the request with the defaults of the command line that depend on --scenario
// and on the plan, which must have been read. given lists the flags that the user has typed.
func (o Request) WithDefaults(given []string) Request {
	o.Added.hasInterval = slices.Contains(given, intervalFlag)
	if o.NemesisPlan != "" {
		o = o.With(Flags{TimeLimit: o.secondsForPlan()}, given...)
	}
	if o.Scenario != "" {
		o = o.With(Flags{NodeCount: ScenarioNodes, TimeLimit: scenarioSeconds}, given...)
	}
	return o
}

// The last cut of a challenge covers the end of the load, so that it drops updates and no later
// request makes a node send them again. It then continues, so that a few retries are dropped too.
// results/tester.md has its effect on faulty and on correct nodes.
const (
	lastCutBefore = 3 * time.Second
	lastCutAfter  = 3 * time.Second
)

// lastCut returns the cut that ends a challenge's test with partitions, or nil. The random
// partitions may heal early. The seed selects the node.
func (o Request) lastCut(settle time.Duration) *result.LastCut {
	nodes := o.nodeNames()
	if !o.Added.LastCut || !slices.Contains(o.faults(), faults.Partition) || len(nodes) < 2 {
		return nil
	}
	limit := seconds(o.TimeLimit)
	cut := &result.LastCut{
		Node: nodes[clock.Stream(o.Seed, "nemesis", "last cut").IntN(len(nodes))],
		At:   max(limit-lastCutBefore, limit/2),
	}
	if settle > 0 { // otherwise no final read could show what the cut has dropped
		cut.Outlasts = lastCutAfter
	}
	return cut
}

// staleBefore covers the last adds, so that no read of the load brings a node up to date. Old
// states during the whole load would starve a node that pauses after a failed cas.
const staleBefore = time.Second

// staleFrom returns the time from which a challenge makes seq-kv stale, or 0 if it does not.
func (o Request) staleFrom() time.Duration {
	if !o.Added.Staleness || o.MaelstromQuirks || o.NoServices || len(o.Cluster) > 0 {
		return 0
	}
	limit := seconds(o.TimeLimit)
	return max(limit-staleBefore, limit/2)
}

// judgesSafetyOnly reports whether this is a test of the course under faults. Whether the nodes
// serve requests then depends on their timeouts, which are the student's choice.
func (o Request) judgesSafetyOnly() bool {
	return len(course.Find(o.Added.Challenge)) > 0 && len(o.faults()) > 0
}
