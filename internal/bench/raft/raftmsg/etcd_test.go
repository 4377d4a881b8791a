package raftmsg

import (
	"reflect"
	"strings"
	"testing"
)

// record returns a message in the shape of raftpb.Message.
func record(fields string) string {
	return `{"type":"raft","m":{"to":2,"from":1,"term":2,` + fields + `}}`
}

var etcdVote = record(`"type":5,"logTerm":1,"index":5,"commit":0,"reject":false`)

func TestRecordsOfEtcd(t *testing.T) {
	for fields, want := range map[string]Message{
		`"type":17,"logTerm":1,"index":5`:    {Kind: PreVote, LastLogIndex: n(5), LastLogTerm: n(1)},
		`"type":6`:                           {Kind: VoteReply, HasResult: true, Granted: true},
		`"type":"MsgVoteResp","reject":true`: {Kind: VoteReply, HasResult: true},
		`"type":3,"logTerm":1,"index":5,"commit":4,"reject":false`: {
			Kind: AppendEntries, PrevLogIndex: n(5), PrevLogTerm: n(1), LeaderCommit: n(4),
		},
		`"type":4,"index":6`:                        {Kind: AppendReply, HasResult: true, Success: true, MatchIndex: n(6)},
		`"type":4,"index":0`:                        {Kind: AppendReply, HasResult: true, Success: true, Tacit: true},
		`"type":4,"index":6,"reject":true`:          {Kind: AppendReply, HasResult: true},
		`"type":8,"logTerm":0,"index":0,"commit":4`: {Kind: AppendEntries, LeaderCommit: n(4)},
		`"type":7,"index":0,"snapshot":{"metadata":{"index":9,"term":1}}`: {
			Kind: InstallSnapshot, LastLogIndex: n(9), LastLogTerm: n(1),
		},
	} {
		got, u := converse(etcdVote, record(fields))
		got.Type, want.From, want.To, want.Term, want.isEtcd = "", "n1", "n2", 2, true
		if !reflect.DeepEqual(got, want) || u != nil {
			t.Errorf("%s:\n got %+v, %v\nwant %+v", fields, got, u, want)
		}
	}
}

// In this run, 3 is a request for a vote. Read as etcd's AppendEntries, it would show two leaders.
func TestOtherNumbersAreNotGuessed(t *testing.T) {
	request := record(`"type":3,"logTerm":1,"index":5,"commit":0,"reject":false`)
	for _, lines := range [][]string{{request}, {request, "<" + request}, {request, etcdVote}} {
		m, u := converse(lines...)
		if m.Kind != 0 || u == nil || !strings.Contains(u.String(), "a type that the bench does not know") {
			t.Errorf("%q: got %+v, %v", lines, m, u)
		}
	}
}
