package raftmsg

import (
	"fmt"
	"strings"

	"github.com/tidwall/gjson"
)

// Unreadable explains why a message between nodes cannot be read, wholly or in part.
type Unreadable struct {
	From, To string
	// Body is the message as the node wrote it.
	Body string
	// Closest is the kind that it resembles most. It is 0 if nothing in it suggests Raft, as in a
	// forwarded request of a client.
	Closest Kind
	// Missing names the fields that were not found, as the course spells them.
	Missing []string
	// Partial reports that Read accepts the message. It has other members in place of the missing
	// ones, so those are probably not zeros that its encoder omitted.
	Partial bool
}

// String returns a clause that names the missing fields and ends with the start of the message.
// An error lacks no field: its own text says what is wrong.
func (u *Unreadable) String() string {
	if gjson.Get(u.Body, "type").Str == "error" {
		return fmt.Sprintf("%s answered a message of %s with an error: %.300s",
			u.From, u.To, u.Body)
	}
	what := "is not like any message of Raft"
	if u.Closest != 0 {
		what = "looks like " + u.Closest.String()
	}
	return fmt.Sprintf("a message from %s to %s %s, and lacks %s: %.300s",
		u.From, u.To, what, strings.Join(u.Missing, ", "), u.Body)
}

// Explain returns what a message lacks, or nil if it is a readable Raft message. It does not change
// the Reader, and may be called before or after Read.
func (r *Reader) Explain(src, dest string, body []byte) *Unreadable {
	var p parsed
	p.parse(src, dest, body)
	u := &Unreadable{From: src, To: dest, Closest: r.kindOf(&p)}
	if _, u.Partial = p.as(u.Closest); u.Closest == 0 {
		u.Closest = p.closest()
	}
	if !p.number(fieldTerm).Known {
		u.Missing = []string{"term"}
	}
	for _, w := range p.wanted(u.Closest) {
		if !w.isPresent && (!u.Partial || w.hasStandIn) {
			u.Missing = append(u.Missing, w.name)
		}
	}
	switch {
	case p.head.Native || u.Partial && u.Missing == nil:
		return nil
	case u.Missing != nil:
	case u.Closest == 0 || u.Closest.isRequest():
		u.Missing = []string{"the fields of request_vote or append_entries"}
	default:
		u.Missing = []string{"the in_reply_to of a request that the bench could read"}
	}
	u.Body = string(body)
	return u
}

// closest returns the kind that an unrecognised message resembles, or 0.
func (p *parsed) closest() Kind {
	h := hintOf(p.names)
	switch {
	case p.has(fieldKey):
	case h.request != 0 && h.isReply:
		return h.request.reply()
	case h.request != 0:
		return h.request
	case p.has(fieldPrevIndex) || p.has(fieldPrevTerm):
		return AppendEntries
	case p.has(fieldGranted):
		return VoteReply
	case p.has(fieldCandidate) || p.has(fieldLastTerm):
		return RequestVote
	}
	return 0
}

// want is a field that a kind has. hasStandIn reports a member that may be it, in a spelling or of
// a type that the package does not know.
type want struct {
	name                  string
	isPresent, hasStandIn bool
}

func (p *parsed) wanted(k Kind) []want {
	number := func(name string, choices ...field) want {
		isPresent := p.number(choices...).Known || p.values[choices[0]].Raw == "null"
		return want{name, isPresent, p.hasOtherNumber || p.has(choices[0])}
	}
	result := func(name string) []want {
		_, ok := p.result(fieldSuccess)
		return []want{{name, ok, p.hasOtherBool || p.has(fieldGranted) || p.has(fieldSuccess)}}
	}
	switch k {
	case RequestVote, PreVote:
		return []want{
			number("last_log_index", fieldLastIndex, fieldLogIndex),
			number("last_log_term", fieldLastTerm, fieldLogTerm),
		}
	case VoteReply, PreVoteReply:
		return result("vote_granted")
	case AppendEntries:
		entries := p.values[fieldEntries]
		var m Message
		m.PrevLogIndex = p.number(fieldPrevIndex, fieldLogIndex)
		m.readEntries(entries)
		return []want{
			number("prev_log_index", fieldPrevIndex, fieldLogIndex),
			number("prev_log_term", fieldPrevTerm, fieldLogTerm),
			{"entries", entries.IsArray(), p.hasOtherList || p.has(fieldEntries)},
			{"a term in each entry", !m.LacksEntryTerms(), true},
			number("leader_commit", fieldCommit),
		}
	case AppendReply:
		return result("success")
	}
	return nil
}
