package systemtest

import (
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/faults"
	"maelraft/internal/bench/series"
	"maelraft/internal/testkit/short"
)

var luckSeeds = flag.Int("luck-seeds", 0, "run TestLuck with so many seeds, and print its table")

// A luckTest selects a test of a challenge.
type luckTest int

const (
	partitionTest luckTest = iota
	endOfLoad              // the test with partitions, with 2 s of load
	addedTest              // the test for dirty writes
)

// A luckRow is a node in a challenge, and the share of its runs that may pass.
type luckRow struct {
	challenge, about string
	node             func(*sketch)
	least, most      float64
	test             luckTest
}

func faultyRow(challenge, about string, node func(*sketch)) luckRow {
	return luckRow{challenge, "faulty: " + about, node, 0, 0.02, partitionTest}
}

func correctRow(challenge, about string, node func(*sketch)) luckRow {
	return luckRow{challenge, "correct: " + about, node, 1, 1, partitionTest}
}

// luckyRow is a faulty node that the challenge is not sure to find.
func luckyRow(challenge, about string, node func(*sketch)) luckRow {
	return luckRow{challenge, "faulty: " + about, node, 0, 1, partitionTest}
}

func rowsIn(test luckTest, rows ...luckRow) []luckRow {
	for i := range rows {
		rows[i].test = test
	}
	return rows
}

func replicaRows(challenge string, replica func(sender) func(*sketch)) []luckRow {
	return []luckRow{
		faultyRow(challenge, "sends once", replica(retrying(0))),
		faultyRow(challenge, "retries 3 times, 1 s apart", replica(retrying(3))),
		correctRow(challenge, "backs off from 0.25 s to 4 s", replica(backingOff(4*time.Second))),
		correctRow(challenge, "gossips every 2 s", replica(gossiping)),
	}
}

// luckRows has no 3e, whose test with partitions is that of 3d.
var luckRows = slices.Concat(
	[]luckRow{faultyRow("2", "asks n0 once", centralIDs), correctRow("2", "asks nobody", ownIDs)},
	replicaRows("3c", broadcastReplica),
	[]luckRow{
		faultyRow("3c", "retries 5 times, 1 s apart", broadcastReplica(retrying(5))),
		faultyRow("3c", "sends all its messages with each new one", broadcastReplica(repeating)),
		luckyRow("3c", "retries 10 times, 1 s apart", broadcastReplica(retrying(10))),
		luckyRow("3c", "backs off without a limit", broadcastReplica(backingOff(time.Hour))),
	},
	replicaRows("3d", broadcastReplica),
	replicaRows("4", counterReplica),
	rowsIn(endOfLoad,
		faultyRow("4", "reads `seq-kv` once", plainRead),
		faultyRow("4", "reads a key for each node", keyPerNode("seq-kv")),
		faultyRow("4", "reads twice", twoReads),
		faultyRow("4", "writes a constant before it reads", constantWrite),
		faultyRow("4", "confirms a read with an unchanging `cas`", unchangingCAS),
		correctRow("4", "writes a new value before it reads", counterInSeqKV),
		correctRow("4", "also pauses 0.1 s after a failed `cas`", pausingCounter),
		correctRow("4", "polls `seq-kv` every 5 s", pollingCounter),
		correctRow("4", "holds a lock in `seq-kv`", lockingCounter),
	),
	replicaRows("6b", registersReplica),
	replicaRows("6c", registersReplica),
	rowsIn(addedTest,
		faultyRow("6b", "dirty writes", dirtyWrites(backingOff(4*time.Second))),
		faultyRow("6c", "dirty writes", dirtyWrites(backingOff(4*time.Second))),
		luckyRow("6c", "dirty writes, sent only every 2 s", dirtyWrites(gossiping)),
		faultyRow("6c", "dirty reads of aborted writes", abortedReads(100)),
		faultyRow("6c", "dirty reads of intermediate writes", intermediateReads),
		correctRow("6b", "whole transactions, sent at once",
			registersReplica(backingOff(4*time.Second))),
		correctRow("6c", "whole transactions, sent every 2 s", registersReplica(gossiping)),
	),
)

// testWithPartitions returns the options of that test of a challenge.
func testWithPartitions(t *testing.T, challenge string, o Request, given ...string) Request {
	t.Helper()
	for _, test := range testsOf(t, challenge, o, given...) {
		if test.Preview().Faults.Has(faults.Partition) {
			test.Added.Answers, test.Added.Narrate = false, nil // it runs alone
			return test
		}
	}
	t.Fatalf("--challenge %s has no partitions", challenge)
	return Request{}
}

// passes counts the valid runs with the seeds from 1 on.
func (row luckRow) passes(t *testing.T, o Request, seeds int) (valid int) {
	for seed := range uint64(seeds) {
		o.Seed = seed + 1
		synctest.Test(t, func(t *testing.T) {
			r, err := series.Test(onMachine(t.Context(), launchSketch(row.node)), o, io.Discard)
			defer os.RemoveAll(r.Store)
			if err != nil || r.Verdict == checker.Unknown {
				t.Fatalf("seed %d: %v, %q", o.Seed, err, r.Reasons)
			}
			if take(t, "1", o, replaying(r)).grades.Verdict() == checker.Valid { // it has no target
				valid++
			}
		})
	}
	return valid
}

// heavy lists the challenges whose runs take seconds of CPU time at their own rate.
var heavy = []string{"2", "3d", "6b", "6c"}

func (row luckRow) options(t *testing.T) Request {
	o := testWithPartitions(t, row.challenge, toyOptions(t, 0))
	switch {
	case row.test == addedTest:
		all := testsOf(t, row.challenge, toyOptions(t, 0))
		return all[len(all)-1]
	case row.test == endOfLoad:
		o.TimeLimit = 2
	case slices.Contains(heavy, row.challenge):
		o.Rate /= 10
	}
	return o
}

// TestLuck counts how often faulty and correct nodes pass a test of the challenges. With
// -luck-seeds, it prints the table of results/tester.md.
func TestLuck(t *testing.T) {
	short.SkipLong(t, "it plays whole challenges")
	t.Parallel()
	seeds, table := max(*luckSeeds, 1), make([]string, len(luckRows))
	t.Cleanup(func() { fmt.Print(strings.Join(table, "")) })
	for i, row := range luckRows {
		t.Run(row.challenge+" "+row.about, func(t *testing.T) {
			t.Parallel()
			o := row.options(t)
			o.MessagesLimit = 0
			valid := row.passes(t, o, seeds)
			if share := float64(valid) / float64(seeds); share < row.least || share > row.most {
				t.Errorf("%d of %d runs are valid", valid, seeds)
			}
			if *luckSeeds == 0 {
				return
			}
			o.Added.LastCut, o.Added.Staleness = false, false
			without := ""
			if row.least == 0 && row.test != addedTest {
				without = fmt.Sprint(row.passes(t, o, seeds))
			}
			table[i] = fmt.Sprintf("| %s | %s | %d | %s |\n",
				row.challenge, row.about, valid, without)
		})
	}
}
