package systemtest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/checker/counters"
	"maelraft/internal/bench/checker/isolation"
	"maelraft/internal/bench/checker/logs"
	"maelraft/internal/bench/checker/sets"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/workload/benchtest"
	"maelraft/internal/bench/workload/txn"
	"maelraft/internal/bench/workload/uniqueids"
	"maelraft/internal/testkit/short"
)

// A specimen is a node in a test, and what the checker must say with every seed.
type specimen struct {
	name    string
	node    func(*sketch)
	options Flags // those that differ from specimenOptions
	// official lists the verdicts that Maelstrom may give. nil allows any.
	official []checker.Verdict
	// found has anomalies that the strict check must find. Without any, its verdict must be valid.
	found []string
	// says matches the text of the result.
	says string
	// check, if not nil, makes further checks.
	check func(*testing.T, checker.Result)
	// slow is the reason to skip the node in a short run, or "".
	slow string
}

var (
	accepted  = []checker.Verdict{checker.Valid}
	rejected  = []checker.Verdict{checker.Invalid}
	undecided = []checker.Verdict{checker.Unknown}
)

var (
	specimenOptions = Flags{NodeCount: 3, TimeLimit: 1, Rate: 60, Latency: 10, ClientTimeout: 0.2}

	badLinks    = Flags{Nemesis: "partition,duplicate", NemesisInterval: 0.4, TimeLimit: 2, Rate: 30}
	badMachines = badLinks.With(Flags{Nemesis: "partition,duplicate,kill"})
	oneBusyNode = Flags{NodeCount: 1, Concurrency: "8", KeyCount: 3, Rate: 200, TimeLimit: 0.5}
	longer      = Flags{TimeLimit: 3}
	withQuirks  = Flags{MaelstromQuirks: true}
)

// rareDefect is a reason for specimen.slow.
const rareDefect = "the defect shows with every seed only in long runs"

// underModel returns the options of oneBusyNode for transactions.
func underModel(m isolation.Model) Flags {
	return oneBusyNode.With(Flags{ConsistencyModels: string(m)})
}

var broadcastSpecimens = []specimen{
	{name: "correct", node: floodingUntilAcknowledged, options: badLinks, official: accepted},
	{
		name: "forwards once", node: floodingOnce, options: badLinks.With(Flags{Topology: "line"}),
		found: []string{sets.Lost},
	},
	{
		name: "forwards only for clients", node: oneHop.node,
		found: []string{sets.Lost},
		says:  `n\d has these neighbors \(--topology grid\): n`,
	},
	{
		name: "stores duplicates", node: keepingDuplicates,
		official: accepted, found: []string{sets.Duplicate},
	},
	{name: "a sentinel", node: withSentinel, official: accepted, found: []string{sets.Phantom}},
	{name: "a new topology", node: rebuilding, official: rejected, found: []string{sets.Lost}},
}

var setSpecimens = []specimen{
	{
		name: "correct", node: mendedSketch(setInMemory), options: badMachines.With(withDirectory),
		official: accepted,
	},
	{name: "no disk", node: setInMemory, options: badMachines, found: []string{sets.Lost}},
	{name: "a deaf node", node: setWithDeafNode, found: []string{sets.Lost}},
	{
		// One add in 20 repeats an element.
		name: "a list", node: setAsList, options: Flags{NodeCount: 1, Rate: 300},
		found: []string{sets.Duplicate},
	},
	{name: "replaces its set", node: growingSet(replaceSet), found: []string{sets.Forgotten}},
}

// seldomWriting has so many nodes that seq-kv with quirks moves some back to an older state.
var seldomWriting = Flags{NodeCount: 80, Concurrency: "1n", Latency: 1, TimeLimit: 10, Rate: 100}

var counterSpecimens = []specimen{
	{name: "gossip", node: countPerNode, options: badLinks, official: accepted},
	{name: "seq-kv", node: restartableCounter, options: badMachines, official: accepted},
	{
		name: "no cas", node: overwritingCounter, options: Flags{Latency: 20, Rate: 100},
		official: rejected, found: []string{counters.Lost},
	},
	{
		name: "add repeated", node: repeatingCounter,
		official: rejected, found: []string{counters.Twice},
	},
	{
		name: "adds the counts", node: gossiped(sumOf, wholeDelta),
		official: rejected, found: []string{counters.Twice, counters.OutOfReach},
	},
	{
		name: "cache", node: cachingCounter, options: Flags{NodeCount: 5},
		official: rejected, found: []string{counters.Lost}, check: checkStaleFinalReads,
	},
	{
		name: "stale read", node: plainRead, options: Flags{NodeCount: 12, Latency: 1},
		official: rejected, found: []string{counters.Lost}, check: checkStaleFinalReads,
	},
	{
		name: "falls with quirks", node: plainRead, options: seldomWriting.With(withQuirks),
		found: []string{counters.Fell}, slow: "it needs 80 nodes and 1,000 operations",
	},
	{
		name: "does not fall without", node: plainRead, options: seldomWriting,
		found: []string{counters.Lost}, slow: "it needs 80 nodes and 1,000 operations",
		check: func(t *testing.T, r checker.Result) {
			if r.Strict.Counts[counters.Fell] > 0 {
				t.Errorf("the strict check finds %v", r.Strict.Counts)
			}
		},
	},
}

