package raftmsg

import (
	"encoding/base64"
	"slices"
	"strings"
	"unicode"

	"github.com/tidwall/gjson"
)

const (
	// maxNumber bounds terms and indexes, so that sums of them cannot overflow.
	maxNumber = 1 << 53
	// maxWrappers is how many of Maelraft's wrappers a message can have: packed around a relay.
	maxWrappers = 2
	// maxDepth is how deeply the package looks into a message or a command.
	maxDepth = 16
)

// Decode reads one message from src to dest by itself, and reports whether it is a Raft message.
// It misses the replies that only their requests identify; a Reader finds those too. The result
// shares no memory with body.
func Decode(src, dest string, body []byte) (Message, bool) {
	var p parsed
	p.parse(src, dest, body)
	p.findRole(numberingOpen.after(&p))
	return p.as(p.kindByItself())
}

// parsed is a message whose kind is still open.
type parsed struct {
	members
	head Message // the fields that all kinds have
	// role is what the user or etcd's library says about the type, if anything.
	role role
}

// unwrap returns the message inside Maelraft's wrappers, and sets the ends of a relay.
func (p *parsed) unwrap(body gjson.Result) gjson.Result {
	for range maxWrappers {
		switch name := body.Get("type").Str; {
		case name == "packed" && body.Get("data").Type == gjson.String:
			data, err := base64.StdEncoding.DecodeString(body.Get("data").Str)
			if err != nil {
				return body
			}
			body = gjson.ParseBytes(data)
		case name == "relay" && body.Get("to").Type == gjson.String:
			p.head.From = strings.Clone(body.Get("from").Str)
			p.head.To = strings.Clone(body.Get("to").Str)
			body = body.Get("body")
		default:
			return body
		}
	}
	return body
}

func (p *parsed) parse(src, dest string, text []byte) {
	p.head.From, p.head.To = src, dest
	body := p.unwrap(gjson.ParseBytes(text))
	if !body.IsObject() {
		return
	}
	p.collect(body, 0)
	m := &p.head
	m.Term = p.number(fieldTerm).N
	m.MsgID, m.InReplyTo = p.number(fieldMsgID), p.number(fieldInReplyTo)
	if !m.MsgID.Known && len(p.names) > 0 && lookUp(kinds, p.names[0]) != 0 {
		m.Native = body.Get("term").Exists() && body.Get("message").IsObject()
	}
	if m.Native {
		p.names = p.names[:1]
		if p.named() == InstallSnapshot {
			p.values[fieldLastIndex] = p.values[fieldIndex]
			p.values[fieldLastTerm] = body.Get("message.Term")
		}
	}
	p.locateSnapshot(body)
	m.Type = strings.Clone(strings.Join(p.names, "/"))
}

// innermostName returns the name that is closest to the term, or "".
func (p *parsed) innermostName() string {
	if len(p.names) == 0 {
		return ""
	}
	return p.names[len(p.names)-1]
}

// findRole sets the role of a message whose type the user has mapped, or is one of etcd's.
func (p *parsed) findRole(numbers numbering) {
	if p.head.Native {
		return
	}
	for _, name := range slices.Backward(p.names) {
		if r, ok := p.given.types[name]; ok {
			p.role = r
			return
		}
		if r, ok := etcdRoles[name]; ok && (numbers == numberingEtcd || !isNumeric(name)) {
			p.role, p.isEtcd, p.head.isEtcd = r, true, true
			p.completeEtcd()
			return
		}
		if lookUp(kinds, name) != 0 {
			return
		}
	}
}

// namesEntry reports whether the message has the term of an entry, as each request of Raft does.
func (p *parsed) namesEntry() bool {
	return p.has(fieldLastTerm) || p.has(fieldPrevTerm) || p.has(fieldLogTerm)
}

// isFlat reports whether the message has the fields of several kinds, as a record does that serves
// for all of them. Its fields then do not show its kind.
func (p *parsed) isFlat() bool {
	hasCandidate := p.values[fieldCandidate].Exists()
	if _, hasResult := p.result(fieldSuccess); !hasResult {
		return hasCandidate && p.has(fieldLastTerm) && p.has(fieldPrevTerm)
	}
	hasMore := hasCandidate || p.has(fieldCommit) || p.values[fieldEntries].Exists()
	return p.namesEntry() && (hasMore || isNumeric(p.innermostName()))
}

// named returns the kind of the innermost name that is one of the paper's, or 0.
func (p *parsed) named() Kind {
	for _, name := range slices.Backward(p.names) {
		if k := lookUp(kinds, name); k != 0 && (k < StaleTerm || p.head.Native) {
			return k
		}
	}
	return 0
}

// kindByItself returns the kind that the message shows without its request, or 0.
func (p *parsed) kindByItself() Kind {
	if p.role != (role{}) {
		return p.role.kind
	}
	k := p.named()
	_, hasResult := p.result(fieldSuccess)
	switch {
	case p.head.Native:
	case k.isRequest() && hasResult && p.mayAnswerNamesake():
		k = k.reply()
	case k == 0 && !hasResult && !p.isFlat():
		k = p.requestByFields()
	}
	isNamedPreVote := !p.head.Native && hintOf(p.names).request == PreVote
	isPreVote := p.values[fieldPreVote].Type == gjson.True || isNamedPreVote
	if isPreVote && (k == RequestVote || k == VoteReply) {
		k += PreVote - RequestVote
	}
	return k
}

