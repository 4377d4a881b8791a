package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/raft/raftmsg"
	"maelraft/internal/bench/virtual"
)

// maxQuoted is how many characters of a node's own text a sentence quotes.
const maxQuoted = 40

// errorMeanings explains the usual error codes of lin-kv.
var errorMeanings = map[string]string{
	"11": " (unavailable)", "20": " (no such key)", "22": " (another value)",
}

// nativeWords has the words for Maelraft's own messages, by type. TERM is the sender's term.
var nativeWords = map[string]struct{ noun, predicate, preposition string }{
	"stale_term":    {"notice of term TERM", "replies that it is in term TERM", ""},
	"propose":       {"forwarded request", "forwards a request", "to"},
	"read_index":    {"request to confirm term TERM", "asks for a confirmation", "from"},
	"read_index_ok": {"confirmation of term TERM", "confirms term TERM", ""},
	"timeout_now":   {"order to campaign", "offers its leadership", "to"},
}

func withTerm(text string, m raftmsg.Message) string {
	return strings.ReplaceAll(text, "TERM", fmt.Sprint(m.Term))
}

// phrase says that a node sends a message.
type phrase struct {
	text string
	// preposition, if not "", leads to the receivers. They are named unless all peers are.
	preposition string
	// implied marks a heartbeat, which is not mentioned beside the news that it carries.
	implied bool
}

// incoming names a message from another node.
func incoming(m *virtual.Message) string {
	r := m.Raft
	switch r.Kind {
	case raftmsg.RequestVote:
		return fmt.Sprintf("%s's request for a vote in term %d", m.Src, r.Term)
	case raftmsg.VoteReply:
		what := either(r.Granted, "vote", "refusal")
		return fmt.Sprintf("%s's %s in term %d", m.Src, what, r.Term)
	case raftmsg.AppendEntries:
		return fmt.Sprintf("%s from %s, the leader of term %d", entries(r), m.Src, r.Term)
	case raftmsg.AppendReply:
		what := either(r.Success, "acknowledgement", "rejection")
		return fmt.Sprintf("%s's %s in term %d", m.Src, what, r.Term)
	case raftmsg.PreVote: // its term may be the sender's or the next
		return m.Src + "'s request for a pre-vote"
	case raftmsg.PreVoteReply:
		return m.Src + either(r.Granted, "'s pre-vote", "'s refusal of a pre-vote")
	case raftmsg.InstallSnapshot:
		return either(m.IsChunk(), "a chunk of ", "") + m.Src + "'s " + snapshot(r)
	case raftmsg.SnapshotReply:
		return fmt.Sprintf("%s's reply to a snapshot in term %d", m.Src, r.Term)
	}
	if words, ok := nativeWords[r.Type]; ok && r.Native {
		return m.Src + "'s " + withTerm(words.noun, r)
	}
	return m.Src + "'s " + field(m.Body, "type")
}

// outgoing says that a node sends a message in a turn.
func (n *narrator) outgoing(t Turn, m *virtual.Message) phrase {
	r := m.Raft
	if t.answersSnapshot(m) {
		return phrase{text: n.snapshotAnswer(t.In, m)}
	}
	switch r.Kind {
	case raftmsg.RequestVote:
		return phrase{text: fmt.Sprintf("asks for votes in term %d", r.Term), preposition: "from"}
	case raftmsg.VoteReply:
		return phrase{text: either(r.Granted, "votes for "+m.Dest, "refuses")}
	case raftmsg.AppendEntries:
		return phrase{text: "sends " + entries(r), preposition: "to", implied: len(r.Entries) == 0}
	case raftmsg.AppendReply:
		return phrase{text: either(r.Success, "acknowledges", "rejects") + " the request"}
	case raftmsg.PreVote:
		return phrase{text: "asks for pre-votes", preposition: "from"}
	case raftmsg.PreVoteReply:
		return phrase{text: either(r.Granted, "grants it", "refuses")}
	case raftmsg.InstallSnapshot:
		part := either(m.IsChunk(), "a chunk of ", "")
		return phrase{text: "sends " + part + "its " + snapshot(r), preposition: "to"}
	}
	if words, ok := nativeWords[r.Type]; ok && r.Native {
		return phrase{text: withTerm(words.predicate, r), preposition: words.preposition}
	}
	if !slices.Contains(n.nodes, m.Dest) {
		return phrase{text: n.reply(m)}
	}
	return phrase{text: "sends " + field(m.Body, "type"), preposition: "to"}
}

// entries names what an AppendEntries carries, with the indexes that the node uses.
func entries(m raftmsg.Message) string {
	count := int64(len(m.Entries))
	first, last := m.PrevLogIndex.N+1, m.PrevLogIndex.N+count
	lacksIndexes := count > 0 && !m.PrevLogIndex.Known
	switch {
	case m.Opaque || lacksIndexes:
		return "entries" + change(m)
	case count == 0:
		return "a heartbeat"
	case count == 1:
		return fmt.Sprintf("entry %d%s%s", first, terms(m.Entries), change(m))
	}
	return fmt.Sprintf("entries %d-%d%s%s", first, last, terms(m.Entries), change(m))
}

// change says that entries change the members, if they do.
func change(m raftmsg.Message) string {
	if !slices.ContainsFunc(m.Entries, func(e raftmsg.Entry) bool { return e.Config }) {
		return ""
	}
	return either(len(m.Entries) == 1, " (a change of members)", " (with a change of members)")
}

// terms names the terms in which entries were created, if they have them.
func terms(all []raftmsg.Entry) string {
	first, last := all[0].Term, all[len(all)-1].Term
	switch {
	case !first.Known || !last.Known:
		return ""
	case first == last:
		return fmt.Sprintf(" of term %d", first.N)
	}
	return fmt.Sprintf(" of terms %d-%d", first.N, last.N)
}

// request names a client's request.
func request(a virtual.Action) string {
	switch a.Do {
	case virtual.Write:
		return fmt.Sprintf("write of %d to key %d", a.Value, a.Key)
	case virtual.CAS:
		return fmt.Sprintf("cas of key %d from %d to %d", a.Key, a.From, a.Value)
	}
	return fmt.Sprintf("read of key %d", a.Key)
}

// reply says that a node answers a client.
func (n *narrator) reply(m *virtual.Message) string {
	t, known := n.requests[m.Dest]
	asked := request(t.Action)
	switch kind := field(m.Body, "type"); {
	case !known:
		return "sends " + kind + " to " + m.Dest
	case kind == "error":
		code := field(m.Body, "code")
		return "answers the " + asked + " with error " + code + errorMeanings[code]
	case kind == "read_ok":
		return "answers the " + asked + " with " + field(m.Body, "value")
	}
	return "confirms the " + asked
}

// field returns the start of a member of a message's body, or "null".
func field(body []byte, name string) string {
	value := gjson.GetBytes(body, name)
	if value.Type == gjson.Null {
		return "null"
	}
	return printable.Shorten(value.String(), maxQuoted, "...")
}

func either(condition bool, yes, no string) string {
	if condition {
		return yes
	}
	return no
}
