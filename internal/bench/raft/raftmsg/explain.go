package raftmsg

import (
	"fmt"
	"slices"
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
	// IsFlat reports that it has the fields of several kinds, and an unknown type.
	IsFlat bool
	// IsEncoded reports that it holds binary data or a list of messages, and no term beside them.
	IsEncoded bool
	// Purpose is what it seems to be for, if Closest is 0.
	Purpose Purpose
	// Draft, if the caller sets it, is the text of the run's Draft.
	Draft string

	unknownType string // its type, unless that has a meaning or may be only a wrapper's
}

// String returns a clause that names the missing fields and shows the start of the message, and
// then the draft. An error lacks no field: its own text says what is wrong.
func (u *Unreadable) String() string {
	if gjson.Get(u.Body, "type").Str == "error" {
		return fmt.Sprintf("%s answered a message of %s with an error: %.300s",
			u.From, u.To, u.Body)
	}
	lacks := ", and lacks " + strings.Join(u.Missing, ", ")
	what := "is not like any message of Raft" + lacks
	switch {
	case u.Closest != 0:
		what = "looks like " + u.Closest.String() + lacks
	case u.IsFlat:
		what = "has the fields of several of Raft's messages, and a type that the bench does not know"
	case u.IsEncoded:
		what = "holds binary data or a list of messages, but the bench reads only one message in " +
			"JSON at a time"
	}
	text := fmt.Sprintf("a message from %s to %s %s: %.300s", u.From, u.To, what, u.Body)
	if u.Draft == "" {
		return text
	}
	return fmt.Sprintf("%s. If the nodes have other names, replace each ? with a meaning such as "+
		"request_vote, append_entries_res, term or other, and add %s '%s'", text, NamesFlag, u.Draft)
}

// Explain returns what a message lacks, or nil if it is a readable Raft message or is known to be
// none. It does not change the Reader, and may be called before or after Read.
func (r *Reader) Explain(src, dest string, body []byte) *Unreadable {
	var p parsed
	r.parse(&p, src, dest, body)
	if p.head.Native || p.role.isUnrelated {
		return nil
	}
	u := &Unreadable{From: src, To: dest, Closest: r.kindOf(&p)}
	if u.Closest == 0 && p.named() == 0 && (p.has(fieldTerm) || !p.hasObjects) {
		u.unknownType = p.innermostName()
	}
	_, u.Partial = p.as(u.Closest)
	if u.Closest == 0 {
		u.Closest = p.closest(r.links[[2]string{dest, src}] != nil)
	}
	if u.Missing = p.missing(u.Closest, u.Partial); u.Missing == nil {
		return nil
	}
	u.Body = string(body)
	if u.Closest == 0 {
		r.describeForeign(u, &p)
	}
	return u
}

// missing returns what a message lacks to be of kind k. isRead reports that Read accepts it.
func (p *parsed) missing(k Kind, isRead bool) (names []string) {
	if isRead && (p.isEtcd || p.role.isHeartbeat) {
		return nil
	}
	if !p.number(fieldTerm).Known {
		names = []string{"term"}
	}
	for _, w := range p.wanted(k) {
		if !w.isPresent && (!isRead || w.hasStandIn) {
			names = append(names, w.name)
		}
	}
	switch {
	case isRead || names != nil:
		return names
	case k == 0 || k.isRequest():
		return []string{"the fields of request_vote or append_entries"}
	}
	return []string{"the in_reply_to of a request that the bench could read"}
}

// describeForeign adds what can be said about a message that resembles none of Raft's.
func (r *Reader) describeForeign(u *Unreadable, p *parsed) {
	body := gjson.Parse(u.Body)
	u.Purpose = r.Names.purposeOf(body, nil)
	if lookUp(kinds, p.innermostName()) == Other {
		u.Purpose = ForNothing // a usual extension, such as TimeoutNow
	}
	u.IsFlat = p.isFlat()
	if p.has(fieldTerm) || u.Purpose == ForClient {
		return
	}
	for _, value := range body.ForEach {
		u.IsEncoded = u.IsEncoded || isEncoded(value) || isBatch(value)
	}
}

// minBinary is the length of the shortest base64 that is taken for a binary message.
const minBinary = 12

// isEncoded reports whether a value is a string with binary data.
func isEncoded(value gjson.Result) bool {
	data, ok := decodeText(value.Str)
	isControl := func(b byte) bool { return b < ' ' }
	isName := !strings.ContainsAny(value.Str, "0123456789+/=") && !strings.Contains(value.Str, "AA")
	return ok && len(value.Str) >= minBinary && !isName && slices.ContainsFunc(data, isControl)
}

// isBatch reports whether a value is a list whose first element may be a whole message.
func isBatch(value gjson.Result) bool {
	if !value.IsArray() {
		return false
	}
	element := value.Get("0")
	if inner, ok := embedded(element); ok {
		element = inner
	}
	if isEncoded(element) {
		return true
	}
	return element.Get("term").Exists() && element.Get("to").Exists()
}

// closest returns the kind that an unrecognized message resembles, or 0. wasAsked reports that its
// receiver has sent its sender a request.
func (p *parsed) closest(wasAsked bool) Kind {
	h := hintOf(p.names)
	switch {
	case p.has(fieldKey):
	case h.request != 0 && h.isReply:
		return h.request.reply()
	case p.isFlat():
	case h.request != 0:
		return h.request
	case p.has(fieldPrevIndex) || p.has(fieldPrevTerm):
		return AppendEntries
	case p.has(fieldGranted) && !p.namesEntry() && (wasAsked || p.head.InReplyTo.N != 0):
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
	index := func(name string, preferred field) want {
		w := number(name, preferred)
		w.isPresent = w.isPresent || p.index(preferred).Known
		return w
	}
	result := func(name string) []want {
		_, ok := p.answer(fieldSuccess)
		return []want{{name, ok, p.hasOtherBool || p.has(fieldGranted) || p.has(fieldSuccess)}}
	}
	switch k {
	case RequestVote, PreVote:
		return []want{
			index("last_log_index", fieldLastIndex),
			number("last_log_term", fieldLastTerm, fieldLogTerm),
		}
	case VoteReply, PreVoteReply:
		return result("vote_granted")
	case AppendEntries:
		entries := p.values[fieldEntries]
		isList := entries.IsArray() || entries.Raw == "null"
		var m Message
		m.PrevLogIndex = p.index(fieldPrevIndex)
		p.readEntries(&m)
		return []want{
			index("prev_log_index", fieldPrevIndex),
			number("prev_log_term", fieldPrevTerm, fieldLogTerm),
			{"entries", isList, p.hasOtherList || p.has(fieldEntries)},
			{"a term in each entry", !m.LacksEntryTerms(), true},
			number("leader_commit", fieldCommit),
		}
	case AppendReply:
		return result("success")
	}
	return nil
}
