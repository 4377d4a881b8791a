package raftmsg

import (
	"slices"
	"strings"
	"unicode"
)

// maxName is longer than any name in the tables below.
const maxName = 40

// fold appends name in lower case and without separators, so that all spellings are equal. It
// appends nothing for a name that is too long to be known.
func fold(to []byte, name string) []byte {
	if len(name) > maxName {
		return to
	}
	for _, c := range []byte(name) {
		switch {
		case c >= 'A' && c <= 'Z':
			to = append(to, c+'a'-'A')
		case c != '_' && c != '-' && c != '.':
			to = append(to, c)
		}
	}
	return to
}

// lookUp returns the table's value for a name in any spelling.
func lookUp[T any](table map[string]T, name string) T {
	var buffer [maxName]byte
	return table[string(fold(buffer[:0], name))]
}

// kinds maps the folded types of messages to their kinds.
var kinds = func() map[string]Kind {
	table := map[string]Kind{"staleterm": StaleTerm}
	const others = "propose readindex readindexok timeoutnow notamember recovery recoveryok"
	for name := range strings.FieldsSeq(others) {
		table[name] = Other
	}
	for _, rpc := range []struct {
		request, reply Kind
		names          string
	}{
		{RequestVote, VoteReply, "requestvote requestvotes vote"},
		{PreVote, PreVoteReply, "prevote requestprevote prerequestvote"},
		{AppendEntries, AppendReply, "appendentries appendentry"},
		{InstallSnapshot, SnapshotReply, "installsnapshot"},
	} {
		for name := range strings.FieldsSeq(rpc.names) {
			for _, prefix := range []string{"", "raft"} {
				for _, suffix := range []string{"", "req", "request", "args", "rpc"} {
					table[prefix+name+suffix] = rpc.request
				}
				for suffix := range strings.FieldsSeq("ok res resp reply response result results") {
					table[prefix+name+suffix] = rpc.reply
				}
			}
		}
	}
	delete(table, "vote") // some nodes call the request so, and others the reply
	return table
}()

// hint is what the words in a name suggest: a kind of request, and whether it is the reply to it.
type hint struct {
	request Kind
	isReply bool
}

// topics lists the words that suggest a kind of request. The first that a name contains decides.
var topics = []struct {
	word string
	kind Kind
}{
	{"prevote", PreVote},
	{"preelect", PreVote},
	{"vote", RequestVote},
	{"snap", InstallSnapshot},
	{"append", AppendEntries},
	{"heartbeat", AppendEntries},
}

var replyEndings = strings.Fields("ok res resp reply response result results ack")

// hintOf returns the hint of the innermost name that has one.
func hintOf(names []string) hint {
	for _, name := range slices.Backward(names) {
		var buffer [maxName]byte
		folded := string(fold(buffer[:0], name))
		for _, topic := range topics {
			if strings.Contains(folded, topic.word) {
				ends := func(ending string) bool { return strings.HasSuffix(folded, ending) }
				return hint{topic.kind, slices.ContainsFunc(replyEndings, ends)}
			}
		}
	}
	return hint{}
}

// field is the meaning of a member of a message or an entry.
type field int

const (
	fieldUnknown field = iota
	fieldIgnored       // by the user's Names
	fieldKind          // names or numbers the message or a variant of an enum
	fieldTag           // does so if it is a string
	fieldTerm
	fieldRoleTerm // the term, unless the message also has one by that name
	fieldMsgID
	fieldInReplyTo
	fieldCandidate
	fieldLeader
	fieldLast // an object with an index and a term
	fieldLastIndex
	fieldLastTerm
	fieldIncluded // lastIncludedIndex, whose value is kept as fieldLastIndex
	fieldPrev     // an object with an index and a term
	fieldPrevIndex
	fieldPrevTerm
	fieldLogIndex // stands for lastLogIndex or prevLogIndex, whichever the message has
	fieldLogTerm
	fieldCommit
	fieldMatch
	fieldNext
	fieldIndex
	fieldEntries
	fieldGranted
	fieldSuccess
	fieldRejected
	fieldPreVote
	fieldKey // marks a client's operation
	fieldCommand
	fieldRequest // a client's request in an entry, which a node may alter
	fieldConfig
	fieldCount
)

// fieldOf returns the meaning of a member's name. The name may begin with the initial of a role, as
// cTerm does for a candidate's term.
func fieldOf(name string) field {
	f := lookUp(fields, name)
	if f != fieldUnknown || len(name) < 2 {
		return f
	}
	startsWithInitial := name[1] == '_' || unicode.IsUpper(rune(name[1]))
	startsWithRole := startsWithInitial && strings.Contains("clfv", name[:1])
	if !startsWithRole {
		return f
	}
	if f = lookUp(fields, name[1:]); f == fieldTerm {
		return fieldRoleTerm
	}
	return f
}

// fields maps the folded names of members to their meanings.
var fields = func() map[string]field {
	table := map[string]field{}
	// add enters each of the stems with each of the endings. The ending "-" stands for none.
	add := func(f field, stems, endings string) {
		for stem := range strings.FieldsSeq(stems) {
			for ending := range strings.FieldsSeq(endings) {
				table[string(fold(nil, stem+ending))] = f
			}
		}
	}
	const (
		index = "index idx len length"
		last  = "last lastlog lastentry lastlogentry lastincluded candidatelastlog"
		prev  = "prev prevlog preventry previous previouslog prefix prelog"
	)
	add(fieldKind, "type kind msgtype messagetype rpctype entrytype", "-")
	add(fieldTag, "tag t rpc method action variant", "-")
	add(fieldTerm, "term", "- id number")
	add(fieldRoleTerm, "current curr cur candidate candidates leader leaders voter follower",
		"term")
	add(fieldMsgID, "msgid", "-")
	add(fieldInReplyTo, "inreplyto", "-")
	add(fieldCandidate, "candidate", "- id name")
	add(fieldLeader, "leader", "- id name")
	add(fieldLast, last, "- id")
	add(fieldLastIndex, last, index)
	add(fieldLastTerm, last, "term")
	add(fieldPrev, prev, "- id")
	add(fieldPrevIndex, prev, index)
	add(fieldPrevIndex, "prevlogentry", "-")
	add(fieldPrevTerm, prev, "term")
	add(fieldLogIndex, "log", index+" size")
	add(fieldLogTerm, "log", "term")
	add(fieldCommit, "commit committed leadercommit leadercommitted leaderscommit", "- "+index)
	add(fieldMatch, "match matched lastmatch lastappended ack acked", "- "+index)
	add(fieldNext, "next nextlog", "index idx")
	add(fieldIndex, "index idx", "-")
	add(fieldEntries, "entries logentries newentries log logs suffix", "-")
	add(fieldGranted, "votegranted granted grant grantvote vote voted isgranted", "-")
	add(fieldSuccess, "success successful succeeded issuccess ok accept accepted result", "-")
	add(fieldSuccess, "sucess succes", "-") // common misspellings
	add(fieldRejected, "reject rejected", "-")
	add(fieldPreVote, "prevote isprevote", "-")
	add(fieldKey, "key", "-")
	add(fieldCommand, "op command cmd operation data", "-")
	add(fieldRequest, "message msg request req payload body", "-")
	add(fieldConfig, "config configuration", "-")
	return table
}()
