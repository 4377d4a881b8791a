package explain

// storeTable has the rows of logs, registers and transactions.
var storeTable = []row{
	// Logs.
	{
		node: "kafka_local", options: "-w kafka --node-count 2",
		cause:    []string{`offset`, sendsNothing + `|independently|(its|their) own`},
		followed: []string{`between your read`},
	},
	{
		node: "kafka_no_cas", options: "-w kafka --node-count 2 --latency 20 --key-count 2",
		cause:    []string{`offset`, `\bcas\b`},
		followed: []string{`independently`, `instead of >=`},
	},
	{
		node: "kafka_poll_skips", options: "-w kafka --node-count 1",
		cause: []string{`poll`, `after the (requested )?offset|>=|` +
			`off.by.one|inclusive|one too (late|high)`},
		followed: []string{`stored before you reply`, `reach the other nodes`, overwrites, useCas},
	},
	{
		node: "kafka_local_commits", options: "-w kafka --node-count 2",
		cause:    []string{`commit`, `only (on|at|in)|(its|their) own|to itself|` + sendsNothing},
		followed: []string{`independently`, `instead of >=`},
	},

	// Registers.
	{
		node: "kv_local", options: "-w lin-kv --node-count 3",
		cause:    []string{sendsNothing + `|(its|their) own`},
		followed: []string{flush},
	},
	{
		node: "kv_no_cas", options: "-w lin-kv --node-count 1",
		cause:    []string{`\bcas\b`, `not.supported|error 10`},
		followed: []string{flush, tooBusy},
	},
	{
		node: "kv_cas_unchecked", options: "-w lin-kv --node-count 1",
		cause:    []string{`\bcas\b`, `compar|"from"|error 22|no operation had written`},
		followed: []string{`stale state`, `lose a write`},
	},
	{
		node: "kv_seq_kv", options: "-w lin-kv --node-count 3",
		cause:    []string{`seq-kv`, `stale|not linearizable`},
		followed: []string{`lose a write`, useCas},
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
		node: "append_no_cas", options: "-w txn-list-append --node-count 2 --latency 20",
		cause:    []string{`\bcas\b`},
		followed: []string{`keys one by one`},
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
	},
}
