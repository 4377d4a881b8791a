package wire

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"maelraft/raft"
	"maelraft/raft/core"
)

// sampleMessages returns the messages of testdata/2a3de92e.jsonl: one of every type with all
// optional fields, then some without any.
func sampleMessages() (messages []raft.Message) {
	cas := []byte(`{"client":"c5","id":9,"seen":4,"op":"cas","key":1,"from":2,"to":3}`)
	write := []byte(`{"client":"c6","id":1,"seen":0,"op":"write","key":"k","value":[1.50]}`)
	members := raft.Configuration{
		Index: 8, Voters: []raft.NodeID{"n1", "n2", "n4"}, Outgoing: []raft.NodeID{"n1", "n2", "n3"},
		Learners: []raft.NodeID{"n5"}, Witnesses: []raft.NodeID{"n4"},
	}
	entries := []raft.Entry{
		{Index: 6, Term: 1},
		{Index: 7, Term: 1, Request: core.RequestID{Node: "n3", Seq: 123}, Command: cas},
		{Index: 8, Term: 1, Config: &members},
		{
			Index: 9, Term: 1, Config: &members,
			Request: core.RequestID{Node: "n3", Seq: 124}, Command: []byte(raft.ErrBehind),
		},
	}
	vote := core.VoteRequest{LastIndex: 1, LastTerm: 1}
	replace := raft.Change{Kind: raft.Replace, Nodes: []raft.NodeID{"n1", "n2"}}
	for _, body := range []any{
		vote,
		core.VoteReply{Granted: true},
		core.AppendRequest{PrevIndex: 5, PrevTerm: 1, Commit: 5, Entries: entries},
		core.AppendReply{PrevIndex: 7, Match: 3, MatchTerm: 1},
		core.StaleReply{},
		raft.PreVoteRequest{BegunAt: 3, Vote: vote},
		raft.PreVoteReply{BegunAt: 3},
		raft.ProposeRequest{After: 3, Config: 2, Commands: []raft.Command{
			{Seq: 4, Command: write}, {Seq: 5, Change: &replace}, {Seq: 6, Command: cas},
		}},
		raft.ReadRequest{Round: 4},
		raft.ReadReply{Round: 4, Index: 3, Commit: 2},
		raft.InstallSnapshot{
			Index: 9, Term: 1, Config: members, Size: 90, Offset: 3, Data: []byte("state\xff"),
		},
		raft.ChunkReply{Index: 5, Received: 3},
		raft.TimeoutNow{},
		raft.NotMember{},
		raft.RecoveryRequest{Nonce: 6},
		raft.RecoveryReply{
			Nonce: 6, LastIndex: 9, LastTerm: 1, Config: members,
			Recovering: true, NonVoter: true, Seq: 124,
		},
	} {
		m := raft.Message{Term: 1, Body: body}
		m.Stamp = sampleStamp
		m.Promise, m.Told = raft.Promise{SentAt: 1, For: 2}, 3
		m.EarlyCommit, m.Quiet, m.Wanted = true, true, true
		messages = append(messages, m)
	}
	for _, body := range []any{
		core.AppendRequest{},
		core.AppendReply{Success: true},
		raft.ProposeRequest{},
		raft.InstallSnapshot{},
	} {
		messages = append(messages, raft.Message{Term: 1, Body: body})
	}
	return messages
}

// Do not regenerate the golden file: nodes of release 12 send and expect these bytes.
func TestBodiesMatchRelease(t *testing.T) {
	golden, err := os.ReadFile("testdata/2a3de92e.jsonl")
	lines, messages := bytes.Split(bytes.TrimSpace(golden), []byte("\n")), sampleMessages()
	if err != nil || len(lines) != len(messages) {
		t.Fatalf("%d lines for %d messages, %v", len(lines), len(messages), err)
	}
	covered := map[string]bool{}
	for i, m := range messages {
		want := lines[i]
		if got, err := AppendBody(nil, m, JSONCommands); err != nil || !bytes.Equal(got, want) {
			t.Errorf("got  %s, %v\nwant %s", got, err, want)
		}
		if got, err := ParseBody(want); err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("got  %+v, %v\nwant %+v", got, err, m)
		}
		covered[formsByType[reflect.TypeOf(m.Body)].name] = true
	}
	if got := slices.Sorted(maps.Keys(covered)); !slices.Equal(got, Types()) {
		t.Errorf("the samples cover %v of %v", got, Types())
	}
}

func checkRoundTrip(t *testing.T, m raft.Message) {
	t.Helper()
	data, err := Marshal(m)
	if err != nil || !json.Valid(data) || bytes.ContainsAny(data, "\r\n") {
		t.Fatalf("%q, %v", data, err)
	}
	got, err := Unmarshal(data)
	clear(data) // the message must not refer to it
	if err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("got  %+v, %v\nwant %+v", got, err, m)
	}
}

// fill sets every field of a value, recursively, so that a field which the codec omits is noticed.
func fill(v reflect.Value, next *int64) {
	*next++
	switch {
	case v.Type() == reflect.TypeFor[time.Duration]():
		v.SetInt(*next * int64(time.Microsecond))
	case v.CanInt():
		v.SetInt(*next)
	case v.CanUint():
		v.SetUint(uint64(*next))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString(fmt.Sprintf("<\"é\n%d", *next))
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), next)
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, next)
		}
	}
}