// checkStaleFinalReads requires a loss for each final read that Maelstrom rejects. The nodes also
// disagree, unless all are equally stale.
func checkStaleFinalReads(t *testing.T, r checker.Result) {
	stale, found := r.Official.Counts[counters.WrongSum], r.Strict.Counts
	if found[counters.Lost] != stale || stale < 5 && found[counters.Disagree] == 0 {
		t.Errorf("%d nodes are stale, but the strict check finds %v", stale, found)
	}
}

var signedCounterSpecimens = []specimen{
	{name: "gossip", node: twoCountsPerNode, options: badLinks, official: accepted},
	{name: "seq-kv", node: restartableCounter, options: badMachines, official: accepted},
	{
		name: "maximum of signed counts", node: countPerNode,
		official: rejected, found: []string{counters.WrongSum},
	},
}

var idSpecimens = []specimen{
	{name: "correct", node: mendedSketch(startingOver), options: badMachines, official: accepted},
	{
		name: "objects", node: objectIDs,
		official: undecided, says: `cannot order ids that are objects`,
	},
	{name: "counter", node: counting, official: rejected, found: []string{uniqueids.Duplicate}},
	{name: "clock", node: tellingTime, official: rejected, found: []string{uniqueids.Duplicate}},
	{
		name: "restart", node: startingOver, options: badMachines,
		official: rejected, found: []string{uniqueids.Duplicate}, says: `had been killed`,
	},
	{name: "null", node: oneNullID, found: []string{checker.MalformedReply}},
	{
		name: "null with quirks", node: oneNullID, options: withQuirks,
		official: accepted, found: []string{checker.MalformedReply},
	},
}

// Maelstrom's analysis gives up on an empty list for a key that never has any messages.
var notRejected = slices.Concat(accepted, undecided)

var logSpecimens = []specimen{
	{name: "correct", node: keptInLinKV, options: badMachines, official: accepted},
	{
		name: "no cas", node: inKey("lin-kv", storeWithWrite), options: oneBusyNode,
		official: rejected, found: []string{logs.InconsistentOffsets},
	},
	{
		name: "resends", node: resendingLog, options: oneBusyNode,
		official: rejected, found: []string{logs.Duplicate},
	},
	{
		name: "exclusive polls", node: exclusivePolls, options: oneBusyNode,
		official: rejected, found: []string{logs.PollSkip},
	},
	{
		name: "local commits", node: localCommits, options: Flags{KeyCount: 2, Rate: 300},
		official: accepted, found: []string{logs.LostCommit}, slow: rareDefect,
	},
	{
		name: "early offsets", node: earlyOffsets, options: oneBusyNode.With(longer),
		official: rejected, found: []string{logs.IntPollSkip}, slow: rareDefect,
	},
	{name: "empty lists", node: emptyLists, options: oneBusyNode, official: notRejected},
	{name: "null lists", node: nullLists, options: oneBusyNode, official: notRejected},
	{
		name: "null lists with quirks", node: nullLists, options: oneBusyNode.With(withQuirks),
		official: notRejected,
	},
	{
		name: "null maps", node: nullMaps, options: oneBusyNode,
		found: []string{checker.MalformedReply},
	},
	{
		name: "null maps with quirks", node: nullMaps, options: oneBusyNode.With(withQuirks),
		official: notRejected, found: []string{checker.MalformedReply},
	},
}

var listSpecimens = []specimen{
	{name: "correct", node: keptInLinKV, options: badMachines, official: accepted},
	{
		name: "aborts", node: mendedSketch(onSnapshots(false)), options: oneBusyNode,
		official: accepted,
	},
	{
		name: "no cas", node: inKey("lin-kv", storeWithWrite), options: oneBusyNode.With(longer),
		official: rejected, found: []string{isolation.LostUpdate, isolation.IncompatibleOrder},
		slow: rareDefect,
	},
	{
		name: "lags", node: laggingLists, options: oneBusyNode,
		official: rejected, found: []string{isolation.ReadSkew + isolation.Realtime},
	},
	{
		name: "lags, as the model allows", node: laggingLists,
		options: underModel(isolation.Serializable), official: accepted,
	},
	{
		name: "snapshots", node: onSnapshots(false),
		options:  underModel(isolation.Serializable).With(longer),
		official: rejected, found: []string{isolation.WriteSkew}, slow: rareDefect,
	},
	{
		name: "snapshots, as the model allows", node: onSnapshots(false),
		options: underModel(isolation.SnapshotIsolation), official: accepted,
	},
}

