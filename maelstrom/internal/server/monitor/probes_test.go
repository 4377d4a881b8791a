package monitor

import (
	"context"
	"net/http"
	"strings"
	"testing"

	official "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/maelstrom/internal/backend"
)

// Every node here can serve a read, by itself or through a member.
func TestOnlyMembersAreReady(t *testing.T) {
	members := func(id, role string) string {
		return `"configuration":{"members":[{"name":"n3","id":"` + id + `","role":"` + role + `"}]}`
	}
	for _, test := range []struct{ name, status, want string }{
		{"voter", `"configuration":{"voters":["n3"]}`, "ready"},
		{"removed", `"configuration":{"voters":["n1"]}`, "not a member"},
		{"learner for good", `"configuration":{"learners":["n3"]}`, "ready"},
		{"witness", `"has_leader":true,` + members("n3", "witness"), "ready"},
		{"witness that is cut off", members("n3", "witness"), "has no leader"},
		{"empty, with an initial voter's name", `"id":"n3@a",` + members("n3", "voter"), "not a member"},
		{"joining", `"id":"n3@a",` + members("n3@a", "learner"), "is joining"},
		{
			"added, and without its snapshot",
			`"transfers":[{"peer":"n1","direction":"in","received_bytes":1,"size_bytes":4}],` +
				`"configuration":{}`,
			"is joining, and receives a snapshot from n1: 25 % of 4 bytes",
		},
		{"outvoted", `"outvoted":true,` + members("n3", "voter"), "differs from that of the majority"},
		{"joined", `"id":"n3@a",` + members("n3@a", "voter"), "ready"},
		{"replaced", `"id":"n3@a",` + members("n3@b", "voter"), "not a member"},
	} {
		status := backend.OK("status", []byte("{"+test.status+"}"))
		reply := func(bool) backend.Reply { return status }
		ready, live := get("/readyz", reply), get("/livez", reply)
		isReady := ready.Code == http.StatusOK
		if isReady != (test.want == "ready") || !strings.Contains(ready.Body.String(), test.want) {
			t.Errorf("%s: %d %s", test.name, ready.Code, ready.Body)
		}
		if live.Code != http.StatusOK {
			t.Errorf("%s is not alive: %s", test.name, live.Body)
		}
	}
}

// A node that serves reads may still be no member, and only its status tells.
func TestNotReadyWithoutStatus(t *testing.T) {
	for _, status := range []backend.Reply{
		backend.NoReply,
		{Type: "error", Code: official.TemporarilyUnavailable},
		{Type: "error", Code: official.NotSupported},
		backend.OK("status", []byte(`{"configuration":7}`)),
	} {
		got := get("/readyz", func(isStatus bool) backend.Reply {
			if isStatus {
				return status
			}
			return backend.OK(backend.TypeBarrier, nil)
		})
		if got.Code == http.StatusOK {
			t.Errorf("%+v: %d %s", status, got.Code, got.Body)
		}
	}
}

// A supervisor would restart a node that is not alive, and so repeat a slow call for ever.
func TestProbesNameAHungService(t *testing.T) {
	status := backend.OK(backend.TypeStatus, []byte(`{"hung":"Apply of entry 7"}`))
	for path, code := range map[string]int{"/livez": 200, "/readyz": 503} {
		got := get(path, func(bool) backend.Reply { return status })
		if got.Code != code || !strings.Contains(got.Body.String(), "hangs: Apply of entry 7") {
			t.Errorf("%s: %d %s", path, got.Code, got.Body)
		}
	}
}

// A read at each scrape would keep an idle node from measuring its state.
func TestScrapeReadsOnlyAfterAFailure(t *testing.T) {
	for unserved, want := range map[bool]int{false: 0, true: 1} {
		reads := 0
		p := Probes{
			Name: "n1", IsUp: func() bool { return true }, IsStopping: func() bool { return false },
			TakeUnserved: func() bool { return unserved },
			Call: func(_ context.Context, request []byte) backend.Reply {
				if !strings.Contains(string(request), backend.TypeStatus) {
					reads++
				}
				return backend.OK("status", []byte(`{"has_leader":true}`))
			},
		}
		if err := p.CheckServing(t.Context()); err != nil || reads != want {
			t.Errorf("after a failure: %t; got %d reads: %v", unserved, reads, err)
		}
	}
}