// mayAnswerNamesake reports whether a message with a result may be a reply that has the type of its
// request.
func (p *parsed) mayAnswerNamesake() bool {
	return p.requestByFields() == 0 && (p.head.InReplyTo.N != 0 || !p.namesEntry())
}

// requestByFields returns the kind of request that the fields identify, or 0. An encoder may have
// omitted those that are zero.
func (p *parsed) requestByFields() Kind {
	h := hintOf(p.names)
	// A leader may send its next attempt as the reply to a refusal.
	isRetry := p.has(fieldPrevIndex) && p.values[fieldEntries].IsArray() && p.has(fieldCommit)
	isPlainReply := p.head.InReplyTo.N != 0 && !isRetry
	switch {
	case h.isReply || isPlainReply:
		return 0
	case p.looksLikeSnapshot(h):
		return InstallSnapshot
	case p.looksLikeAppend(h):
		return AppendEntries
	case p.values[fieldCandidate].Str == p.head.From:
		return RequestVote
	case !p.number(fieldLastIndex, fieldLogIndex).Known,
		!p.number(fieldLastTerm, fieldLogTerm).Known:
		return 0
	case p.has(fieldCandidate): // its name may be encoded, or be a number
	case p.has(fieldLeader) || p.hasData() || p.hasIncluded:
		return InstallSnapshot
	}
	return RequestVote
}

// hasData reports whether a message carries data. A word, as in "op":"vote", only names it.
func (p *parsed) hasData() bool {
	text := p.values[fieldCommand].Str
	isOther := func(r rune) bool { return !unicode.IsLetter(r) && !strings.ContainsRune("_-.", r) }
	isWord := text != "" && len(text) <= maxName && !strings.ContainsFunc(text, isOther)
	return p.has(fieldCommand) && !isWord
}

func (p *parsed) looksLikeAppend(h hint) bool {
	count := 0
	for _, isPresent := range [...]bool{
		p.has(fieldPrevIndex), p.has(fieldPrevTerm), p.values[fieldEntries].IsArray(),
		p.has(fieldCommit), p.values[fieldLeader].Str == p.head.From, h.request == AppendEntries,
	} {
		if isPresent {
			count++
		}
	}
	if count >= 3 {
		return true
	}
	// Other protocols have leaders, logs and commits too, but do not name the previous entry.
	namesPrev := p.has(fieldPrevIndex) || p.has(fieldPrevTerm) || p.has(fieldLogTerm)
	return count == 2 && (namesPrev || h.request == AppendEntries)
}

// as returns the message with the fields of a kind, and reports whether it can be of that kind.
func (p *parsed) as(k Kind) (Message, bool) {
	if k == 0 || !p.number(fieldTerm).Known {
		return Message{}, false
	}
	m := p.head
	switch m.Kind = k; k {
	case RequestVote, PreVote, InstallSnapshot:
		m.LastLogIndex = p.index(fieldLastIndex)
		m.LastLogTerm = p.number(fieldLastTerm, fieldLogTerm)
	case VoteReply, PreVoteReply:
		m.Granted, m.HasResult = p.answer(fieldGranted)
	case AppendEntries:
		m.LeaderCommit = p.number(fieldCommit)
		if !p.role.isHeartbeat {
			m.PrevLogIndex = p.index(fieldPrevIndex)
			m.PrevLogTerm = p.number(fieldPrevTerm, fieldLogTerm)
			p.readEntries(&m)
		}
	case AppendReply:
		p.readAcknowledgement(&m)
	}
	return m, true
}

// index returns lastLogIndex or prevLogIndex. Beside logTerm, either may be called index.
func (p *parsed) index(preferred field) Number {
	if p.has(fieldLogTerm) {
		return p.number(preferred, fieldLogIndex, fieldIndex)
	}
	return p.number(preferred, fieldLogIndex)
}

// answer returns a reply's yes or no, from its type, from a flag, or from the absence of one.
func (p *parsed) answer(preferred field) (yes, ok bool) {
	if p.role.hasResult {
		return p.role.result, true
	}
	if yes, ok := p.result(preferred); ok {
		return yes, true
	}
	isImplied := p.isEtcd || p.given.rejects || p.role.isHeartbeat
	return isImplied, isImplied
}

func (p *parsed) readAcknowledgement(m *Message) {
	m.Success, m.HasResult = p.answer(fieldSuccess)
	m.PrevLogIndex = p.number(fieldPrevIndex)
	if !m.Success {
		return
	}
	switch m.MatchIndex = p.matchIndex(); {
	case p.role.isHeartbeat:
		m.MatchIndex = Number{0, true} // it acknowledges no entry
	case m.MatchIndex.N <= 0 && (p.isEtcd || p.isFlat()):
		m.MatchIndex = Number{} // the node may never set that field
	}
	saysYes := p.role.hasResult || p.values[fieldSuccess].IsBool() || p.values[fieldGranted].IsBool()
	m.Tacit = !saysYes && m.MatchIndex.N <= 0
}

func (p *parsed) matchIndex() Number {
	if next := p.number(fieldNext); next.Known && !p.has(fieldMatch) {
		return Number{next.N - 1, true}
	}
	return p.number(fieldMatch, fieldIndex, fieldLastIndex, fieldLogIndex)
}

// IsType reports whether a type is the usual name of a Raft message, or of a wrapper around one.
func IsType(name string) bool {
	return name == "packed" || name == "relay" || lookUp(kinds, name) != 0
}
