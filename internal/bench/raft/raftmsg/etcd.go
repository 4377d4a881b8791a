package raftmsg

import (
	"strconv"
	"strings"

	"github.com/tidwall/gjson"
)

// etcd's library, and its ports such as raft-rs, have one record for all messages: raftpb.Message.
// Only its type says what index and logTerm mean, and a reply says yes by lacking reject.

// etcdTypes has the values of raftpb.MessageType that nodes send each other. The first name is
// etcd's, and the second that of raft-rs.
var etcdTypes = []struct {
	number int
	names  string
	role   role
}{
	{2, "MsgProp MsgPropose", role{isUnrelated: true}},
	{3, "MsgApp MsgAppend", role{kind: AppendEntries}},
	{4, "MsgAppResp MsgAppendResponse", role{kind: AppendReply}},
	{5, "MsgVote MsgRequestVote", role{kind: RequestVote}},
	{6, "MsgVoteResp MsgRequestVoteResponse", role{kind: VoteReply}},
	{7, "MsgSnap MsgSnapshot", role{kind: InstallSnapshot}},
	{8, "MsgHeartbeat", role{kind: AppendEntries, isHeartbeat: true}},
	{9, "MsgHeartbeatResp MsgHeartbeatResponse", role{kind: AppendReply, isHeartbeat: true}},
	{13, "MsgTransferLeader", role{isUnrelated: true}},
	{14, "MsgTimeoutNow", role{isUnrelated: true}},
	{15, "MsgReadIndex", role{isUnrelated: true}},
	{16, "MsgReadIndexResp", role{isUnrelated: true}},
	{17, "MsgPreVote MsgRequestPreVote", role{kind: PreVote}},
	{18, "MsgPreVoteResp MsgRequestPreVoteResponse", role{kind: PreVoteReply}},
}

// etcdRoles maps the numbers, as text, and the names of etcdTypes to their roles.
var etcdRoles = func() map[string]role {
	table := map[string]role{}
	for _, t := range etcdTypes {
		for _, name := range append(strings.Fields(t.names), strconv.Itoa(t.number)) {
			table[name] = t.role
		}
	}
	return table
}()

// numbering says whose numbers the numeric types of a run are.
type numbering int

const (
	numberingOpen numbering = iota
	numberingEtcd
	numberingOwn
)

// after returns what is known of a run's numbering after a message. Every Raft begins with an
// election, so the numbers are etcd's if the first record asks for a vote by etcd's numbers.
func (known numbering) after(p *parsed) numbering {
	if known != numberingOpen || !isNumeric(p.innermostName()) {
		return known
	}
	hasEnds := p.record.Get("to").Exists() && p.record.Get("from").Exists()
	hasPosition := p.has(fieldLogTerm) && p.has(fieldIndex)
	looksLikeEtcd := p.has(fieldTerm) && (hasEnds || hasPosition)
	if !looksLikeEtcd {
		return numberingOwn
	}
	switch etcdRoles[p.innermostName()].kind {
	case RequestVote, PreVote:
		if !p.has(fieldLastTerm) && !p.has(fieldPrevTerm) { // the fields are etcd's too
			return numberingEtcd
		}
	case VoteReply, PreVoteReply:
		return numberingOpen // a journal may have a quick reply before its request
	}
	return numberingOwn
}

func isNumeric(name string) bool { return name != "" && name[0] >= '0' && name[0] <= '9' }

// completeEtcd adds what a record of etcd leaves out or nests.
func (p *parsed) completeEtcd() {
	if p.role.kind == InstallSnapshot {
		metadata := p.record.Get("snapshot.metadata")
		p.values[fieldLastIndex], p.values[fieldLastTerm] = metadata.Get("index"), metadata.Get("term")
		p.values[fieldIndex], p.values[fieldLogTerm] = gjson.Result{}, gjson.Result{}
		return
	}
	for _, f := range [...]field{fieldIndex, fieldLogTerm, fieldCommit} {
		p.add(f, gjson.Result{Type: gjson.Number})
	}
}

// isEtcdChange reports whether a raftpb.EntryType is EntryConfChange or EntryConfChangeV2.
func isEtcdChange(entryType int64) bool { return entryType == 1 || entryType == 2 }
