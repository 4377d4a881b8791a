package series

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"maelraft/internal/base/suggest"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/raft/course"
	"maelraft/internal/bench/store"
)

// flags keeps the tables of this package readable.
type flags = options.Flags

// challenge is one of the Gossip Glomers, Fly.io's course in distributed systems.
type challenge struct {
	name, about string
	// options are set by the course. Other options have Maelstrom's defaults.
	options flags
	// again has the additional options of a second test, which only has to be valid.
	again   flags
	targets []target
	// baseline names a challenge whose measurements this one must improve on.
	baseline string
	// stale means that the challenge is about stale reads from seq-kv.
	stale bool
	// dirtyWrites has the options of a last test that the course lacks, or is nil.
	dirtyWrites *flags
}

// target is a measurement that a challenge sets a goal for.
type target struct {
	name, unit string
	figure     func(store.Result) (float64, bool)
	below      float64 // exclusive upper limit; 0 means that users compare with their earlier result
	fewer      bool    // in that comparison, lower is better
	total      bool    // the value must be 1
	latency    string  // the checker's name for the figure, if it is a latency
}

var (
	messagesPerOp = target{name: "messages per operation", figure: messagesPerOperation, fewer: true}
	medianLatency = latencyTarget("median", sets.MedianLatency)
	maxLatency    = latencyTarget("maximum", sets.MaxLatency)
	okShare       = target{name: "share of requests that succeeded", figure: shareOK}
	allOK         = target{name: okShare.name, figure: shareOK, total: true}
)

func messagesPerOperation(r store.Result) (float64, bool) {
	return r.Figures.ServersPerInvocation, r.Figures.Operations.Total > 0
}

func shareOK(r store.Result) (float64, bool) {
	return r.Figures.OKShare, r.Figures.Operations.Total > 0
}

// checked returns an accessor for a measurement of the workload's checker.
func checked(name string) func(store.Result) (float64, bool) {
	return func(r store.Result) (float64, bool) { return r.Checked.Figure(name) }
}

// under returns a target with a limit.
func (t target) under(limit float64) target {
	t.below = limit
	return t
}

// Options that several challenges share.
var (
	partitions = flags{Nemesis: faults.Partition}
	always     = flags{Availability: "total", Nemesis: faults.Partition}
	fiveNodes  = flags{Workload: "broadcast", NodeCount: 5, TimeLimit: 20, Rate: 10}
	manyNodes  = flags{Workload: "broadcast", NodeCount: 25, TimeLimit: 20, Rate: 100, Latency: 100}
	twoLogs    = flags{
		Workload: "kafka", NodeCount: 2, Concurrency: "2n", TimeLimit: 20, Rate: 1000,
	}
)

// challenges lists all challenges in order. 6c runs with partitions here, although the course's
// command does not: it spells --nemesis with a typographic dash, so the flag has no effect.
var challenges = []challenge{
	{
		name: "1", about: "echo",
		options: flags{Workload: "echo", NodeCount: 1, TimeLimit: 10},
	},
	{
		name: "2", about: "unique ids", targets: []target{allOK},
		options: flags{
			Workload: "unique-ids", NodeCount: 3, TimeLimit: 30, Rate: 1000,
		}.With(always),
	},
	{
		name: "3a", about: "broadcast, one node",
		options: flags{Workload: "broadcast", NodeCount: 1, TimeLimit: 20, Rate: 10},
	},
	{name: "3b", about: "broadcast, five nodes", options: fiveNodes},
	{name: "3c", about: "broadcast under partitions", options: fiveNodes.With(partitions)},
	{
		name: "3d", about: "efficient broadcast, part one", options: manyNodes, again: partitions,
		targets: []target{messagesPerOp.under(30), medianLatency.under(400), maxLatency.under(600)},
	},
	{
		name: "3e", about: "efficient broadcast, part two", options: manyNodes, again: partitions,
		targets: []target{messagesPerOp.under(20), medianLatency.under(1000), maxLatency.under(2000)},
	},
	{
		name: "4", about: "a counter that grows, kept in seq-kv", stale: true,
		options: flags{
			Workload: "g-counter", NodeCount: 3, TimeLimit: 20, Rate: 100,
		}.With(partitions),
	},
	{name: "5a", about: "logs, one node", options: twoLogs.With(flags{NodeCount: 1})},
	{
		name: "5b", about: "logs, two nodes, kept in lin-kv", options: twoLogs,
		targets: []target{messagesPerOp, okShare},
	},
	{
		name: "5c", about: "efficient logs: better than in 5b", options: twoLogs, baseline: "5b",
		targets: []target{messagesPerOp, okShare},
	},
	{
		name: "6a", about: "transactions, one node", targets: []target{allOK},
		options: transactions(1, "read-uncommitted").With(flags{Availability: "total"}),
	},
	{
		name: "6b", about: "transactions that are read uncommitted",
		options: transactions(2, "read-uncommitted"), again: always,
		dirtyWrites: overlapping("read-uncommitted"),
	},
	{
		name: "6c", about: "transactions that are read committed", targets: []target{allOK},
		options:     transactions(2, "read-committed").With(always),
		dirtyWrites: overlapping("read-committed"),
	},
}