var readCommitted = Flags{ConsistencyModels: string(isolation.ReadCommitted)}

var registerSpecimens = []specimen{
	{name: "correct", node: keptInLinKV, options: badMachines, official: accepted},
	{
		name: "aborts", node: mendedSketch(onSnapshots(true)), options: oneBusyNode,
		official: accepted,
	},
	{
		name: "gossip", node: registersReplica(gossiping), options: badLinks.With(readCommitted),
		official: accepted,
	},
	{
		name: "alone", node: unreplicated, options: readCommitted,
		official: accepted, found: []string{txn.Disagree},
	},
	{name: "alone, strict", node: unreplicated, official: rejected, found: []string{txn.Disagree}},
	{
		name: "no lock", node: interleaving(slowMemory),
		options: underModel(isolation.ReadCommitted).With(Flags{
			Rate: 1000, TimeLimit: 0.1, MaxTxnLength: 8,
		}),
		official: rejected, found: []string{isolation.IntermediateRead},
	},
	{
		name: "abort keeps the writes", node: abortedReads(5),
		options:  underModel(isolation.ReadCommitted),
		official: rejected, found: []string{isolation.AbortedRead},
	},
	{
		// Only the last write to a key has a known order, so keys must be replaced quickly.
		name: "a time for each write", node: dirtyWrites(promptly),
		options: Flags{
			ConsistencyModels: string(isolation.ReadUncommitted), NodeCount: 2,
			MaxTxnLength: 16, MaxWritesPerKey: 2, KeyCount: 4, Rate: 300,
		},
		official: accepted, found: []string{isolation.DirtyWrite}, slow: rareDefect,
	},
}

// TestCatalog runs each correct node with 100 seeds and each faulty one with 20, if -all-seeds is
// set. TestToys has the nodes of lin-kv, and TestForwardingLoopIsDetected one that floods.
func TestCatalog(t *testing.T) {
	t.Parallel()
	for workload, specimens := range map[string][]specimen{
		"broadcast": broadcastSpecimens, "g-set": setSpecimens,
		"g-counter": counterSpecimens, "pn-counter": signedCounterSpecimens,
		"unique-ids": idSpecimens, "kafka": logSpecimens,
		"txn-list-append": listSpecimens, "txn-rw-register": registerSpecimens,
	} {
		for _, s := range specimens {
			t.Run(workload+"/"+s.name, func(t *testing.T) {
				if s.slow != "" {
					short.Skip(t, s.slow)
				}
				t.Parallel()
				for seed := range s.seeds() {
					o := Flags{Workload: workload, Seed: seed + 1}
					t.Run(fmt.Sprint("seed ", o.Seed), func(t *testing.T) { s.test(t, o) })
				}
			})
		}
	}
}

func (s specimen) seeds() uint64 {
	if s.found == nil && s.options.Nemesis != "" {
		return short.Runs(benchtest.Seeds(100))
	}
	return short.Runs(benchtest.Seeds(20))
}

func (s specimen) test(t *testing.T, o Flags) {
	o = options.Default().With(specimenOptions).With(o).With(s.options)
	test := Request{Flags: o}.Preview()
	test.Load.Settle = min(test.Load.Settle, 3*time.Second) // gossip costs CPU time
	r := runLight(t, test, mistake{node: s.node, options: o}.launcher())
	want := checker.Valid
	if s.found != nil {
		want = checker.Invalid
	}
	isMissed := func(name string) bool { return r.Strict.Counts[name] == 0 }
	if r.Strict.Verdict != want || slices.ContainsFunc(s.found, isMissed) {
		t.Errorf("strictly %s with %v, want %q", r.Strict.Verdict, r.Strict.Counts, s.found)
	}
	if s.official != nil && !slices.Contains(s.official, r.Official.Verdict) {
		t.Errorf("officially %s with %v, want %s", r.Official.Verdict, r.Official.Counts, s.official)
	}
	if s.says != "" && !matches(s.says, fmt.Sprint(r.Strict.Anomalies, r.Official.Doubts)) {
		t.Errorf("want %q, got %v %v", s.says, r.Strict.Anomalies, r.Official.Doubts)
	}
	if s.check != nil {
		s.check(t, r)
	}
}
