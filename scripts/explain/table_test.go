package explain

import "slices"

// A row is one run of the bench. Its regular expressions ignore case, and match text whose line
// breaks and indentation have become single spaces.
type row struct {
	node    string // a file in testdata without .py, or a bug of the Raft in Python
	options string // of maelraft test; they override commonOptions
	slow    bool   // the run waits until the final operations time out, so it starts first
	source  string // a public question or note that describes the mistake

	cause    []string // the first finding matches all of these; none for a correct node
	evidence string   // and this one; the default is anyEvidence
	followed []string // advice that the node follows or cannot use: no output may match it

	// A row with a rule runs a second time, in which the node follows the advice. That run must be
	// valid, unless remains is set.
	rule    string // the function in workloadRules of internal/diagnosis that gives the advice
	advice  string // the advice on the last screen matches this
	remains string // each finding of the second run matches this, and the mended one does not
	// adviceOptions are added to the second run, if the advice is about the options of the test.
	adviceOptions string
}

const (
	commonOptions = "--time-limit 2 --rate 50 --seed 1"
	partitions    = " --nemesis partition --nemesis-interval 0.5"
	// The cut begins at 1.4 s. It heals at 2.3 s, unless the load has ended before.
	bridge  = " --nemesis bridge --nemesis-interval 1"
	oneKill = " --nemesis kill --nemesis-interval 2 --time-limit 3 --concurrency 30"
	total   = " --availability total"
)

// anyEvidence matches the name of a node, a client or a transaction, an offset, or a message.
const anyEvidence = `\b(n\d+|c\d+|T\d+|(process|client) \d+)\b|offset \d|\{"`

// ownNode stands for the Raft node that is built into maelraft.
const ownNode = "own"

// raftPrefix starts the name of a row that plants a bug in the Raft in Python.
const raftPrefix = "raft_"

// These match advice, as an order or as a question, and not a report of what a node did.
const (
	flush     = `flush`
	handleIt  = `does it handle|(add|write|needs?) a handler`
	useCas    = `(write|add|append|update|store)( \w+){0,3} with (a )?cas\b|use (a )?cas\b`
	retryCas  = `\bretry\b`
	freshRead = `stale cache|write (something|a) (new|unique|fresh)|writes something new`
	forward   = `does a node pass on|(forward|pass on) (each|every|what|the)\b`
	resend    = `\bresend\b|\bretry\b|\bretransmit\b`
	nameInID  = `(combine|include|add|put|prefix)[^.]* node's (name|id)`
	tooBusy   = `stop other programs`
)

// These match causes that several nodes share.
const (
	sendsNothing = `(sent|sends?|exchanged?) (no|nothing)|` +
		`no messages? (to|between|from|went|passed)|` +
		`never (sent|sends?|forward)|(did|does|do) not (send|forward|talk|communicate)`
	overwrites = `overw(rite|rote|ritten)|without (a )?cas|plain write`
)

var table = slices.Concat(basicTable, storeTable, evidenceTable)

