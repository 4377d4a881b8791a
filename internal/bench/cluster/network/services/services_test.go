package services_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/network/services"
)

// reply has the fields that the tests inspect.
type reply struct {
	Type  string
	Value json.RawMessage
	Code  int
	Text  string
	TS    int
	To    int `json:"in_reply_to"`
	Age   int `json:"-"`
}

// ask sends a request whose msg_id is 7.
func ask(t testing.TB, s *services.Service, client, format string, args ...any) (r reply) {
	t.Helper()
	a := s.Answer(client, []byte(`{"msg_id":7,`+fmt.Sprintf(format, args...)+`}`))
	if json.Unmarshal(a.Reply, &r) != nil || r.To != 7 {
		t.Fatalf("%s is no reply", a.Reply)
	}
	r.Age = a.Age
	return r
}

const (
	read  = `"type":"read","key":%q`
	write = `"type":"write","key":%q,"value":%v`
	cas   = `"type":"cas","key":%q,"from":%v,"to":%v`
)

func TestValuesAreJSON(t *testing.T) {
	s := services.New(services.Options{Seed: 1})["lin-kv"]
	for _, step := range []struct{ request, reply string }{
		{`"type":"read","key":"1"`, `20`},
		{`"type":"cas","key":"1","from":1,"to":2`, `20`},
		{`"type":"cas","key":"1","from":1,"to":2,"create_if_not_exists":false`, `20`},
		{`"type":"cas","key":"1","from":1,"to":2,"create_if_not_exists":true`, `cas_ok`},
		{`"type":"read","key":"1"`, `2`},
		{`"type":"read","key":1`, `20`}, // another key
		{`"type":"cas","key":"1","from":2.0,"to":3`, `22`},
		{`"type":"write","key":"1","value":{"a":[1.50],"b":"é"}`, `write_ok`},
		{`"type":"cas","key":"1","from":{"b":"\u00e9","a":[15e-1]},"to":null`, `cas_ok`},
		{`"type":"read","key":"1"`, `null`},
		{`"type":"cas","key":"1","to":4`, `cas_ok`}, // what is missing is null
	} {
		r := ask(t, s, "n0", "%s", step.request)
		got := map[string]string{
			"error": fmt.Sprint(r.Code), "read_ok": string(r.Value),
			"write_ok": "write_ok", "cas_ok": "cas_ok",
		}[r.Type]
		if got != step.reply {
			t.Errorf("%s: %s, not %s", step.request, got, step.reply)
		}
	}
}

func TestLinTSOCounts(t *testing.T) {
	s := services.New(services.Options{Seed: 1})["lin-tso"]
	for want := range 3 {
		if r := ask(t, s, "n0", `"type":"ts"`); r.Type != "ts_ok" || r.TS != want {
			t.Errorf("%+v instead of %d", r, want)
		}
	}
}

// Malformed requests get an error, whereas Maelstrom does not reply.
func TestMalformedRequestsGetErrors(t *testing.T) {
	for _, test := range []struct {
		service, request string
		code             int
	}{
		{"lin-kv", `{"type":"delete","key":1}`, 10},
		{"lin-kv", `{"type":"ts"}`, 10},
		{"lin-kv", `{}`, 10},
		{"lin-tso", `{"type":"read","key":1}`, 10},
		{"seq-kv", `{"type":"read"}`, 12},
		{"lww-kv", `{"type":"write","key":1}`, 12},
		{"seq-kv", `{"type":"cas","key":1,"from":1}`, 12},
		{"seq-kv", `{"type":"write","key":1,"value":null}`, 0},
		{"seq-kv", `{"type":"read","key":1,"in_reply_to":null}`, 20},
	} {
		a := services.New(services.Options{Seed: 1})[test.service].Answer("n0", []byte(test.request))
		var r reply
		if err := json.Unmarshal(a.Reply, &r); err != nil || r.Code != test.code {
			t.Errorf("%s to %s: %s", test.request, test.service, a.Reply)
		}
		if wrong := test.code == 10 || test.code == 12; wrong != (a.Violation != "") {
			t.Errorf("%s to %s: violation %q", test.request, test.service, a.Violation)
		}
	}
}

