package raftmsg

import (
	"maps"
	"strings"
	"testing"
)

const requestWithExtras = `{"type":"request_vote","msg_id":1,"from":2,"clock":7,"rpc":` +
	`"{\"Term\":3,\"Addr\":\"bjE=\",\"Peer\":\"n1\",\"PreVote\":1,\"Group\":\"a\"}","trial":true}`

func TestExtras(t *testing.T) {
	names := ValidNames("clock=other")
	want := map[string]string{"PreVote": "1", "Group": `"a"`, "trial": "true"}
	if got := names.Extras(requestWithExtras, []string{"n1"}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func FuzzExtras(f *testing.F) {
	f.Add(requestWithExtras)
	f.Add(strings.Repeat(`{"a":`, 100))
	f.Fuzz(func(t *testing.T, body string) {
		if extras := new(Names).Extras(body, nil); len(extras) > len(body) {
			t.Errorf("%q has %v", body, extras)
		}
	})
}