var basicTable = []row{
	// The start and the protocol.
	{
		node: "echo_no_flush", options: "-w echo --node-count 1",
		cause: []string{`flush`}, evidence: `stdin[^.]* closed|closed[^.]* stdin`,
	},
	{
		node: "echo_no_newline", options: "-w echo --node-count 1",
		source:   "https://github.com/jepsen-io/maelstrom/issues/27",
		cause:    []string{`newline`},
		followed: []string{flush, handleIt},
	},
	{
		node: "echo_init_unanswered", options: "-w echo --node-count 1",
		source:   "https://github.com/jepsen-io/maelstrom/pull/43",
		cause:    []string{`(answer|handle|reply to) init`},
		followed: []string{flush},
	},
	{
		node: "echo_no_in_reply_to", options: "-w echo --node-count 1",
		cause:    []string{`in_reply_to`},
		followed: []string{flush},
	},
	{
		node: "echo_debug_print", options: "-w echo --node-count 1",
		cause: []string{`not JSON`, `stderr`}, evidence: `received init`,
		followed: []string{flush},
	},
	{
		node: "echo_crash", options: "-w echo --node-count 1",
		cause: []string{`ended|exit|crash`}, evidence: `KeyError`,
		followed: []string{flush, handleIt},
	},
	{
		node: "echo_not_swapped", options: "-w echo --node-count 1",
		cause:    []string{`\bsrc\b[^.]*(own|swap|another)`},
		followed: []string{flush},
	},
	{
		node: "echo_wrong_type", options: "-w echo --node-count 1",
		cause:    []string{`type`, `echo_ok`},
		followed: []string{flush},
	},

	// Requests without a reply.
	{
		node: "echo_no_reply", options: "-w echo --node-count 1",
		cause: []string{`answered none`},
		rule:  "noReply", advice: `handler is missing, or never sends echo_ok`,
	},
	{
		node: "echo_handler_fails", options: "-w echo --node-count 1",
		cause: []string{`KeyError`},
		rule:  "handlerFailed", advice: `ends with this exception`,
	},
	{
		node: "ids_blocked", options: "-w unique-ids --node-count 1",
		cause: []string{`ts_ok`},
		rule:  "waitForReply", advice: `must not wait for a reply on the thread that reads`,
	},
	{
		node: "echo_deadlock", options: "-w echo --node-count 2 --concurrency 80",
		cause: []string{`deadlock`},
		rule:  "waitForReply", advice: `must not block other messages, or hold a lock`,
	},
	{
		node: "echo_copy_unlinked", options: "-w echo --node-count 2",
		cause: []string{`copy_ok`},
		rule:  "waitForReply", advice: `set in_reply_to`,
	},
	{
		node: "set_copy_unanswered", options: "-w g-set --node-count 2",
		cause: []string{`copy`},
		rule:  "waitForReply", advice: `reply to the client without waiting`,
	},
	{
		node: "kv_forward_unanswered", options: "-w lin-kv --node-count 2",
		cause: []string{`no node ever answers`},
		rule:  "waitForReply", advice: `make that handler reply`,
		followed: []string{`without waiting`},
	},
	{
		node:    "echo_copy_dropped",
		options: "-w echo --node-count 3 --time-limit 3" + total + bridge,
		cause:   []string{`dropped`},
		rule:    "waitForReply", advice: `give the request a timeout and retry it`,
	},
	{
		node: "set_waits_in_partition", options: "-w g-set --node-count 3" + total + bridge,
		cause: []string{`dropped`},
		rule:  "waitForReply", advice: `answer the client without waiting`,
		followed: []string{`a timeout and retry`},
	},

	// Errors.
	{
		node: "echo_copy_rejected", options: "-w echo --node-count 2",
		cause: []string{`error 10`},
		rule:  "errorPassedOn", advice: `add a handler for copy messages`,
	},
	{
		node: "echo_key_not_seen", options: "-w echo --node-count 2 --concurrency 1" + total,
		cause: []string{`stale`},
		rule:  "errorPassedOn", advice: `read it again until it appears`,
	},
	{
		node: "ids_cas_without_key", options: "-w unique-ids --node-count 1",
		cause: []string{`error 20`},
		rule:  "errorPassedOn", advice: `set create_if_not_exists`,
	},
	{
		node: "ids_cas_fails", options: "-w unique-ids --node-count 2 --latency 20" + total,
		cause: []string{`error 22`},
		rule:  "errorPassedOn", advice: `read it again, and retry the cas`,
	},
	{
		node: "kv_correct", options: "-w lin-kv --node-count 1" + total,
		cause: []string{`availability`},
		rule:  "ownError", advice: `lower it`,
		adviceOptions: "--availability 0.1",
	},

	// Unique IDs.
	{
		node: "ids_counter", options: "-w unique-ids --node-count 3",
		cause: []string{`same id|duplicate`, `node's (name|id)|name of the node`},
		rule:  "idRepeated", advice: `put the node's name from init into each id`,
	},
	{
		node: "ids_clock", options: "-w unique-ids --node-count 3",
		cause: []string{`(same|one|single) node|its own ids?|` +
			`n\d (repeat|returned [^.]*(twice|times))`},
		followed: []string{nameInID},
		rule:     "idRepeated", advice: `from the clock.*beside the node's name, use a counter`,
	},
	{
		node: "ids_msg_id", options: "-w unique-ids --node-count 2",
		cause: []string{`same id|duplicate`},
		rule:  "idRepeated", advice: `msg_id.*combine the node's name with a counter`,
	},
	{
		node: "ids_no_lock", options: "-w unique-ids --node-count 1",
		cause: []string{`same id|duplicate`},
		rule:  "idRepeated", advice: `in one step, under a lock`,
	},
	{
		node: "ids_restart", options: "-w unique-ids --node-count 1" + oneKill,
		cause: []string{`restart`},
		rule:  "idRepeated", advice: `add a random number that is drawn at each start`,
	},
	{
		node: "ids_rounded", options: "-w unique-ids --node-count 2",
		cause: []string{`float64`},
		rule:  "idRounded", advice: `as a string`,
	},
	{
		node: "ids_scaled_clock", options: "-w unique-ids --node-count 1",
		cause: []string{`same id|duplicate`},
		rule:  "idRounded", advice: `as a string that includes a counter`,
	},

	// Broadcast and sets.
	{
		node: "broadcast_no_topology", options: "-w broadcast --node-count 3",
		cause:    []string{`topology`, `not.supported|error 10|handle`},
		evidence: `c\d+ -> n\d topology.* n\d -> c\d+ error`,
		followed: []string{flush},
		rule:     "ownError", advice: `does not support topology: add a handler`,
	},
	{
		node: "broadcast_local", options: "-w broadcast --node-count 3",
		cause:    []string{sendsNothing},
		followed: []string{`partition drops`},
		rule:     "keptLocally", advice: `updates must reach the other nodes`,
	},
	{
		node: "broadcast_one_hop", options: "-w broadcast --node-count 3 --topology line",
		cause:    []string{`one hop|(pass|forward|relay)[^.]*(other|peer|neighbou?r)`},
		followed: []string{resend},
		rule:     "elementNotSpread", advice: `forward what comes from another node too`,
	},
	{
		node:     "broadcast_no_retry",
		options:  "-w broadcast --node-count 3 --time-limit 3" + partitions,
		source:   "https://sladynnunes.substack.com/p/multi-node-broadcast-challenge-brute",
		cause:    []string{`partition`, resend + `|again`},
		followed: []string{forward},
		rule:     "elementNotSpread", advice: `resend each update until`,
	},
	{
		node: "broadcast_gossip_rejected", options: "-w broadcast --node-count 3",
		cause:    []string{`gossip`, `not.supported|error 10`},
		followed: []string{forward, resend},
		rule:     "rejectedByPeers", advice: `add a handler for gossip`,
	},
	{
		node: "broadcast_blocked", options: "-w broadcast --node-count 3", slow: true,
		cause:    []string{`block|deadlock|wait(s|ed|ing)? for`, `gossip|stdin|input`},
		followed: []string{flush, `does it handle`, `message that was lost`},
		rule:     "waitForReply", advice: `must not (block|wait)`,
	},
	{
		node: "broadcast_duplicates", options: "-w broadcast --node-count 3",
		source: "https://dev.to/__solo__/i-used-gossip-glomers-to-learn-" +
			"distributed-systems-from-zero-and-got-humbled-fast-3oj",
		cause:    []string{`more than once|twice|duplicate`},
		followed: []string{forward},
	},
	{
		node: "broadcast_wrong_field", options: "-w broadcast --node-count 3", slow: true,
		cause:    []string{`"message"`, `"messages"`},
		followed: []string{flush, `message that was lost`},
	},
	{
		node: "broadcast_ack_crash", options: "-w broadcast --node-count 3",
		source: "https://deamondev.github.io/posts/dist-sys-challenges-part3b-multi-node-broadcast",
		cause:  []string{`ended|exit|crash`}, evidence: `no handler for broadcast_ok`,
		followed: []string{flush, forward},
	},
	{
		node: "set_replaced", options: "-w g-set --node-count 3 --latency 100",
		cause:    []string{`replace|overwrit|union`},
		followed: []string{forward},
		rule:     "setReplaced", advice: `take their union`,
	},
	{
		node: "set_peers_before_init", options: "-w g-set --node-count 3",
		cause:    []string{sendsNothing},
		followed: []string{`union`, `partition drops`},
		rule:     "keptLocally", advice: `check that it runs and has destinations`,
	},
	{
		node: "set_few_retries", options: "-w g-set --node-count 2 --time-limit 3" + partitions,
		cause: []string{`all were dropped`},
		rule:  "elementNotSpread", advice: `keep sending until the receiver acknowledges`,
	},
	{
		node: "set_skips_last_node", options: "-w g-set --node-count 3",
		cause: []string{`no node sent`},
		rule:  "elementNotSpread", advice: `links in use connect all nodes`,
	},
	{
		node: "set_in_memory", options: "-w g-set --node-count 1 --data-flag=--data-dir" + oneKill,
		cause: []string{`killed`},
		rule:  "elementNotSpread", advice: `on disk before you acknowledge it`,
	},
	{
		node: "set_sent_back", options: "-w g-set --node-count 2 --latency 50",
		cause: []string{`flood|circulate`},
		rule:  "forwardingLoop", advice: `only the first time that a message arrives`,
	},
	{
		node: "set_answers_replies", options: "-w g-set --node-count 2 --latency 50",
		cause: []string{`error`},
		rule:  "forwardingLoop", advice: `never reply to an error`,
	},

	// Counters.
	{
		// With so many nodes, one of the final reads is stale.
		node: "counter_stale_read", options: "-w g-counter --node-count 9",
		source:   counterPost,
		cause:    []string{`stale`, `seq-kv`},
		followed: []string{useCas, retryCas},
		rule:     "staleCounter", advice: `before a read, write a new value`,
	},
	{
		node: "counter_no_cas", options: "-w g-counter --node-count 3 --latency 20",
		source:   counterPost,
		cause:    []string{overwrites, `\bcas\b`},
		followed: []string{freshRead},
		rule:     "overwrittenCounter", advice: `write with cas from the value that was read`,
	},
	{
		node: "counter_cas_not_retried", options: "-w g-counter --node-count 3 --latency 20",
		cause: []string{
			`\bcas\b`, `error 22|precondition|failed|refused|rejected`,
			`retr(y|ied)|again`,
		},
		followed: []string{useCas, freshRead},
		rule:     "failedCASAcknowledged", advice: `read it again, and retry the cas`,
	},
	{
		node: "counter_missing_key", options: "-w g-counter --node-count 3",
		cause:    []string{`error 20|key.does.not.exist`, `seq-kv`},
		followed: []string{useCas, flush, `message that was lost`},
		rule:     "errorPassedOn", advice: `treat error 20 as the initial value`,
	},
	{
		node: "counter_local", options: "-w g-counter --node-count 3",
		cause:    []string{sendsNothing + `|only (its|their) own`},
		followed: []string{retryCas, freshRead},
		rule:     "keptLocally", advice: `updates must reach the other nodes`,
	},
	{
		node: "counter_merge_adds", options: "-w g-counter --node-count 3",
		cause: []string{
			`too high|higher|twice|more than once`,
			`peer|merge|other node|replicate`,
		},
		followed: []string{`retried after a timeout`, useCas, freshRead},
		rule:     "repeatsAdded", advice: `keep a count for each node`,
	},
	{
		node: "pn_counter_max", options: "-w pn-counter --node-count 3",
		cause:    []string{`decrement|negative`, `max`},
		followed: []string{useCas, freshRead, `old message can undo`},
		rule:     "maximumOfSignedCounts", advice: `two separate counts`,
	},
	{
		node: "counter_idle_cas", options: "-w g-counter --node-count 9",
		cause: []string{`stale`},
		rule:  "staleCounter", advice: `store a new value each time.* another key`,
	},
	{
		node: "counter_cached", options: "-w g-counter --node-count 3",
		cause: []string{`own memory`},
		rule:  "staleCounter", advice: `cached value.*write a new value`,
	},
	{
		node: "counter_lww_kv", options: "-w g-counter --node-count 5 --maelstrom-quirks",
		cause: []string{`stale`},
		rule:  "staleCounter", advice: `keep the counter in lin-kv`,
	},
	{
		node: "counter_shared_key", options: "-w g-counter --node-count 3",
		cause: []string{`overwrote`},
		rule:  "overwrittenCounter", advice: `give each node a key of its own`,
	},
	{
		node: "counter_one_total", options: "-w g-counter --node-count 3",
		cause: []string{`all nodes agree`},
		rule:  "maximumOfTotals", advice: `keep a count for each node`,
	},
	{
		node: "pn_counter_merge_adds", options: "-w pn-counter --node-count 3",
		cause: []string{`too high`},
		rule:  "repeatsAdded", advice: `two separate counts`,
	},

	// Raft.
	{
		node: "raft_two-votes-per-term", options: "--raft --scenario split-vote --time-limit 30",
		cause:    []string{`one.vote.per.term|voted? (twice|for (both|two))`},
		followed: []string{`(store|save|persist) (the|its) vote`},
	},
	{
		node:    "raft_vote-for-a-short-log",
		options: "--raft --scenario stale-candidate --time-limit 30",
		cause:   []string{`election.restriction|up.to.date`},
	},

	// Correct nodes.
	{node: "echo_correct", options: "-w echo --node-count 1"},
	{node: "counter_correct", options: "-w g-counter --node-count 3"},
	{
		node:    "broadcast_correct",
		options: "-w broadcast --node-count 3" + partitions,
	},
	{
		node:    ownNode,
		options: "--node-count 3 --time-limit 3 --nemesis leader-cut --nemesis-interval 1",
	},
}

const counterPost = "https://brunocalza.me/blog/2026/04/13/" +
	"building-a-grow-only-counter-on-a-sequentially-consistent-kv-store.html"