// A service ignores replies. Otherwise it could loop forever with a node that answers everything.
func TestRepliesGetNoReply(t *testing.T) {
	for _, body := range []string{
		`{"type":"error","in_reply_to":1}`, `{"type":"read","key":1,"in_reply_to":0}`,
		`[]`, `null`, `{`,
	} {
		a := services.New(services.Options{Seed: 1})["lin-kv"].Answer("n0", []byte(body))
		if a.Reply != nil || a.Violation == "" {
			t.Errorf("%s: %s %q", body, a.Reply, a.Violation)
		}
	}
}

// A full store rejects writes with an error. Overwritten values do not count toward the limit.
func TestStoresAreBounded(t *testing.T) {
	big := `"` + strings.Repeat("x", 1000) + `"`
	for _, name := range []string{"lin-kv", "seq-kv", "lww-kv"} {
		s := services.New(services.Options{MaxBytes: 100_000})[name]
		for i := range 200 {
			next := strings.Replace(big, "x", fmt.Sprint(i), 1)
			if r := ask(t, s, "n0", write, "same", next); r.Code != 0 {
				t.Fatalf("%s refuses to replace a value: %+v", name, r)
			}
			ask(t, s, "n0", cas, "same", -1, big) // fails, so it uses no memory
		}
		taken := 0
		for taken < 200 && ask(t, s, "n0", write, fmt.Sprint(taken), big).Code == 0 {
			taken++
		}
		a := s.Answer("n0", []byte(`{"type":"write","key":"more","value":`+big+`}`))
		refused := strings.Contains(string(a.Reply), `"code":11`) && a.Violation != ""
		if !refused || taken < 30 || taken > 100 {
			t.Errorf("%s took %d values, and then: %s %s", name, taken, a.Reply, a.Violation)
		}
	}
}

// The random choices for one node do not depend on other nodes' requests.
func TestDrawsAreIndependentPerClient(t *testing.T) {
	reads := func(others int) (seen []string) {
		s := services.New(services.Options{Seed: 5})["seq-kv"]
		for i := range 30 {
			ask(t, s, "writer", write, "x", i)
		}
		for range 5 {
			for range others {
				ask(t, s, "other", read, "x")
			}
			seen = append(seen, string(ask(t, s, "n0", read, "x").Value))
		}
		return seen
	}
	if a, b := fmt.Sprint(reads(0)), fmt.Sprint(reads(3)); a != b {
		t.Errorf("alone %s, beside others %s", a, b)
	}
}

// An acknowledged write to lww-kv can be permanently lost to an earlier write with a higher stamp.
func TestLWWLosesWrites(t *testing.T) {
	lost := 0
	for seed := range uint64(200) {
		s := services.New(services.Options{Seed: seed})["lww-kv"]
		for i := range 10 {
			ask(t, s, "n0", write, "x", i)
		}
		var r reply
		for range 30 { // each read may merge the replicas
			r = ask(t, s, "n0", read, "x")
		}
		if string(r.Value) != "9" {
			lost++
		}
		if fmt.Sprint(9-r.Age) != string(r.Value) {
			t.Fatalf("%s after 9 has the age %d", r.Value, r.Age)
		}
	}
	if lost < 5 || lost > 100 {
		t.Errorf("the last write was lost %d times in 200", lost)
	}
	s := services.New(services.Options{})["lww-kv"]
	if r := ask(t, s, "n0", cas+`,"create_if_not_exists":true`, "x", 0, 1); r.Code != 20 {
		t.Errorf("lww-kv creates with a cas: %+v", r)
	}
}

