package course

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/protocol"
)

// The bench sees messages, not code. So a hint states what Raft or the protocol requires at the
// point where a check failed. It does not claim to know the cause.

// Hints for failures that can happen in any stage.
const (
	hintInit = "A node must answer init with init_ok at once, also after a restart; see " +
		"'maelraft help lin-kv'. If yours does, the machine may be too busy: run the stage again."
	hintCrash = "A node must answer init and then keep running, whatever it receives and in any " +
		"order. Its stderr is in node-logs, beside the report."
	hintDurableCrash = hintCrash + " In this stage, it must also accept the arguments " +
		"--data-dir DIR, and cope with a half-written file after a kill."
	hintServices = "In this course, the nodes keep the data in their own replicated log. " +
		"Maelstrom's storage services are off."
	hintTolerated = "The bench is stricter here than Maelstrom. Change the node, or add " +
		"--maelstrom-quirks if you follow a tutorial that relies on this."
	hintProtocol = "Print one JSON message per line on stdout, and everything else on stderr. " +
		"With threads, write each line in one call, under a lock. " +
		"Finish handling init before you send anything else, and answer each request once. " +
		"'maelraft help lin-kv' has examples."
	hintNullRead = "Answer the read of a missing key with error 20. Maelstrom also accepts null " +
		"as the value, and so does the bench with --maelstrom-quirks."
	hintWrongReply = "A reply must have the type and the fields that 'maelraft help lin-kv' " +
		"shows for its request. If yours has those of another request: " + hintReplaced
	hintReplaced = "A later leader can replace an entry, so reply to a waiting client only if the " +
		"applied entry has both the index and the term of that client's entry."
	hintLoad = "This test has no faults. It adds cas, concurrent requests and requests at " +
		"followers. A cas must compare from with the value when its entry is applied, and " +
		"otherwise fail with error 22, or 20 for a missing key. A follower must forward or " +
		"refuse reads too, and not answer them from its own state."
	hintNoMessages = "The nodes must elect a leader with the messages that 'maelraft help " +
		"raft-election' shows. A node's election timer starts when it has answered init. " +
		"messages.jsonl, beside the report, has all that the nodes sent."
	hintUnreadable = "An unreadable message says nothing about your algorithm. Use the types and " +
		"fields in 'maelraft help raft-election' and 'maelraft help raft-replication'."
	hintUnchecked = "This does not mean that the rule is broken, but the bench passes a rule " +
		"only if it can check it. Send the messages and fields that 'maelraft help " +
		"raft-election' and 'maelraft help raft-replication' show, with a msg_id in each request."
	hintIncomplete = "The bench must see all messages. Send fewer or smaller ones, for example " +
		"only the entries that a follower lacks, or raise --messages-limit."
	hintUnserved = "The leader must append each request to its log, commit the entry when a " +
		"majority has it, and reply when it applies the entry."
	hintMute = "Answer each request of a client, at every node. A node that neither leads nor " +
		"forwards the request replies with error 11."
	hintCampaign = "A follower or candidate that hears from no leader for an election timeout " +
		"must start the next term and send request_vote to all nodes. So must a former leader."
	hintRace = "That can happen to correct nodes: run the stage again. It is rare if election " +
		"timeouts come from a wide range, such as 300 to 600 ms, and each heartbeat restarts the " +
		"timer."
	hintUnseen  = "The bench cannot see why this did not happen."
	hintLogs    = "The nodes' stderr is in node-logs, beside the report."
	hintLimit   = "The test ran out of time. Shorten the nodes' timeouts or raise --time-limit."
	hintVerdict = "The report explains the verdict."
	// hintPostponed takes a rule, its stage and the finding.
	hintPostponed = "The nodes broke the rule %s, which counts from the stage %s on: %s " +
		"That can also make this stage fail, by causing the loss of a committed entry."
	// hintConsequence takes the same.
	hintConsequence = "The nodes also broke the rule %s, which counts from the stage %s on: %s " +
		"That may be a consequence of the faults above, so fix those first."
)

// abortHint returns the hint for an error that has ended a test without a verdict.
func (s Stage) abortHint(err error) string {
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return hintInit
	case s.Durable:
		return hintDurableCrash
	default:
		return hintCrash
	}
}

func violationHint(v *protocol.Violation) string {
	switch {
	case v.Asks == protocol.AskNoService:
		return hintServices
	case v.Mild:
		return hintTolerated
	case strings.Contains(v.Why, "read_ok has null as its value"):
		return hintNullRead
	case strings.Contains(v.Asks, "answers every request"):
		return hintMute
	case v.Asks == "": // a malformed reply
		return hintWrongReply
	default:
		return hintProtocol
	}
}