func TestEveryFieldSurvivesARoundTrip(t *testing.T) {
	for goType := range formsByType {
		var m raft.Message
		var counter int64
		body := reflect.New(goType).Elem()
		fill(body, &counter)
		fill(reflect.ValueOf(&m).Elem(), &counter)
		m.Body = body.Interface()
		checkRoundTrip(t, m)
	}
	for _, m := range sampleMessages() {
		m.From, m.To = "n1", "n2"
		checkRoundTrip(t, m)
	}
}

func TestBinaryCommandsSurviveARoundTrip(t *testing.T) {
	for _, text := range []string{"\x00\xff\n", "{", `{"a": 1}`, "{\n}", `"x"`, "null", "<"} {
		command, id := []byte(text), core.RequestID{Node: "n1", Seq: 1}
		for _, body := range []any{
			core.AppendRequest{Entries: []raft.Entry{{Index: 1, Term: 1, Request: id, Command: command}}},
			raft.ProposeRequest{Commands: []raft.Command{{Seq: 1, Command: command}}},
		} {
			checkRoundTrip(t, raft.Message{From: "n1", To: "n2", Body: body})
		}
	}
}

func TestMarshalRejectsUnknownBody(t *testing.T) {
	for _, body := range []any{nil, "text", &core.VoteReply{}} {
		if _, err := Marshal(raft.Message{Body: body}); err == nil {
			t.Errorf("%T was encoded", body)
		}
	}
}

func TestUnmarshalRejectsWrongTypes(t *testing.T) {
	const valid = `{"src":"n1","dest":"n2","body":{"type":"append_entries","term":1,` +
		`"message":{"PrevIndex":2,"PrevTerm":3,"Entries":[{"Index":4,"Term":5}],"Commit":6}}}`
	if _, err := Unmarshal([]byte(valid)); err != nil {
		t.Fatal(err)
	}
	for from, replacements := range map[string][]string{
		valid:                    {``, `[]`, `{}`, valid[:50], valid + "x"},
		`"src":"n1"`:             {`"src":""`, `"src":1`, `"SRC":"n1"`},
		`"append_entries"`:       {`"read"`, `5`},
		`"message":`:             {`"x":`, `"message":[],"x":`},
		`"PrevIndex":2`:          {`"x":2`, `"PrevIndex":"2"`, `"PrevIndex":1.5`, `"PrevIndex":null`},
		`[{"Index":4,"Term":5}]`: {`{}`, `[4]`, `[{"Index":4}]`},
		`"term":1`: {
			`"x":1`, `"term":-1`, `"term":"1"`, `"term":9223372036854775808`,
			`"term":1,"times":1`, `"term":1,"promise":{}`, `"term":1,"early_commit":1`,
		},
		`"Term":5`: {
			`"Term":5,"Config":["n1"]`, `"Term":5,"Config":{"Voters":[1]}`, `"Term":5,"By":"n1"`,
			`"Term":5,"Command":7`, `"Term":5,"Command":"no base64"`,
		},
	} {
		for _, to := range replacements {
			text := strings.Replace(valid, from, to, 1)
			if m, err := Unmarshal([]byte(text)); err == nil {
				t.Errorf("%s was decoded as %+v", text, m)
			}
		}
	}
}

// FuzzUnmarshal checks that the encoding of every decoded message is stable.
func FuzzUnmarshal(f *testing.F) {
	for _, m := range sampleMessages() {
		body, _ := AppendBody(nil, m, JSONCommands)
		f.Add(fmt.Appendf(nil, `{"src":"n1","dest":"n2","body":%s}`, body))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = ParseBody(data) // it must not panic, even without valid JSON
		m, err := Unmarshal(data)
		if err != nil || !utf8.Valid(data) {
			return
		}
		first, err := Marshal(m)
		if err == nil {
			m, err = Unmarshal(first)
		}
		if second, _ := Marshal(m); err != nil || !bytes.Equal(first, second) {
			t.Fatalf("%v\n%s\n%s", err, first, second)
		}
	})
}

// BenchmarkAppend measures the encoding and the decoding of AppendEntries.
func BenchmarkAppend(b *testing.B) {
	for _, c := range []struct{ entries, size int }{{0, 0}, {1, 50}, {64, 50}, {1, 1 << 20}} {
		entry := raft.Entry{
			Index: 1, Term: 1, Request: core.RequestID{Node: "n1", Seq: 1 << 50},
			Command: []byte(`{"value":"` + strings.Repeat("x", c.size) + `"}`),
		}
		var m raft.Message
		m.Body = core.AppendRequest{Entries: slices.Repeat([]raft.Entry{entry}, c.entries)}
		text, _ := AppendBody(nil, m, JSONCommands)
		b.Run(fmt.Sprintf("encode/%dx%d", c.entries, c.size), func(b *testing.B) {
			for b.Loop() {
				text, _ = AppendBody(text[:0], m, JSONCommands)
			}
		})
		b.Run(fmt.Sprintf("decode/%dx%d/plain", c.entries, c.size), func(b *testing.B) {
			for text := string(text); b.Loop(); {
				if _, err := decodeAny(text, body); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprintf("decode/%dx%d/fast", c.entries, c.size), func(b *testing.B) {
			for b.Loop() {
				if _, err := ParseBody(text); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
