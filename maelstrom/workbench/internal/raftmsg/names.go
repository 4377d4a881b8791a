package raftmsg

import "strings"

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
	for _, name := range strings.Fields("propose readindex readindexok timeoutnow notamember") {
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
		for _, name := range strings.Fields(rpc.names) {
			for _, prefix := range []string{"", "raft"} {
				for _, suffix := range []string{"", "req", "request", "args", "rpc"} {
					table[prefix+name+suffix] = rpc.request
				}
				for _, suffix := range strings.Fields("ok res resp reply response result results") {
					table[prefix+name+suffix] = rpc.reply
				}
			}
		}
	}
	delete(table, "vote") // some nodes call the request so, and others the reply
	return table
}()

// field is the meaning of a member of a message or an entry.
type field int

const (
	fieldUnknown field = iota
	fieldTerm
	fieldMsgID
	fieldInReplyTo
	fieldLastIndex
	fieldLastTerm
	fieldPrevIndex
	fieldPrevTerm
	fieldCommit
	fieldMatch
	fieldIndex
	fieldEntries
	fieldGranted
	fieldSuccess
	fieldPreVote
	fieldNested
	fieldCommand
	fieldConfig
	fieldCount
)

// fields maps the folded names of members to their meanings.
var fields = func() map[string]field {
	table := map[string]field{}
	for f, names := range map[field]string{
		fieldTerm:      "term",
		fieldMsgID:     "msgid",
		fieldInReplyTo: "inreplyto",
		fieldLastIndex: "lastlogindex lastlogidx lastindex lastincludedindex",
		fieldLastTerm:  "lastlogterm lastterm lastincludedterm",
		fieldPrevIndex: "prevlogindex prevlogidx previndex previouslogindex",
		fieldPrevTerm:  "prevlogterm prevterm previouslogterm",
		fieldCommit:    "leadercommit leadercommitindex commitindex commit",
		fieldMatch:     "matchindex match",
		fieldIndex:     "index",
		fieldEntries:   "entries logentries",
		fieldGranted:   "votegranted granted",
		fieldSuccess:   "success",
		fieldPreVote:   "prevote isprevote",
		fieldNested:    "message vote args",
		fieldCommand:   "op command cmd operation data",
		fieldConfig:    "config configuration",
	} {
		for _, name := range strings.Fields(names) {
			table[name] = f
		}
	}
	return table
}()
