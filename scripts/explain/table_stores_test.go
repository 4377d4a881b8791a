package explain

import "slices"

// storeTable has the rows of logs, registers and transactions, and of nodes that keep their state
// in a service or lose it in a restart.
var storeTable = slices.Concat(dataTypeRows, serviceRows, restartRows)

// These match advice that several rows get.
const (
	reachOthers = `updates must reach the other nodes or a service`
	writeByCas  = `write with cas from the value that was read, and retry`
	moveAndCas  = `keep the value in lin-kv, update it with cas, and retry`
	moveKey     = `keep this key in lin-kv`
	storeIt     = `store it before you acknowledge it, and load it at the start`
)

// forWorkloads returns a copy of a row for each workload.
func forWorkloads(r row, workloads ...string) (all []row) {
	for _, workload := range workloads {
		one := r
		one.options = "-w " + workload + " " + r.options
		all = append(all, one)
	}
	return all
}

var dataTypeRows = []row{
	// Logs.
	{
		node: "kafka_local", options: "-w kafka --node-count 2",
		cause:    []string{`offset`, sendsNothing + `|independently|(its|their) own`},
		followed: []string{`between your read`},
		rule:     "keptLocally", advice: reachOthers,
	},
	{
		node: "kafka_no_cas", options: "-w kafka --node-count 2 --latency 20 --key-count 2",
		cause:    []string{`offset`, `\bcas\b`},
		followed: []string{`independently`, `instead of >=`},
		rule:     "overwritten", advice: writeByCas,
	},
	{
		node: "kafka_poll_skips", options: "-w kafka --node-count 1",
		cause: []string{`poll`, `after the (requested )?offset|>=|` +
			`off.by.one|inclusive|one too (late|high)`},
		followed: []string{`stored before you reply`, `reach the other nodes`, overwrites, useCas},
		rule:     "pollExcludesOffset", advice: `include that offset`,
	},
	{
		node: "kafka_local_commits", options: "-w kafka --node-count 2",
		cause:    []string{`commit`, `only (on|at|in)|(its|their) own|to itself|` + sendsNothing},
		followed: []string{`independently`, `instead of >=`},
		rule:     "commitKeptLocally", advice: `store them in lin-kv`,
	},
	{
		node: "kafka_commits_not_sent", options: "-w kafka --node-count 2",
		cause: []string{`lost-commit`},
		rule:  "commitKeptLocally", advice: `send them to the other nodes`,
	},
	{
		node: "kafka_sent_once", options: "-w kafka --node-count 2" + partitions,
		cause: []string{`unseen`, `dropped`},
		rule:  "sendNotSpread", advice: `resend each update until`,
	},
	{
		node: "kafka_swapped_pairs", options: "-w kafka --node-count 1",
		cause: []string{`swapped`},
		rule:  "pairsSwapped", advice: `\[offset, message\]`,
	},
	{
		node: "kafka_swapped_pairs", options: "-w kafka --node-count 1 --maelstrom-quirks",
		cause: []string{`swapped`},
		rule:  "pairsSwapped", advice: `\[offset, message\]`,
	},
	{
		// With so many keys, the clients poll only some.
		node: "kafka_lists_zero", options: "-w kafka --node-count 1 --key-count 40",
		cause: []string{`phantom-commit`},
		rule:  "zeroForNoCommit", advice: `omit such keys`,
	},

	// Registers.
	{
		node: "kv_local", options: "-w lin-kv --node-count 3",
		cause:    []string{sendsNothing + `|(its|their) own`},
		followed: []string{flush},
		rule:     "keptLocally", advice: reachOthers,
	},
	{
		node: "kv_no_cas", options: "-w lin-kv --node-count 1",
		cause:    []string{`\bcas\b`, `not.supported|error 10`},
		followed: []string{flush, tooBusy},
		rule:     "ownError", advice: `add a handler`,
	},
	{
		node: "kv_cas_unchecked", options: "-w lin-kv --node-count 1",
		cause:    []string{`\bcas\b`, `compar|"from"|error 22|no operation had written`},
		followed: []string{`stale state`, `lose a write`},
		rule:     "casNeverFails", advice: `must compare`,
	},
	{
		node: "kv_cas_as_write", options: "-w lin-kv --node-count 1",
		cause: []string{`none failed with error 22`},
		rule:  "casNeverFails", advice: `in one atomic step`,
	},
	{
		node: "kv_seq_kv", options: "-w lin-kv --node-count 3",
		cause:    []string{`seq-kv`, `stale|not linearizable`},
		followed: []string{`lose a write`, useCas},
		rule:     "staleService", advice: moveKey,
	},
	{
		node: "kv_waits_for_peer", options: "-w lin-kv --node-count 2",
		cause: []string{`deadlock|unanswered|wait(s|ed|ing)? for|no (reply|answer) from n\d|` +
			`n\d (never|did not) (answer|repl)\w* (to )?(n\d|it\b)`, `n0`, `n1`},
		followed: []string{flush},
	},

	// Transactions.
	{
		node: "append_wrong_reply", options: "-w txn-list-append --node-count 1", slow: true,
		cause:    []string{`answers r |repeats the txn`},
		followed: []string{`too few operations`, `message that was lost`},
	},
	{
		// A cas for each key isolates transactions only if they have a single step.
		// Under a stronger model, chance decides whether a lost append shows as a cycle.
		node: "append_key_by_key",
		options: "-w txn-list-append --key-count 2 --max-txn-length 1 " +
			"--consistency-models read-committed" + racing,
		cause: []string{overwrites}, followed: []string{`keys one by one`},
		rule: "overwritten", advice: writeByCas,
	},
	{
		node:    "append_sent_twice",
		options: "-w txn-list-append" + weakAndCut,
		cause:   []string{`nodes-disagree`},
		rule:    "writeNotSpread", advice: `keep sending until`,
	},
	{
		node:    "register_sent_once",
		options: "-w txn-rw-register" + weakAndCut,
		cause:   []string{`nodes-disagree`},
		rule:    "writeNotSpread", advice: `resend each update.* by timestamp`,
	},
	{
		node: "register_blind_writes",
		options: "-w txn-rw-register --consistency-models read-committed --key-count 2 " +
			"--concurrency 4n --rate 200 --node-count 2 --latency 5",
		cause:    []string{`G1[bc]`},
		followed: []string{useCas},
	},
	{
		node: "register_own_writes", options: "-w txn-rw-register --node-count 1",
		cause:    []string{`own (earlier )?write`},
		followed: []string{`same snapshot`, useCas},
	},
	{
		node:    "register_local",
		options: "-w txn-rw-register --node-count 2 --consistency-models read-committed",
		cause:   []string{sendsNothing},
		rule:    "keptLocally", advice: reachOthers,
	},
}