func transactions(nodes int, model string) flags {
	return flags{
		Workload: "txn-rw-register", NodeCount: nodes, Concurrency: "2n", TimeLimit: 20, Rate: 1000,
		ConsistencyModels: model,
	}
}

// overlapping returns the options of a test for dirty writes. Those show only if two concurrent
// transactions are the last to write the same two keys, so it has long transactions, short-lived
// keys and a delay. It is brief, and so uses no more keys than the course's tests: a node may send
// its whole state in one line, and Maelstrom's Go library reads at most 64 KiB.
func overlapping(model string) *flags {
	o := transactions(2, model).With(flags{
		MaxTxnLength: 16, MaxWritesPerKey: 4, Latency: 5, Rate: 250, TimeLimit: 5,
	})
	return &o
}

// noHeavierThan returns o with at most the operations and the keys of limit. An added test is
// lighter than the course's, so a flag that lightens those could otherwise make it heavier.
func noHeavierThan(limit flags, o options.Request) options.Request {
	o.Rate, o.TimeLimit = min(o.Rate, limit.Rate), min(o.TimeLimit, limit.TimeLimit)
	o.MaxWritesPerKey = max(o.MaxWritesPerKey, limit.MaxWritesPerKey)
	return o
}

// allChallenges is the name that selects every challenge.
const allChallenges = "all"

// findChallenges returns the challenges that a name selects.
func findChallenges(name string) ([]challenge, error) {
	if name == allChallenges {
		return challenges, nil
	}
	names := []string{}
	for _, c := range challenges {
		if strings.EqualFold(c.name, name) {
			return []challenge{c}, nil
		}
		names = append(names, c.name)
	}
	return nil, &options.Error{
		Option: "--challenge " + name,
		Why: fmt.Sprintf("unknown challenge%s; the names are %s and %s, and for the Raft course %s",
			suggest.DidYouMean(name, slices.Concat(course.Names(), names)),
			strings.Join(names, ", "), allChallenges, strings.Join(course.Names(), ", ")),
	}
}

// tests returns the options of the challenge's tests. The flags in given, which the user typed,
// take precedence over the challenge's options, unless they would make an added test heavier.
func (c challenge) tests(o options.Request, given []string) []options.Request {
	all, defaults := c.apply(o, given), c.apply(plain(), nil)
	added := len(all)
	if c.dirtyWrites != nil && !o.MaelstromQuirks { // Maelstrom's rules ignore final values
		all = append(all, noHeavierThan(*c.dirtyWrites, o.With(*c.dirtyWrites, given...)))
		defaults = append(defaults[:added], plain().With(*c.dirtyWrites))
	}
	for i := range all {
		all[i].Added = o.OfChallenge(c.name, given, defaults[i].Flags)
		all[i].Added.Purpose = c.describe(i, all, i == added)
		all[i].Added.LastCut, all[i].Added.Staleness = true, c.stale
	}
	return all
}

// forDirtyWrites is the name of the verdict of the test that challenges 6b and 6c add.
const forDirtyWrites = "verdict of the test for dirty writes"

// verdictNames returns the name that the verdict of each of the tests has on the scorecard.
func (c challenge) verdictNames(o options.Request, given []string) []string {
	names := []string{"verdict"}
	for _, again := range c.apply(o, given)[1:] {
		names = append(names, "verdict with --nemesis "+again.Nemesis)
	}
	return append(names, forDirtyWrites)
}

// apply returns o with the challenge's options applied, except for the flags in keep.
func (c challenge) apply(o options.Request, keep []string) []options.Request {
	first := o.With(flags{Concurrency: "1n"}, keep...).With(c.options, keep...)
	if second := first.With(c.again, keep...); !reflect.DeepEqual(first.Flags, second.Flags) {
		return []options.Request{first, second}
	}
	return []options.Request{first}
}

// describe says what the i-th test of a challenge is for.
func (c challenge) describe(i int, tests []options.Request, added bool) []string {
	task := fmt.Sprintf("task     test %d of %d of --challenge %s: ", i+1, len(tests), c.name)
	if added {
		return []string{task + "dirty writes (maelraft adds this test)"}
	}
	lines := []string{task + c.about}
	var targets []string
	for _, t := range c.targets {
		targets = append(targets, t.String())
	}
	switch {
	case i > 0:
		lines = append(lines, "targets  correct results, with --nemesis "+tests[i].Nemesis)
	case len(targets) > 0:
		lines = append(lines, "targets  correct results; "+strings.Join(targets, "; "))
	}
	return lines
}

// String describes the goal.
func (t target) String() string {
	switch {
	case t.total:
		return t.name + ": all"
	case t.below > 0:
		return fmt.Sprintf("%s: below %g%s", t.name, t.below, t.unit)
	}
	return t.name + ": better than before"
}
