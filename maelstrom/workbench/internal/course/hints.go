package course

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"maelraft/maelstrom/workbench/protocol"
)

// Hints for failures that can happen in any stage.
const (
	hintInit = "A node must answer init with init_ok at once, also after a restart; see " +
		"'maelraft help lin-kv'. If yours does, the machine may be too busy: run the stage again."
	hintCrash = "A node must answer init and then keep running, whatever it receives and in any " +
		"order. Its stderr is in node-logs, beside the report."
	hintDurableCrash = "In this stage the bench starts each node with --data-dir DIR, so the " +
		"program must accept these arguments. After a kill, it must cope with a half-written file. " +
		"Its stderr is in node-logs, beside the report."
	hintServices = "In this course, the nodes keep the data in their own replicated log. " +
		"Maelstrom's storage services are off."
	hintTolerated = "The bench is stricter here than Maelstrom. Change the node, or add " +
		"--maelstrom-quirks if you follow a tutorial that relies on this."
	hintProtocol = "Print one JSON message per line on stdout, and everything else on stderr. " +
		"Finish handling init before you send anything else, and answer each request once. " +
		"'maelraft help lin-kv' has examples."
	hintWrongReply = "Either the reply lacks the type or the fields that 'maelraft help lin-kv' " +
		"shows, or it is the result of another request. " + hintReplaced
	hintReplaced = "A later leader can replace an entry, so reply to a waiting client only if the " +
		"applied entry has both the index and the term of that client's entry."
	hintLoad = "The scenarios passed, and this test has no faults. It adds cas, concurrent " +
		"requests and requests at followers. A cas must compare from with the value when its entry " +
		"is applied, and otherwise fail with error 22, or 20 for a missing key. A follower must " +
		"forward reads too, and not answer them from its own state."
	hintNoMessages = "The nodes must run Raft themselves: Maelstrom's storage services, such as " +
		"lin-kv, are off. If they do, check that the election timer starts after init, and compare " +
		"your messages with those in 'maelraft help raft-election'."
	hintUnchecked = "The bench passes a rule only if it can check it. Send the messages and " +
		"fields that the page of this stage shows, with a msg_id in each request."
	hintIncomplete = "The bench must see all messages. Send fewer or smaller ones, for example " +
		"only the entries that a follower lacks, or raise --messages-limit."
	hintUnserved = "The leader must append each request to its log, and reply when it applies " +
		"the committed entry. Check that its commit index advances when followers acknowledge."
	hintFinalReads = "Every node must serve clients. A follower forwards each request to the " +
		"leader, and passes the reply on."
	hintSlow    = "If the nodes are merely slow, shorten their timeouts or raise --time-limit."
	hintVerdict = "The report explains the verdict."
	// hintPostponed takes a rule and its stage.
	hintPostponed = "The nodes broke the rule %s, which counts from the stage %s on. It can " +
		"also make this stage fail, by causing the loss of a committed entry."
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
	case v.Asks == "": // a malformed reply
		return hintWrongReply
	default:
		return hintProtocol
	}
}

// ruleHint returns the usual causes of a broken rule in this stage.
func (s Stage) ruleHint(rule string) string {
	if s.Durable && durableRuleHints[rule] != "" {
		return "If the earlier stages pass, the restart is the cause. " + durableRuleHints[rule]
	}
	// A vote for a shorter log has two possible causes, which the messages cannot always tell apart.
	if rule == "acknowledged-entries-stay" && slices.Contains(s.Rules, "election-restriction") {
		return "If raft-replication passes, the vote is the cause. " + ruleHints["election-restriction"]
	}
	return cmp.Or(ruleHints[rule], "The report shows the messages that break the rule "+rule+".")
}