const (
	// racing makes the reads and writes of different requests overlap in a service. Each node has
	// one client, because the bench withholds advice if it cannot tell whose call it has seen. No
	// such row uses pn-counter, whose lost adds may cancel each other.
	racing = " --node-count 2 --concurrency 2 --latency 20"
	// weakAndCut retires keys during a partition. A copy has only one write, so that the bench
	// takes no other numbers for it.
	weakAndCut = " --node-count 2 --consistency-models read-committed --max-txn-length 1 " +
		"--key-count 2 --max-writes-per-key 4" + partitions
)

// updating are the workloads whose updates can be lost in a service, apart from the counters.
var updating = []string{
	"broadcast", "g-set", "kafka", "txn-list-append", "txn-rw-register", "unique-ids",
}

var serviceRows = slices.Concat(
	forWorkloads(row{
		node: "store_no_cas", options: racing,
		cause: []string{overwrites}, followed: []string{`keys one by one`},
		rule: "overwritten", advice: writeByCas,
	}, updating...),
	forWorkloads(row{
		node: "store_write_after_cas", options: racing,
		cause: []string{overwrites}, followed: []string{`create_if_not_exists lets`},
		rule: "overwritten", advice: writeByCas,
	}, "unique-ids"),
	forWorkloads(row{
		node: "store_created_by_write", options: "--node-count 2 --latency 100",
		cause: []string{overwrites},
		rule:  "overwritten", advice: `remove this plain write`,
	}, "g-set", "unique-ids"),
	forWorkloads(row{
		node: "store_sum_created_by_write", options: "--node-count 4 --latency 100",
		cause: []string{overwrites},
		rule:  "overwrittenCounter", advice: `remove this plain write`,
	}, "g-counter"),
	forWorkloads(row{
		node: "store_no_cas_seq_kv", options: racing,
		cause: []string{`seq-kv`},
		rule:  "overwritten", advice: moveAndCas,
	}, "g-set", "txn-list-append"),
	forWorkloads(row{
		node: "store_no_cas_lww_kv", options: racing,
		cause: []string{`lww-kv`},
		rule:  "overwritten", advice: moveAndCas,
	}, "unique-ids"),
	forWorkloads(row{
		node: "store_cas_ignored", options: racing,
		cause: []string{`although its cas failed`},
		rule:  "failedCASAcknowledged", advice: `read it again, and retry the cas`,
	}, updating...),
	forWorkloads(row{
		node: "store_cas_ignored_seq_kv", options: racing,
		cause: []string{`although its cas failed`},
		rule:  "failedCASAcknowledged", advice: moveAndCas,
	}, "g-set"),
	forWorkloads(row{
		node: "store_never_created", options: racing,
		cause: []string{`although its cas failed`},
		rule:  "failedCASAcknowledged", advice: `set create_if_not_exists\. after error 22`,
	}, "g-set"),
	forWorkloads(row{
		// With so many nodes, one of the final reads is stale.
		node: "store_seq_kv", options: "--node-count 9",
		cause: []string{`stale read`},
		rule:  "staleService", advice: moveKey,
	}, "broadcast", "g-set"),
	forWorkloads(row{
		node: "store_seq_kv", options: "--node-count 3",
		cause: []string{`stale read`},
		rule:  "staleService", advice: moveKey,
	}, "txn-list-append", "txn-rw-register"),
	forWorkloads(row{
		node:    "kafka_commits_in_seq_kv",
		options: "--node-count 9 --key-count 1 --max-writes-per-key 1000",
		cause:   []string{`stale read`},
		rule:    "staleService", advice: moveKey,
	}, "kafka"),
)

