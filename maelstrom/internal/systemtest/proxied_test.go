package systemtest

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
)

// testMember is a real node n1, the only member. The test plays n2, which forwards requests.
type testMember struct {
	*cluster
	replies chan proxyOKBody
}

func startMember(t *testing.T) *testMember {
	o := &testMember{newCluster(t, 0, "n1", "n2"), make(chan proxyOKBody, 100)}
	o.watch(func(m jsonl.Message, _ []byte) {
		var body proxyOKBody
		if m.Body.Type() == "proxy_ok" && json.Unmarshal(m.Body.Text(), &body) == nil {
			o.replies <- body
		}
	})
	o.launchAlone("n1", Options{Seed: 1, InitialVoters: 1})
	time.Sleep(time.Second)
	return o
}

// attempt returns a proxy's message with a request of the client c5.
func attempt(number, run uint64, request string) string {
	return fmt.Sprintf(`{"type":"proxy","number":%d,"life":%d,"patience_us":500000,"seen":0,`+
		`"client":"c5","body":%s}`, number, run, request)
}

// pass sends an attempt, and returns the type or the code of its reply, "-" for a reply without a
// body, or "" for no reply.
func (o *testMember) pass(number, run uint64, body string) string {
	o.send("n2", "n1", attempt(number, run, body))
	select {
	case r := <-o.replies:
		reply, _ := r.Body.(map[string]any)
		switch {
		case r.Number != number || r.Run != 1:
			o.t.Errorf("%+v answers %d", r, number)
		case r.Body == nil:
			return "-"
		case reply["type"] == "error":
			return fmt.Sprint(reply["code"])
		}
		return fmt.Sprint(reply["type"])
	case <-time.After(time.Second):
		return ""
	}
}

func TestEachAttemptIsServedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startMember(t)
		write := func(id int) string { return fmt.Sprintf(`{"type":"write","key":1,"value":%d,"msg_id":%d}`, id, id) }
		for i, c := range []struct {
			number, run uint64
			body, want  string
		}{
			{1, 0, write(1), "-"}, // for no run
			{1, 7, write(1), "-"}, // for another run
			{1, 1, write(1), "write_ok"},
			{1, 1, write(1), ""},
			{1, 1, write(2), ""},
			{3, 1, write(3), "write_ok"},
			{2, 1, write(2), "write_ok"}, // overtaken
			{2, 1, write(2), ""},
			{4, 1, write(1), "write_ok"}, // a retry of the first request
			{5, 1, `{"type":"read","key":1,"msg_id":4}`, "read_ok"},
			{6, 1, `{"type":"write","key":1,"msg_id":4}`, "12"},
			{7, 1, `{"type":"write","key":1,"value":9,"msg_id":-4}`, "12"},
			{8, 1, `{"type":"remove","node":"n1","msg_id":4}`, "22"},
			{9, 1, `{"type":"configuration","msg_id":4}`, "configuration_ok"},
			{10, 1, `{"type":"transfer","node":"n1","msg_id":4}`, "transfer_ok"},
			{11, 1, `{"type":"status","msg_id":4}`, "10"}, // a proxy never forwards these two
			{12, 1, `{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":4}`, "10"},
			{13, 1, `{"type":"write","key":1,"value":9}`, ""},
			{14, 1, `[]`, ""},
		} {
			if got := o.pass(c.number, c.run, c.body); got != c.want {
				t.Errorf("%d, %+v: %q", i, c, got)
			}
			want := "20"
			if i >= 2 {
				want = map[bool]string{true: "read_ok 1", false: "read_ok 3"}[i < 5]
			}
			if i >= 6 {
				want = "read_ok 2"
			}
			o.want(want, "n1", "read", `"key":1`)
		}
	})
}

// A forwarded cas may have further attempts, so its result is remembered even if it changes
// nothing.
func TestFailedCASIsRememberedForRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startMember(t)
		o.want("write_ok", "n1", "write", `"key":1,"value":0`)
		const cas = `{"type":"cas","key":1,"from":1,"to":2,"msg_id":1}`
		for number := range uint64(2) {
			if got := o.pass(number+1, 1, cas); got != "22" {
				t.Errorf("copy %d: %s", number, got)
			}
			o.want("write_ok", "n1", "write", `"key":1,"value":1`)
		}
		o.want("read_ok 1", "n1", "read", `"key":1`)
	})
}

func TestForwardedRequestIsNotForwardedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := startMember(t)
		o.wantMembers("n1 learners n2", "n1", "add_learner", `"node":"n2"`)
		o.Close()

		out := startProxy(t)
		out.send("n1", "n3", attempt(1, 1, `{"type":"write","key":1,"value":1,"msg_id":1}`))
		if p, more := out.next(); more {
			t.Errorf("passed on: %+v", p)
		}
	})
}
