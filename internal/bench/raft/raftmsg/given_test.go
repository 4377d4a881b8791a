package raftmsg

import (
	"reflect"
	"strings"
	"testing"
)

const ownNames = "1=request_vote,2=request_vote_res,3=append_entries,4=append_entries_res:true," +
	"9=other,k=type,epoch=term,i=last_log_index,i=prev_log_index,e=last_log_term,e=prev_log_term," +
	"no=reject,items=entries,done=leader_commit,grow=config"

func mustParse(t *testing.T, text string) Names {
	t.Helper()
	names, err := ParseNames(text)
	if err != nil {
		t.Fatal(err)
	}
	return names
}

func TestNamesMapTypesAndFields(t *testing.T) {
	r := Reader{Names: mustParse(t, ownNames)}
	for body, want := range map[string]Message{
		`{"k":1,"epoch":2,"i":5,"e":1,"no":0}`: {Kind: RequestVote, LastLogIndex: n(5), LastLogTerm: n(1)},
		`{"k":2,"epoch":2}`:                    {Kind: VoteReply, HasResult: true, Granted: true},
		`{"k":2,"epoch":2,"no":1}`:             {Kind: VoteReply, HasResult: true},
		`{"k":4,"epoch":2}`:                    {Kind: AppendReply, HasResult: true, Success: true},
		`{"k":3,"epoch":2,"i":5,"e":1,"done":4,"items":[{"epoch":2,"grow":"n3"}]}`: {
			Kind: AppendEntries, PrevLogIndex: n(5), PrevLogTerm: n(1), LeaderCommit: n(4),
			Entries: []Entry{{Term: n(2), Config: true}},
		},
	} {
		got, _ := r.Read("n1", "n2", []byte(body))
		got.Type, got.EntriesJSON = "", ""
		for i, e := range got.Entries {
			got.Entries[i] = Entry{Term: e.Term, Config: e.Config}
		}
		if want.From, want.To, want.Term = "n1", "n2", 2; !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\n got %+v\nwant %+v", body, got, want)
		}
	}
	other := []byte(`{"k":9,"epoch":2,"i":5,"e":1}`)
	if _, ok := r.Read("n1", "n2", other); ok || !r.IsUnrelated(other) || r.Explain("n1", "n2", other) != nil {
		t.Error("a type that is declared as other was read, or called unreadable")
	}
}

func TestParseNamesSaysWhatIsWrong(t *testing.T) {
	for text, want := range map[string]string{
		"epoch":                           "must be your name, = and its meaning",
		"epoch=?":                         "replace the ?",
		"epoch=trem":                      "did you mean term?",
		"term=epoch":                      "your own name comes first",
		"a=request_vote,a=append_entries": "has another meaning already",
	} {
		if _, err := ParseNames(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestDraftHasTheUnknownNames(t *testing.T) {
	for given, want := range map[string]string{
		"":           "ballot=?,push=?,epoch=?,items=?,li=?",
		"epoch=term": "epoch=term,ballot=?,push=?,items=?,li=?",
	} {
		r := Reader{Names: mustParse(t, given)}
		var d Draft
		for _, body := range []string{
			`{"type":"push","epoch":1,"items":[{"epoch":1}],"msg_id":2}`,
			`{"type":"ballot","epoch":1,"li":0,"who":"n1","it's":1}`,
			`{"type":"forward","request":{"type":"write","key":1,"value":2}}`,
		} {
			d.Add(r.Explain("n1", "n2", []byte(body)), r.Names)
		}
		if got := d.Text(r.Names); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func FuzzNames(f *testing.F) {
	f.Add(ownNames, `{"k":3,"epoch":2,"i":5,"e":1,"items":[{"epoch":2,"grow":"n3"},[1,"x"]]}`)
	f.Add(" a = heartbeat ,, b=success", `{"type":"a","term":1,"b":1}`)
	f.Add("", `{"type":"raft","m":{"type":7,"to":2,"from":1,"term":2,"snapshot":{}}}`)
	f.Fuzz(func(t *testing.T, text, body string) {
		names, err := ParseNames(text)
		if err != nil {
			return
		}
		if again := mustParse(t, names.String()); !reflect.DeepEqual(again, names) {
			t.Errorf("%q is not read as %q is", names, text)
		}
		r := Reader{Names: names}
		m, _ := r.Read("n1", "n2", []byte(body))
		r.OddestEntry(&m, []string{"n1", "n2"})
		if u := r.Explain("n1", "n2", []byte(body)); u != nil {
			var d Draft
			d.Add(u, Names{})
			filled := strings.ReplaceAll(d.Text(Names{}), meaningOpen, meaningOther)
			mustParse(t, filled)
		}
	})
}