const (
	alone = " --node-count 1" + oneKill
	// withDirectory is the remedy that the advice names for a node without a data directory.
	withDirectory = " --data-flag=--data-dir"
	// ownBin names the bench's own program. Without --bin, its nodes get directories anyway.
	ownBin = " --bin /proc/self/exe"
)

var restartRows = slices.Concat(
	forWorkloads(row{
		node: "store_in_memory", options: alone + " --final-reads",
		cause: []string{`killed`, `cannot tell whether they have their own`},
		rule:  "forgottenInRestart", advice: storeIt, adviceOptions: withDirectory,
	}, "lin-kv"),
	forWorkloads(row{
		node: "store_in_memory", options: alone + " --final-reads" + withDirectory,
		cause: []string{`killed`}, followed: []string{`no data directory`},
		rule: "forgottenInRestart", advice: storeIt,
	}, "lin-kv"),
	forWorkloads(row{
		node: "store_in_memory", options: alone,
		cause: []string{`killed`},
		rule:  "contradictedAfterRestart", advice: storeIt, adviceOptions: withDirectory,
	}, "kafka", "txn-list-append", "txn-rw-register"),
	forWorkloads(row{
		// No key is written twice, so the node cannot contradict itself.
		node:    "store_in_memory",
		options: alone + " --max-writes-per-key 1 --consistency-models read-committed",
		cause:   []string{`killed`, `unseen|lost-write`},
		rule:    "missingAfterRestart", advice: storeIt, adviceOptions: withDirectory,
	}, "txn-list-append", "txn-rw-register"),
	forWorkloads(row{
		node: "store_in_memory", options: alone + " --max-writes-per-key 1",
		cause: []string{`killed`},
		rule:  "missingAfterRestart", advice: storeIt, adviceOptions: withDirectory,
	}, "kafka"),
	forWorkloads(row{
		node: "store_sum_in_memory", options: alone,
		cause: []string{`killed`, `started again from 0`},
		rule:  "countedFromRestart", advice: storeIt, adviceOptions: withDirectory,
	}, "g-counter", "pn-counter"),
	forWorkloads(row{
		node: "store_copies_in_memory", options: "--node-count 2" + oneKill + withDirectory,
		cause: []string{`was killed`},
		rule:  "elementNotSpread", advice: `load the data from disk`,
	}, "broadcast", "g-set"),

	// The built-in node follows its advice through a flag of the bench.
	forWorkloads(row{
		node: ownNode, options: alone + " --final-reads" + ownBin,
		cause: []string{`add --data-flag=--data-dir`},
	}, "lin-kv"),
	forWorkloads(row{
		node: ownNode, options: alone + " --final-reads" + ownBin + withDirectory,
	}, "lin-kv"),
)
