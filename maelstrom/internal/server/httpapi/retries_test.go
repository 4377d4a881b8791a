package httpapi

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/internal/base/canonical"
	"maelraft/kv"
	"maelraft/maelstrom/internal/backend"
)

// Each row has the spellings of one value, and all rows differ. A ~ stands for a backslash and u.
var spellings = [][]string{
	{`{"a":1,"b":[2]}`, `{ "b" : [ 2 ], "a" : 1 }`, `{"a":0,"b":[2],"~0061":1}`},
	{`"é/\n\"😀"`, `"~00E9\/~000a~0022~d83d~de00"`},
	{`"~d800"`, `"~D800"`},
	{`"~d801"`},
	{`"~fffd"`},
	{`1`},
	{`"1"`},
	{`1.0`, `1.00`, `10E-1`, `0.1e+1`},
	{`-1.0`},
	{`10.0`},
	{`0`, `-0`},
	{`0.0`, `-0e5`},
	{`9007199254740992`},
	{`9007199254740993`},
	{`1e99999999998`},
	{`1e99999999999`},
	{`[1,2]`},
	{`[2,1]`},
	{`[]`},
	{`{}`},
	{`null`},
	{`true`},
	{`false`},
}

func TestRetryInFlightIsComparedByMeaning(t *testing.T) {
	rows := map[string]int{}
	for row, texts := range spellings {
		for _, text := range texts {
			rows[strings.ReplaceAll(text, "~", `\u`)] = row
		}
	}
	check := retryChecker(t)
	for first := range rows {
		for second := range rows {
			check(`{"type":"x","msg_id":1,"v":`+first+`}`,
				`{"v": `+second+`, "msg_id": 1, "type": "x"}`, rows[first] == rows[second])
		}
	}
}

// A service or a program of --bin may take requests that are no kv.Value.
func TestRetryInFlightBeyondLimitsOfValue(t *testing.T) {
	request := `{"type":"x","msg_id":1,"v":` + strings.Repeat("1", kv.MaxDigits+1) + `}`
	check := retryChecker(t)
	check(request, request, true)
	check(request, strings.Replace(request, `"x"`, `"\u0078"`, 1), true)
	check(request, strings.Replace(request, "11", "12", 1), false)
}

// A retry must be recognized by the same rules in flight and after it has been applied.
func FuzzEqualJSON(f *testing.F) {
	texts := slices.Concat(spellings...)
	for i, text := range texts[1:] {
		f.Add(strings.ReplaceAll(texts[i], "~", `\u`), strings.ReplaceAll(text, "~", `\u`))
	}
	f.Fuzz(func(t *testing.T, first, second string) {
		a, b := []byte(first), []byte(second)
		if !json.Valid(a) || !json.Valid(b) {
			return
		}
		got := canonical.Equal(a, b)
		v, errA := kv.ParseValue(a)
		w, errB := kv.ParseValue(b)
		if errA == nil && errB == nil && got != v.Equal(w) {
			t.Errorf("%s and %s: equal is %v, but not in package kv", a, b, got)
		}
	})
}

// retryChecker returns a function that submits a second request while the first is in flight. It
// checks that the second shares the reply if it is a retry, and otherwise gets a timeout.
func retryChecker(t *testing.T) func(first, second string, isRetry bool) {
	e, node := newTestEndpoint(time.Minute)
	return func(first, second string, isRetry bool) {
		var got backend.Reply
		e.submit("a", parse(first), func(backend.Reply) {})
		e.submit("a", parse(second), func(r backend.Reply) { got = r })
		(<-node.calls).done(backend.OK("x", nil))
		if len(node.calls) > 0 || isRetry != (got.Type == "x_ok") || isRetry == got.IsTimeout() {
			t.Fatalf("%s, then %s: got %+v", first, second, got)
		}
	}
}

func TestReplyDuringComparison(t *testing.T) {
	e, node := newTestEndpoint(time.Minute)
	e.submit("a", parse(`{"type":"x","msg_id":1}`), func(backend.Reply) {})
	original := e.named.calls[callKey{"a", 1}]
	(<-node.calls).done(backend.OK("x", nil))
	var got backend.Reply
	e.named.share(original, func(r backend.Reply) { got = r })
	if got.Type != "x_ok" {
		t.Errorf("got %+v", got)
	}
}

// Overload is no definite error for a request whose original is in the node.
func TestRejectedRetryIsNotDefinite(t *testing.T) {
	e, node := newTestEndpoint(time.Minute)
	e.submit("a", parse(`{"type":"x","msg_id":12}`), func(backend.Reply) {})
	defer (<-node.calls).done(backend.OK("x", nil))
	for _, c := range []struct {
		client, text string
		unknown      bool
	}{
		{"a", `{"msg_id": 12, "type": "x"}`, true},
		{"a", `{"type":"x","v":"cut sho`, true},
		{"a", `{"type":"x","msg_id":1`, true},
		{"a", `{"type":"x","msg_id":2}`, false},
		{"b", `{"type":"x","msg_id":12}`, false},
		{"b", ``, false},
	} {
		if got := e.reject(c.client, []byte(c.text), errBusy); got.IsTimeout() != c.unknown {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
