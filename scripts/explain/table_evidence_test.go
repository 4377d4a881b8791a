package explain

// evidenceTable has the rows that test which evidence the last screen shows.
var evidenceTable = []row{
	{
		node: "broadcast_slow_loop", options: "-w broadcast --node-count 5 --rate 20",
		cause: []string{`message-flood`}, evidence: `n\d -> n\d broadcast: message \d`,
		rule: "forwardingLoop", advice: `already seen`,
	},
	{
		node: "append_stray_exception", options: "-w txn-list-append --node-count 2 --latency 2",
		cause: []string{`transaction|T1`}, evidence: `n\d -> lin-kv`,
		followed: []string{`printed on stderr`},
	},
}
