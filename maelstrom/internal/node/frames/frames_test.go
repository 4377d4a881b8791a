package frames

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/wire"
)

// fill gives every field another value that is not zero, except for pointers. A field that is added
// to a message therefore fails the tests until the frame has it.
func fill(v reflect.Value, next *uint64) {
	*next = (*next*31 + 10) % (1 << 58)
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, next)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(v.Index(0), next)
		fill(v.Index(1), next)
	case reflect.Uint8:
		v.SetUint('a' + *next%26)
	case reflect.Uint64:
		v.SetUint(*next)
	case reflect.Int64:
		v.SetInt(int64(*next) - 1<<30)
	case reflect.String:
		v.SetString("n1")
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Pointer, reflect.Interface:
	default:
		panic("no value for " + v.Type().String())
	}
}

func examples() (all []raft.Message) {
	for _, body := range []any{
		core.AppendRequest{},
		core.AppendReply{},
		raft.ProposeRequest{},
		raft.ReadRequest{},
		raft.ReadReply{},
	} {
		var empty, full raft.Message
		var next uint64
		fullBody := reflect.New(reflect.TypeOf(body)).Elem()
		fill(reflect.ValueOf(&full).Elem(), &next)
		fill(fullBody, &next)
		empty.Body, full.Body, full.From, full.To = body, fullBody.Interface(), "", ""
		full.Retiring, full.LostQuorum = false, false // see TestLaterFieldsTravelAsJSON
		all = append(all, empty, full)
	}
	return all
}

func TestEveryFieldSurvivesARoundTrip(t *testing.T) {
	for _, m := range examples() {
		frame, typ := Append(nil, m)
		if text, _ := wire.AppendBody(nil, m, wire.Base64Commands); !strings.HasPrefix(
			string(text), `{"type":"`+typ+`"`) {
			t.Errorf("%s has the type %q as a frame", text, typ)
		}
		for n := range len(frame) {
			if _, err := Parse(frame[:n]); err == nil {
				t.Errorf("%s: the first %d bytes are accepted", typ, n)
			}
		}
		got, err := Parse(frame)
		clear(frame)
		if err != nil || !reflect.DeepEqual(got, m) {
			t.Errorf("wrote %+v\nread  %+v, %v", m, got, err)
		}
	}
}

// Nodes of release 12 exchange these frames with today's.
func TestFormatIsStable(t *testing.T) {
	m := raft.Message{Told: 3, Quiet: true}
	m.Term, m.Body = 2, core.AppendRequest{PrevIndex: 65, PrevTerm: 1, Commit: 10, Entries: []raft.Entry{
		{Index: 66, Term: 2, Request: core.RequestID{Node: "n1", Seq: 7}, Command: []byte("{}")},
	}}
	const want = "A\xc1\x81\x81\x8a\x81" + "\xc2\x81\x82\x82n1\x87\x82{}" +
		"\x82\x80\x80\x80\x80\x80\x80\x83\x80\x80\x81"
	if frame, _ := Append(nil, m); string(frame) != want {
		t.Errorf("got %q, want %q", frame, want)
	}
}

func TestOtherMessagesHaveNoFrame(t *testing.T) {
	for _, body := range []any{
		core.VoteRequest{},
		core.AppendRequest{Entries: make([]raft.Entry, maxElements+1)},
		raft.ProposeRequest{Commands: make([]raft.Command, maxElements+1)},
		core.AppendRequest{Entries: []raft.Entry{{Config: &core.Configuration{}}}},
		core.AppendRequest{Entries: []raft.Entry{{Command: []byte("a\nb")}}},
		raft.ProposeRequest{Commands: []raft.Command{{Change: &raft.Change{}}}},
	} {
		var m raft.Message
		m.Body = body
		if frame, typ := Append(nil, m); typ != "" {
			t.Errorf("%+v has the frame %q", body, frame)
		}
	}
}

func TestLaterFieldsTravelAsJSON(t *testing.T) {
	for _, m := range []raft.Message{{Retiring: true}, {LostQuorum: true}} {
		m.Body = core.AppendReply{Success: true}
		if frame, typ := Append(nil, m); typ != "" {
			t.Errorf("the message has the frame %q", frame)
		}
		text, _ := wire.AppendBody(nil, m, wire.JSONCommands)
		if got, err := wire.ParseBody(text); err != nil || got != m {
			t.Errorf("%s is read as %+v, %v", text, got, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, m := range examples() {
		frame, _ := Append(nil, m)
		f.Add(frame)
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		m, err := Parse(frame)
		again, typ := Append(nil, m)
		if err != nil || typ == "" {
			return
		}
		if got, err := Parse(again); err != nil || !reflect.DeepEqual(got, m) {
			t.Fatalf("wrote %+v\nread  %+v, %v", m, got, err)
		}
	})
}

// BenchmarkFrames encodes and decodes an append of 16 entries, as JSON and as a frame.
func BenchmarkFrames(b *testing.B) {
	entry := raft.Entry{
		Index: 8457, Term: 1, Request: core.RequestID{Node: "n1", Seq: 1 << 32},
		Command: []byte(`{"client":"c42","id":280,"seen":8447,"op":"write","key":2,"value":0}`),
	}
	var m raft.Message
	m.Body = core.AppendRequest{Entries: slices.Repeat([]raft.Entry{entry}, 16)}
	var text []byte
	b.Run("plain", func(b *testing.B) {
		for b.Loop() {
			text, _ = wire.AppendBody(text[:0], m, wire.JSONCommands)
			if _, err := wire.ParseBody(text); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("fast", func(b *testing.B) {
		for b.Loop() {
			text, _ = Append(text[:0], m)
			if _, err := Parse(text); err != nil {
				b.Fatal(err)
			}
		}
	})
}
