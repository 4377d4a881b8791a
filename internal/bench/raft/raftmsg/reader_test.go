package raftmsg

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

// converse has a Reader read requests from n1 to n2, and messages back, which begin with "<". It
// returns the last message and its explanation.
func converse(lines ...string) (m Message, u *Unreadable) {
	var r Reader
	for _, line := range lines {
		src, dest := "n1", "n2"
		body, isBack := strings.CutPrefix(line, "<")
		if isBack {
			src, dest = dest, src
		}
		m, _ = r.Read(src, dest, []byte(body))
		u = r.Explain(src, dest, []byte(body))
	}
	return m, u
}

const (
	ask  = `{"type":"a","msg_id":1,"term":2,"last_index":5,"last_term":1}`
	push = `{"type":"b","msg_id":2,"term":2,"prev_index":5,"prev_term":1,"log":null,"commit":4}`
)

func TestAppendEntriesInEveryForm(t *testing.T) {
	const fields = `"term":2,"prevLogIdx":5,"prev_term":1,"log":[{"term":2}],"commit_index":4`
	want := Message{
		Kind: AppendEntries, From: "n1", To: "n2", Term: 2, PrevLogIndex: n(5), PrevLogTerm: n(1),
		LeaderCommit: n(4), Entries: []Entry{{Term: n(2)}},
	}
	for _, body := range []string{
		`{"type":"x",` + fields + `}`,
		`{"type":"raft","payload":{"Replicate":{` + fields + `}}}`,
		`{"type":"raft","rpc":{"t":"Replicate","c":{` + fields + `}}}`,
		`{"type":"raft","data":"{` + strings.ReplaceAll(fields, `"`, `\"`) + `}"}`,
		`{"type":"x","currentTerm":2,"prefixLen":5,"prefixTerm":1,` +
			`"suffix":[[2,null]],"commitLength":4}`,
		`{"type":"x","lTerm":2,"lPrefixLen":5,"lPrefixTerm":1,` +
			`"lSuffix":[[{},2]],"lCommitLength":4}`,
		`{"type":"x","leader_term":7,"term":2,"prev":{"index":5,"term":1},` +
			`"entries":[{"Noop":{"term":2}}],"commit":4}`,
	} {
		got, u := converse(body)
		got.Type, got.EntriesJSON = "", ""
		if !reflect.DeepEqual(got, want) || u != nil {
			t.Errorf("%s:\n got %+v, %v", body, got, u)
		}
	}
}

func TestReaderKnowsRepliesByTheirRequests(t *testing.T) {
	const yes = `<{"type":"c","term":2,"ok":true}`
	for _, c := range []struct {
		want  Kind
		lines []string
	}{
		{RequestVote, []string{`{"type":"a","term":1,"candidate_id":"n1"}`}},
		{RequestVote, []string{`{"op":"v","term":2,"last_index":1,"last_term":1}`}},
		{RequestVote, []string{`{"op":1,"term":2,"candidate":"bjE=","last_index":1,"last_term":1}`}},
		{InstallSnapshot, []string{`{"data":"e30=","term":2,"last_index":1,"last_term":1}`}},
		{VoteReply, []string{ask, push, `<{"type":"c","in_reply_to":1,"term":2,"ok":true}`}},
		{AppendReply, []string{ask, push, `<{"type":"c","in_reply_to":2,"term":2}`}},
		{VoteReply, []string{ask, yes}},
		{AppendReply, []string{ask, `<{"type":"d","term":2,"ok":true}`, ask, push, yes}},
		{VoteReply, []string{ask, `<{"type":"request_vote","term":2,"granted":true}`}},
		{PreVoteReply, []string{
			`{"type":"request_vote","pre_vote":true,"term":2,"msg_id":1}`,
			`<{"type":"request_vote_res","in_reply_to":1,"term":2,"vote_granted":true}`,
		}},
		{0, []string{ask, push, yes}}, // it may answer either
		{0, []string{yes}},
		{0, []string{push, `<{"type":"error","in_reply_to":2,"term":2}`}},
		{0, []string{push, `<{"type":"forward_ok","in_reply_to":9,"term":2,"success":true}`}},
		{0, []string{
			push, `{"type":"forward","msg_id":2}`, `<{"type":"c","in_reply_to":2,"term":2}`,
		}},
		{0, []string{`{"type":"forward","request":{"key":1,"value":` + push + `}}`}},
		{0, []string{`{"type":"coordinator","term":2,"leader":"n1"}`}},
		{0, []string{`{"type":"heartbeat","term":2,"leader":"n3"}`}},
		{0, []string{`{"type":"sync","term":2,"log":[1],"commit":1}`}},
	} {
		if got, _ := converse(c.lines...); got.Kind != c.want {
			t.Errorf("%q: got %v, want %v", c.lines, got.Kind, c.want)
		}
	}
}

func TestExplainNamesTheMissingField(t *testing.T) {
	for body, want := range map[string]string{
		`<{"type":"c","in_reply_to":1,"granted":true}`:      "looks like RequestVote reply, and lacks term",
		`<{"type":"c","in_reply_to":1,"term":2,"yes":true}`: "looks like RequestVote reply, and lacks vote_granted",
		`{"type":"get_votes","epoch":1}`:                    "looks like RequestVote, and lacks term, last_log_index, last_log_term",
		strings.Replace(push, "prev_term", "pt", 1):         "looks like AppendEntries, and lacks prev_log_term",
		strings.Replace(push, "null", `[{"epoch":1}]`, 1):   "looks like AppendEntries, and lacks a term in each entry",
		`{"type":"read","key":1}`:                           "is not like any message of Raft, and lacks term",
	} {
		_, u := converse(ask, body)
		if u == nil || !strings.HasSuffix(u.String(), want+": "+strings.TrimPrefix(body, "<")) {
			t.Errorf("%s: got %v", body, u)
		}
	}
}

func TestContents(t *testing.T) {
	for entry, want := range map[string]struct{ has, isComplete bool }{
		`{"term":7,"index":7,"op":"write"}`: {false, true},
		`{"term":1,"op":{"put":{"k":[7]}}}`: {true, true},
		`{"term":1,"op":"{\"value\":7}"}`:   {true, true},
		`{"term":1,"op":"U0VUIGs9Nw=="}`:    {true, true},
		`{"term":1,"op":[107,32,61,32,55]}`: {true, true},
		`{"term":1,"op":"AAECAw=="}`:        {false, false},
		`{"term":1,"op":[0,1,2,14]}`:        {false, false},
	} {
		m, _ := converse(strings.Replace(push, "null", "["+entry+"]", 1))
		var numbers []int64
		isComplete := m.Contents(func(n int64) { numbers = append(numbers, n) })
		if slices.Contains(numbers, 7) != want.has || isComplete != want.isComplete {
			t.Errorf("%s: got %v, %v", entry, numbers, isComplete)
		}
	}
}

func FuzzReader(f *testing.F) {
	for body := range examples {
		f.Add(ask, push, "<"+body)
	}
	f.Fuzz(func(t *testing.T, a, b, c string) {
		m, u := converse(a, b, c)
		m.Contents(func(int64) {})
		if u != nil && (len(u.Missing) == 0 || u.String() == "") {
			t.Errorf("got %+v, %+v", m, u)
		}
	})
}

func TestNullIsNotMissing(t *testing.T) {
	_, u := converse(strings.Replace(push, `"prev_term":1`, `"prev_term":null,"other":1`, 1))
	if u != nil {
		t.Error(u)
	}
}