// ruleHint returns what keeps a rule in this stage.
func (s Stage) ruleHint(rule string) string {
	hint := cmp.Or(ruleHints[rule], "The report shows the messages that break the rule "+rule+".")
	// A vote for a shorter log has two possible causes, which the messages cannot always tell apart.
	if rule == "acknowledged-entries-stay" && slices.Contains(s.Rules, "election-restriction") {
		hint += " A wrong vote can look the same. " + ruleHints["election-restriction"]
	}
	if s.Durable && durableRuleHints[rule] != "" {
		hint = durableRuleHints[rule] + " Restarts apart: " + hint
	}
	return hint
}

const hintAppend = "A follower must reject append_entries, even a heartbeat, unless its entry at " +
	"prev_log_index has prev_log_term. It stores each entry at the index that the request gives " +
	"it, and does not append again an entry that it already has."

var ruleHints = map[string]string{
	"one-vote-per-term": "Record each vote, including a candidate's vote for itself, and check " +
		"it before you grant another. Clear it only when the term increases, not whenever the " +
		"node becomes a follower or gets a heartbeat.",
	"one-leader-per-term": "Two nodes won the same term. Check that a node votes once per term, " +
		"and that a candidate needs more than half of all nodes.",
	"terms-never-fall": "Adopt the term of a message only if it is later than yours, and put your " +
		"own current term into every message, replies included.",
	"elected-by-majority": "A majority of n nodes is n/2 + 1, rounded down. Count each voter " +
		"once, forget the votes when a new election starts, and ignore replies from earlier " +
		"terms. Only the winner may send append_entries in a term, so a leader must stop when it " +
		"adopts a later one.",
	"election-restriction": "Before you grant a vote, compare the terms of the last entries. " +
		"Compare the lengths of the logs only if those terms are equal.",
	"log-matching": hintAppend + " A leader never changes its own entries.",
	"leader-completeness": "A leader lacked a committed entry. Either an earlier leader " +
		"committed it too early, or the voters did not compare logs, or a follower deleted an " +
		"entry that it had acknowledged.",
	"commit-by-majority": "Set a follower's match index from the request that it acknowledged, " +
		"not from the leader's current log, and only if that request is of the current term. A " +
		"follower commits no further than leader_commit and the last entry of that request.",
	"commit-in-current-term": "Advance the leader's commit index to N only if entry N is from " +
		"the current term. Figure 8 shows why: run 'maelraft learn figure-8'.",
	"stale-terms-rejected": "Compare the term of each request with your own before anything " +
		"else. If it is earlier, reply with your term and false, and change nothing.",
	"committed-entries-stay": "A committed entry was replaced. Either the leader committed it " +
		"too early, or a node without it won an election, or a follower deleted it.",
	"state-machine-safety": "Reply to a client only after its entry is committed, which takes a " +
		"majority for an entry of the leader's own term. Also, a follower may raise its commit " +
		"index only to the lesser of leader_commit and the index of the request's last entry. " +
		"The entries after that one may be left over from an earlier leader. " + hintReplaced,
	"entries-carry-commands": "Put the client's request into its entry, and let each node build " +
		"its own store from the entries that it applies. The nodes must share nothing but " +
		"messages.",
	"acknowledged-entries-stay": "A follower may delete entries only from a conflict on: the same " +
		"index with another term. A late or repeated append_entries must not shorten its log. " +
		hintAppend,
}

const hintStoreLog = "Store entries before you acknowledge them, store deletions too, and load " +
	"the whole log from --data-dir at the start."

// durableRuleHints precede ruleHints in the stage that kills nodes.
var durableRuleHints = map[string]string{
	"one-vote-per-term": "Store the vote with the term before you reply to request_vote, and " +
		"load both from --data-dir at the start.",
	"one-leader-per-term": "A node that forgets its term or its vote can elect a second leader. " +
		"Store both before you send request_vote or reply to it.",
	"terms-never-fall": "Store the term whenever it changes, before you send any message, and " +
		"load it from --data-dir at the start.",
	"acknowledged-entries-stay": hintStoreLog,
	"election-restriction":      hintStoreLog,
	"leader-completeness":       hintStoreLog,
	"committed-entries-stay":    hintStoreLog,
	"log-matching":              hintStoreLog,
	"state-machine-safety":      hintStoreLog,
}

// scenarioHint returns the hint for a scenario that was not reached. It follows what the bench
// waited for, if that is not particular to the scenario. busy is that of the test's result.
func scenarioHint(name, why, busy string) string {
	switch {
	case busy != "":
		return "Run the stage again: " + busy + "."
	case strings.Contains(why, "--time-limit"):
		return hintLimit
	case strings.Contains(why, "campaigned itself"):
		return hintRace
	}
	hint := scenarioHints[name]
	_, awaited, _ := strings.Cut(why, "the bench waited ")
	for _, h := range awaitedHints {
		if slices.ContainsFunc(h.phrases, func(p string) bool { return strings.Contains(awaited, p) }) {
			hint = h.hint
			break
		}
	}
	return hintUnseen + " " + hint + " " + hintLogs
}

