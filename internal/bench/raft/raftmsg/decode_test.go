package raftmsg

import (
	"encoding/base64"
	"reflect"
	"testing"

	"maelraft/raft/wire"
)

func n(value int64) Number { return Number{value, true} }

const relayed = `{"type":"relay","from":"n3","to":"n4","heard":"","body":` +
	`{"type":"request_vote_ok","term":2,"message":{"Granted":true}}}`

var examples = map[string]Message{
	`{"type":"request_vote","term":2,"candidate_id":"n1","last_log_index":1,"last_log_term":0,"msg_id":0}`: {
		Kind: RequestVote, LastLogIndex: n(1), LastLogTerm: n(0), MsgID: n(0),
	},
	`{"type":"request_vote_res","term":2,"vote_granted":true,"in_reply_to":7}`: {
		Kind: VoteReply, Granted: true, HasResult: true, InReplyTo: n(7),
	},
	`{"type":"RequestVoteResponse","Term":2}`:          {Kind: VoteReply},
	`{"type":"requestVote","term":2,"preVote":true}`:   {Kind: PreVote},
	`{"type":"append_entries","term":2,"entries":"x"}`: {Kind: AppendEntries, Opaque: true},
	`{"type":"appendEntries","term":2.0,"prevLogIndex":-1,"entries":[{"term":1,"op":null},7],"leaderCommit":0}`: {
		Kind: AppendEntries, PrevLogIndex: n(-1), LeaderCommit: n(0), Entries: []Entry{{Term: n(1)}, {}},
	},
	`{"type":"AppendEntriesReply","Term":2,"Success":true,"MatchIndex":4}`: {
		Kind: AppendReply, Success: true, HasResult: true, MatchIndex: n(4),
	},
	`{"type":"append_entries","term":2,"message":{"PrevIndex":5,"PrevTerm":1,"Entries":[{"Index":6,"Term":2,"Config":{}}],"Commit":5}}`: {
		Kind: AppendEntries, Native: true, PrevLogIndex: n(5), PrevLogTerm: n(1), LeaderCommit: n(5),
		Entries: []Entry{{Index: n(6), Term: n(2), Config: true}},
	},
	`{"type":"append_entries_ok","term":2,"message":{"Success":false,"PrevIndex":7,"Match":3,"MatchTerm":1}}`: {
		Kind: AppendReply, Native: true, HasResult: true, PrevLogIndex: n(7),
	},
	`{"type":"pre_vote","term":2,"message":{"BegunAt":3,"Vote":{"LastIndex":4,"LastTerm":1}}}`: {
		Kind: PreVote, Native: true, LastLogIndex: n(4), LastLogTerm: n(1),
	},
	`{"type":"install_snapshot","term":2,"message":{"Index":9,"Term":1}}`: {
		Kind: InstallSnapshot, Native: true, LastLogIndex: n(9), LastLogTerm: n(1),
	},
	`{"type":"stale_term","term":2,"message":{}}`: {Kind: StaleTerm, Native: true},
}

func TestDecodeDialects(t *testing.T) {
	for body, want := range examples {
		got, ok := Decode("n1", "n2", []byte(body))
		want.From, want.To, want.Term, want.Type = "n1", "n2", 2, got.Type
		got.EntriesJSON = ""
		if !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %+v\nwant %+v", body, got, want)
		}
	}
}

// An unknown type is guessed from its fields, and a reply to a recovery looks like a RequestVote.
func TestEveryTypeOfMaelraftIsKnown(t *testing.T) {
	for _, name := range wire.Types() {
		body := `{"type":"` + name + `","term":2,"message":{}}`
		if got, ok := Decode("n1", "n2", []byte(body)); !ok || !got.Native {
			t.Errorf("%s is read as %+v", name, got)
		}
	}
}

func TestDecodeWrappers(t *testing.T) {
	packed := `{"type":"packed","data":"` + base64.StdEncoding.EncodeToString([]byte(relayed)) + `"}`
	for _, body := range []string{relayed, packed} {
		if m, _ := Decode("n1", "n2", []byte(body)); m.From != "n3" || m.To != "n4" || !m.Granted {
			t.Errorf("%s: got %+v", body, m)
		}
	}
}

func TestDecodeRejectsOtherMessages(t *testing.T) {
	for _, body := range []string{
		``, `[]`, `{"type":"read","term":1}`, `{"type":"request_vote"}`, `{"type":"propose","term":1}`,
		`{"type":"request_vote","term":"one"}`, `{"type":"request_vote","term":1e300}`,
		`{"type":"packed","data":"!"}`, `{"type":"relay"}`,
	} {
		if m, ok := Decode("n1", "n2", []byte(body)); ok {
			t.Errorf("%s: got %+v", body, m)
		}
	}
}

func TestEntryIdentityIgnoresNotation(t *testing.T) {
	m, _ := Decode("n1", "n2", []byte(`{"type":"append_entries","term":1,"entries":[
		{"op":{"key":1,"value":[2,3]}}, {"op":{"value":[2.0, 3],"to":null,"key":1},"applied":true},
		{"op":{"key":1,"value":[3,2]}}]}`))
	if e := m.Entries; e[0].ID == 0 || e[0].ID != e[1].ID || e[0].ID == e[2].ID {
		t.Errorf("got %+v", e)
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(relayed))
	for body := range examples {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if m, ok := Decode("n1", "n2", body); ok == (m.Kind.String() == "") {
			t.Errorf("got %+v, %v", m, ok)
		}
	})
}
