package httpapi

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestQueryIsRefusedIfItProtectsNothing(t *testing.T) {
	for raw, want := range map[string]string{
		"":                          "<nil>",
		"client=alice":              "<nil>",
		"&%63lient=a&client=a&":     "<nil>",
		"token=secret&key=1&%zz=1":  "<nil>",
		"client_id=secret&client=a": "<nil>",
		"clinet=secret":             `"clinet" does not name the client`,
		"Client=secret":             `"Client" does not`,
		"client_id=secret":          `"client_id" does not`,
		"name=secret":               `"name" does not`,
		"token=secret;client=a":     `"token" does not`,
		"client=":                   "empty, malformed or given twice",
		"client=secret;x=1":         "malformed",
		"client=%zz&client=a":       "malformed",
		"client=secret&client=b":    "twice",
		"client=a&prevValue=secret": `"prevValue" has no effect`,
	} {
		got := fmt.Sprint(parseQuery(raw).err)
		if !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("?%s: got %q, want %q", raw, got, want)
		}
	}
}

func TestHeaderIsRefusedIfItProtectsNothing(t *testing.T) {
	for _, c := range []struct {
		url, header string
		isRefused   bool
	}{
		{"/", "Authorization", false},
		{"/?client=a", "If-None-Match", true},
		{"/", "Idempotency-Key", true},
		{"/?client=a", "Idempotency-Key", false},
	} {
		r := httptest.NewRequest(http.MethodPost, c.url, nil)
		r.Header.Set(c.header, "secret")
		if err := queryOf(r).err; (err != nil) != c.isRefused {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestOrdinaryQueryAllocatesNothing(t *testing.T) {
	if n := testing.AllocsPerRun(10, func() { parseQuery("client=alice") }); n > 0 {
		t.Errorf("%v allocations", n)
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
		if q.err != nil {
			return
		}
		if q.client != values.Get("client") {
			t.Errorf("the client is %q, want %q", q.client, values.Get("client"))
		}
		for _, name := range values["client"] {
			if name == "" || name != q.client {
				t.Errorf("the client %q is ignored", name)
			}
		}
	})
}