var ruleHints = map[string]string{
	"one-vote-per-term": "Record each vote, including a candidate's vote for itself, and check " +
		"it before you grant another. Clear it only when the term increases, not whenever the " +
		"node becomes a follower.",
	"one-leader-per-term": "Two nodes won the same term. Check that a node votes once per term, " +
		"and that a candidate needs more than half of all nodes.",
	"terms-never-fall": "Adopt the term of a message only if it is later than yours, and put your " +
		"own current term into every message, replies included.",
	"elected-by-majority": "A majority of n nodes is n/2 + 1, rounded down. Count each voter " +
		"once, forget the votes when a new election starts, and ignore replies from earlier terms.",
	"election-restriction": "Before you grant a vote, compare the terms of the last entries. " +
		"Compare the lengths of the logs only if those terms are equal.",
	"log-matching": "A follower must reject append_entries unless its entry at prev_log_index " +
		"has prev_log_term. That also holds for heartbeats. A leader never changes its own entries.",
	"leader-completeness": "A leader lacked a committed entry. Check how voters compare logs, and " +
		"that a follower never deletes entries that it has acknowledged, except on a conflict.",
	"commit-by-majority": "Set a follower's match index from the request that it acknowledged, " +
		"not from the leader's current log. A follower commits no further than leader_commit and " +
		"the last entry of that request.",
	"commit-in-current-term": "Advance the leader's commit index to N only if entry N is from " +
		"the current term. Figure 8 shows why: run 'maelraft learn figure-8'.",
	"stale-terms-rejected": "Compare the term of each request with your own before anything " +
		"else. If it is earlier, reply with your term and false, and change nothing.",
	"committed-entries-stay": "A committed entry was replaced. Either the leader committed it " +
		"too early, or a node without it won an election, or a follower deleted it.",
	"state-machine-safety": "Reply to a client only after its entry is committed. Also, a " +
		"follower may raise its commit index only to the lesser of " +
		"leader_commit and the index of the request's last entry. The entries after that one may " +
		"be left over from an earlier leader. " + hintReplaced,
	"acknowledged-entries-stay": "A follower may delete entries only from a conflict on: the same " +
		"index with another term. A late or repeated append_entries must not shorten its log.",
}

const hintStoreLog = "Store entries before you acknowledge them, store deletions too, and load " +
	"the whole log from --data-dir at the start."

// durableRuleHints replace ruleHints in the stage that kills nodes.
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
}

// scenarioHint returns the hint for a scenario that was not reached. It follows what the bench
// waited for, if that is not particular to the scenario.
func scenarioHint(name, why string) string {
	hint := scenarioHints[name]
	_, awaited, _ := strings.Cut(why, "the bench waited ")
	for _, h := range awaitedHints {
		if slices.ContainsFunc(h.phrases, func(p string) bool { return strings.Contains(awaited, p) }) {
			hint = h.hint
			break
		}
	}
	if awaited == "" && why != "" && !strings.Contains(why, "--time-limit") {
		return hint
	}
	return hint + " " + hintSlow
}

// awaitedHints give the usual causes of a wait in vain, by phrases in the name of the wait.
var awaitedHints = []struct {
	phrases []string
	hint    string
}{
	{[]string{"for a vote", "for the vote of"}, "A node must grant the first request_vote of a " +
		"new term, unless the candidate's log is behind. Clear the vote whenever the term " +
		"increases. A follower that gets heartbeats must not campaign, which uses up its vote."},
	{[]string{"to campaign", "to time out"}, "A follower or candidate that hears from no leader " +
		"for an election timeout must start the next term and send request_vote to all nodes."},
	{[]string{"to reject"}, "Answer a request of an earlier term with your own term and false."},
	{[]string{"to step down"}, "Look at the term of every reply too. If it is later than yours, " +
		"adopt it and become a follower, whose election timer runs."},
	{[]string{"that serves clients", "write to succeed"}, hintUnserved},
	{[]string{"for a leader", "for a new leader", "to win an election"}, "The nodes must elect a " +
		"leader in any term, not only in the first. Clear the vote whenever the term increases, and " +
		"draw a new random timeout each time. A winner must send heartbeats at once."},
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

// historyHint returns the hint for a check that has found replies that are not linearizable.
func (s Stage) historyHint(check string) string {
	if check == loadCheck {
		return hintLoad
	}
	return historyHints[s.Name]
}

// historyHints give, by stage, the usual causes of replies that are not linearizable.
var historyHints = map[string]string{
	"raft-replication": "Apply only committed entries, each once and in order, and reply only " +
		"then. A follower must not commit entries that it has not matched with the leader's. Use " +
		"error 11 only for a request that is in no log.",
	"raft-safety": "A client saw a write that was later lost. Check how voters compare logs, and " +
		"that a leader commits only by counting an entry of its own term.",
	"raft-persistence": "A completed write was lost or applied twice in a restart. " + hintStoreLog,
	"raft-reads": "A leader that has been cut off still holds old values. Before you answer a " +
		"read, commit it through the log or confirm your term with a majority. To see this " +
		"happen, run 'maelraft learn stale-read'.",
}