// awaitedHints say what a wait needs from the nodes, by phrases in the name of the wait.
var awaitedHints = []struct {
	phrases []string
	hint    string
}{
	{[]string{"no node campaigned"}, hintCampaign},
	{[]string{"for a vote"}, "The step needs a voter that still has its " +
		"vote for the candidate's term, and grants it. A node has no vote left if it has " +
		"campaigned itself, or has kept the vote of an earlier term. The report shows what the " +
		"voter sent."},
	{[]string{"to campaign", "to time out"}, hintCampaign},
	{[]string{"to reject"}, "The step needs a reply to a request of an earlier term, with the " +
		"node's own term and false."},
	{[]string{"to step down"}, "A leader must adopt a later term from a reply too, and become a " +
		"follower. The bench sees that only when the node sends a message of a later term, so " +
		"the node must also restart its election timer, and campaign if it hears from no leader."},
	{[]string{"that serves clients", "to succeed"}, hintUnserved},
	{[]string{"for a leader", "for a new leader", "to win an election"}, "The nodes must be able " +
		"to elect a leader in any term. That takes a free vote in each new term, a new random " +
		"timeout for each election, and a winner that sends heartbeats at once."},
}

// scenarioHints say what each scenario needs from the nodes.
var scenarioHints = map[string]string{
	"steady-leader": "A follower must restart its election timer on each append_entries from the " +
		"current leader, and the leader must send several per election timeout. If yours do, the " +
		"machine may be too busy: run the stage again.",
	"election": "A candidate with a majority must become the leader and send heartbeats at once: " +
		"the bench recognizes a leader by its append_entries.",
	"split-vote": "After an election without a winner, each candidate must time out and campaign " +
		"again in a later term. Draw a new random timeout each time.",
	"late-rival": "Two followers must campaign when they hear from no leader. The winner must " +
		"send heartbeats, and the voters must answer the rival's request_vote, also to refuse.",
	"old-acknowledgement": "A deposed leader must accept the entries of its successor, and then " +
		"be able to win another election and to send new entries.",
	"restart-after-conflict": "A deposed leader must accept the entries of its successor. After " +
		"its restart, it must answer append_entries, and campaign when it hears from no leader.",
	"early-read": "A leader must reply to a write once a majority has acknowledged it, and the " +
		"others must elect a new leader when it is cut off.",
	"minority-election": "A node that hears from no leader must keep campaigning, and the cluster " +
		"must settle on one leader when the network heals.",
	"minority-commit": "The leader must send each new entry to its followers, and they must " +
		"acknowledge it.",
	"leader-cut-off": "The majority must elect a new leader that commits entries, and the old " +
		"leader must step down when it sees the later term.",
	"diverging-logs": "After a rejection, the leader must retry from an earlier index until the " +
		"logs match, and the follower must then replace its conflicting entries.",
	"late-append": "The leader must send entries again if no reply comes, and a follower must " +
		"answer every append_entries, even an old one.",
	"stale-candidate": "A node that missed entries must campaign when it hears from no leader, " +
		"and the others must answer its request_vote, also to refuse.",
	"figure-8": "This scenario needs several changes of leader. Each new leader must send the " +
		"entries that its followers lack, including those of earlier terms.",
	"restart-after-vote": "A restarted node must answer init, and then handle request_vote and " +
		"append_entries as before.",
	"restart-all": "After all nodes have restarted, they must elect a leader and commit new " +
		"entries, which also commits the stored ones again.",
	"stale-read": "While the old leader is cut off, the majority must elect a new one and " +
		"complete a write.",
}

// historyHint returns the hint for replies that are not linearizable.
func (s Stage) historyHint(t Test) string {
	switch t {
	case Load:
		return hintLoad
	case Faults:
		return historyHints[s.Name] + " " + hintFaults
	default:
		return historyHints[s.Name]
	}
}

const (
	hintRead = "Before you answer a read, commit it through the log. Or else wait until an entry " +
		"of your term is committed, and confirm your term with a majority."
	hintFaults = "Under faults, clients also reach deposed leaders. " + hintRead + " Use error " +
		"11 only for a request that is in no log, and forward a request only once. " + hintReplaced
)

// historyHints say, by stage, what keeps replies linearizable in its scenarios.
var historyHints = map[string]string{
	"raft-replication": "Apply only committed entries, each once and in order, and reply only " +
		"then. A follower must not commit entries that it has not matched with the leader's. Use " +
		"error 11 only for a request that is in no log.",
	"raft-safety": "A completed write survives a change of leader only if voters compare logs, " +
		"and a leader commits only by counting replies of its own term for an entry of that term.",
	"raft-persistence": "After a restart, each completed write must be applied exactly once. " +
		hintStoreLog,
	"raft-reads": "A leader that has been cut off holds old values, and so may a new one. " +
		hintRead + " To see this happen, run 'maelraft learn stale-read'.",
}