// Nodes parse the texts of errors, so they are Maelstrom's, with or without quirks.
func TestErrorTextsAreMaelstroms(t *testing.T) {
	long := strings.Repeat("x", 500)
	for _, test := range []struct{ service, value, from, text string }{
		{"lin-kv", `3`, `0`, `3 is not 0`},
		{"seq-kv", `-3`, `null`, `-3 is not nil`},
		{"lin-kv", `"a\"\n\u00e9"`, `"b"`, `"a\"\né" is not "b"`},
		{"lin-kv", `[1, [true, null], {}]`, `[]`, `[1 [true nil] {}] is not []`},
		{"lin-kv", `{"b": 1, "a": [2]}`, `false`, `{"b" 1, "a" [2]} is not false`},
		{"lin-kv", `[1.50,1e2,1e7,0.00012]`, `0.0`, `[1.5 100.0 1.0E7 1.2E-4] is not 0.0`},
		{"lin-kv", `18446744073709551616`, `-1e999`, `18446744073709551616 is not ##-Inf`},
		{"lin-kv", `"` + long + `"`, `0`, `"` + long + `" is not 0`},
		{"lww-kv", `"a"`, `"b"`, `"a" is not b`},
		{"lww-kv", `-0`, `-1e999`, `0 is not -Infinity`},
		{"lww-kv", `1`, `null`, `1 is not `},
		{"lww-kv", `1`, `["b",null]`, `1 is not ["b" nil]`},
	} {
		for _, quirks := range []bool{false, true} {
			s := services.New(services.Options{Seed: 1, Quirks: quirks})[test.service]
			if r := ask(t, s, "n0", read, "k"); r.Text != "key does not exist" {
				t.Errorf("%s: a missing key gives %q", test.service, r.Text)
			}
			for range 20 { // reaches both replicas of lww-kv
				ask(t, s, "n0", write, "k", test.value)
			}
			r := ask(t, s, "n0", cas, "k", test.from, 9)
			if want := "current value " + test.text; r.Code != 22 || r.Text != want {
				t.Errorf("%s: error %d, %q; want 22, %q", test.service, r.Code, r.Text, want)
			}
		}
	}
}

// With quirks, only the type decides whether a request is served. Violations are still reported.
func TestQuirksServeWhatMaelstromServes(t *testing.T) {
	all := services.New(services.Options{Seed: 1, Quirks: true})
	const noID = `{"in_reply_to":null,`
	for _, step := range []struct {
		service, request, reply string
		violation               bool
	}{
		{"lin-kv", `{"type":"write","value":1}`, noID + `"type":"write_ok"}`, true},
		{"lin-kv", `{"type":"read","key":null}`, noID + `"type":"read_ok","value":1}`, false},
		{"lin-kv", `{"type":"cas","from":1}`, noID + `"type":"cas_ok"}`, true},
		{"lin-kv", `{"type":"read"}`, noID + `"type":"read_ok","value":null}`, true},
		{"seq-kv", `{"type":"write","key":1}`, noID + `"type":"write_ok"}`, true},
		{"seq-kv", `{"type":"read","key":1}`, noID + `"type":"read_ok","value":null}`, false},
		{
			"lin-tso", `{"type":"ts","msg_id":"a","in_reply_to":0}`,
			`{"in_reply_to":"a","ts":0,"type":"ts_ok"}`, true,
		},
		{"lin-tso", `{"type":"read","key":1}`, ``, true},
		{"lin-kv", `{"type":"delete","key":1}`, ``, true},
		{"lww-kv", `{"type":"error","in_reply_to":1}`, ``, true},
		{"seq-kv", `{}`, ``, true},
	} {
		a := all[step.service].Answer("n0", []byte(step.request))
		if string(a.Reply) != step.reply || (a.Violation != "") != step.violation {
			t.Errorf("%s to %s: reply %s, violation %q",
				step.request, step.service, a.Reply, a.Violation)
		}
	}
}

// In Maelstrom, a value that was written once to lww-kv stays at one of the two replicas.
func TestLWWConvergesOnlyWithoutQuirks(t *testing.T) {
	for _, quirks := range []bool{false, true} {
		s := services.New(services.Options{Seed: 1, Quirks: quirks})["lww-kv"]
		ask(t, s, "n0", write, "x", 1)
		missing := 0
		for i := range 200 {
			if r := ask(t, s, "n0", read, "x"); i >= 100 && r.Code == 20 {
				missing++
			}
		}
		if (missing > 0) != quirks {
			t.Errorf("quirks %v: %d of the last 100 reads miss the key", quirks, missing)
		}
	}
}
