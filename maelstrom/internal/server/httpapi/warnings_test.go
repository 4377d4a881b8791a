package httpapi

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/base/jsonl"
)

func TestWarningNamesIgnoredConditions(t *testing.T) {
	e := &Endpoint{EndpointConfig: EndpointConfig{IsLinKV: true}}
	for request, want := range map[string]string{
		`{"type":"write","key":1,"value":2,"from":0}`:            "'from'. A write has no condition; use cas",
		`{"type":"write","key":1,"from":false,"to":""}`:          "'from' and 'to'. A write",
		`{"type":"delete","key":1,"t\u006f":"null"}`:             "'to'. A delete has no condition; use cas",
		`{"type":"write","create_if_not_exists":true}`:           "'create_if_not_exists'. A write",
		`{"type":"delete","key":1,"value":"alice"}`:              "'value'. A delete",
		`{"type":"write","create_if_not_exists":false}`:          "",
		`{"type":"write","key":1,"value":2}`:                     "",
		`{"type":"write","key":1,"value":{"from":1}}`:            "",
		`{"type":"write","key":1,"value":2,"from": null ,"x":1}`: "",
		`{"type":"delete","key":1,"to":1,"to":null}`:             "",
		`{"type":"cas","key":1,"from":1,"to":2}`:                 "",
		`{"type":"read","key":1,"from":1}`:                       "",

		`{"type":"write","value":7,"from":0,"to":0}`:                       "",
		`{"type":"write","from":"a","to":"\u0061"}`:                        "",
		`{"type":"write","from":{"a":1.5,"b":0},"to":{"b":-0, "a":15e-1}}`: "",
		`{"type":"write","from":0,"to":1}`:                                 "'from' and 'to'. A write",
		`{"type":"write","from":0,"to":null}`:                              "request: 'from'. A write",
		`{"type":"write","from":0,"to":0,"create_if_not_exists":true}`:     "request: 'create_",
		`{"type":"delete","value":-1,"from":-1,"to":-1}`:                   "",
		`{"type":"delete","value":"","from":0,"to":0}`:                     "",
		`{"type":"delete","value":0}`:                                      "",
		`{"type":"delete","value":[ ]}`:                                    "",
		`{"type":"delete","value":7,"from":0,"to":0}`:                      "request: 'value'. A",
		`{"type":"delete","value":0,"from":7,"to":0}`:                      "'from' and 'to'. A delete",
	} {
		got := e.warning(query{}, parse(request))
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", request, got, want)
		}
	}
}

func TestWarningNamesIgnoredParameters(t *testing.T) {
	for raw, want := range map[string]string{
		"":                      "",
		"client=alice":          "",
		"&%63lient=a&client=a&": "",
		"clinet=alice":          "URL: the unknown parameter 'clinet'. The only parameter is ?client=NAME",
		"client=a&key=secret":   "URL: the unknown parameter 'key'. ",
		"x=1&x=2":               "URL: the unknown parameter 'x'. ",
		"%zz=1":                 "'%zz'",
		"client=":               "an empty 'client'",
		"client=a;x=1":          "a malformed 'client'",
		"client=a&client=b":     "a second 'client'",
		"a&b&c&d&e&f&g":         "'e', and more. ",
	} {
		got := parseQuery(raw).warning
		if !strings.Contains(got, want) || want == "" && got != "" || strings.Contains(got, "secret") {
			t.Errorf("?%s: got %q, want %q", raw, got, want)
		}
	}
}

func TestWarningReplacesNothingInTheReply(t *testing.T) {
	for reply, want := range map[string]string{
		`{}`:                           `{"maelraft_warning":"w"}`,
		`{"warning":1}`:                `{"warning":1,"maelraft_warning":"w"}`,
		`{"x":{"maelraft_warning":1}}`: `{"x":{"maelraft_warning":1},"maelraft_warning":"w"}`,
		`{"maelraft_warning":null}`:    `{"maelraft_warning":null,"maelraft_warning_":"w"}`,
	} {
		if got := withWarning([]byte(reply), "w"); string(got) != want {
			t.Errorf("%s: got %s, want %s", reply, got, want)
		}
	}
}

func TestEveryRouteWarnsOfItsQuery(t *testing.T) {
	s, _ := newTestServer(t)
	s.Routes.HandleFunc("GET /other", func(http.ResponseWriter, *http.Request) {})
	for target, want := range map[string]bool{"/other": false, "/other?verbose": true} {
		w := httptest.NewRecorder()
		s.http.Handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, nil))
		if got := w.Header().Get(WarningHeader); (got != "") != want || w.Body.Len() > 0 {
			t.Errorf("%s: got the warning %q and the body %q", target, got, w.Body)
		}
	}
}

func TestOrdinaryRequestAllocatesNothingForWarnings(t *testing.T) {
	e := &Endpoint{EndpointConfig: EndpointConfig{IsLinKV: true}}
	request := parse(`{"type":"write","key":1,"value":2}`)
	allocations := testing.AllocsPerRun(10, func() {
		var small [256]byte // as in stream.send
		withWarning(small[:0], e.warning(parseQuery("client=alice"), request))
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}

// FuzzQuery compares the client's name with that of package url.
func FuzzQuery(f *testing.F) {
	for _, seed := range []string{
		"client=a", "client=&client=a", "client=%zz&client=a+b", "x;client=a", "client=a;&client=b",
		"\xff\"\n=1", "client&client=a",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		raw = raw[:min(len(raw), 2*MaxHeader)]
		values, _ := url.ParseQuery(raw)
		q := parseQuery(raw)
		if want := values.Get("client"); q.client != want {
			t.Errorf("the client is %q, want %q", q.client, want)
		}
		if values.Del("client"); len(values) > 0 && q.warning == "" {
			t.Errorf("no warning for %v", values)
		}
		isUnprintable := func(r rune) bool { return r < ' ' || r > '~' }
		reply := withWarning([]byte("{}"), q.warning)
		if strings.ContainsFunc(q.warning, isUnprintable) || len(reply) > 3<<10 || !json.Valid(reply) {
			t.Errorf("the reply is %s", jsonl.Excerpt(reply))
		}
	})
}
