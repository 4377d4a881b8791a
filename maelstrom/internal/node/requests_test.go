package node

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

func TestRepliesOfASoleMember(t *testing.T) {
	replies := []any{
		addition{}, math.NaN(), map[string]int{"type": 1}, map[string]int{"in_reply_to": 1},
	}
	s := counterService(&counter{})
	s.Ops["ping"] = service.Local
	s.Local = func(service.Request) (any, error) { return addition{7}, nil }
	s.Reply = func(a, _ addition) (any, error) { return replies[a.N], nil }
	s.Decode = func(r service.Request) (a addition, err error) {
		if err = json.Unmarshal(r.Body, &a); a.N < 0 {
			panic("negative")
		}
		return a, err
	}
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, s, &memory{})
		n.Start()
		want := func(client string, id int64, body, want string) {
			t.Helper()
			if got := submit(n, client, id, body).Append(nil, nil); !strings.Contains(string(got), want) {
				t.Errorf("%.40s: got %s, want %s", body, got, want)
			}
		}
		want("c1", 1, `{"type":"ping"}`, `{"type":"ping_ok","N":7}`)
		want("c1", 2, `{"type":"add","x":"`+strings.Repeat("x", maxAdminRequest)+`"}`, "add_ok")
		want("c1", 3, `{"type":"get","N":1}`, "unsupported value: NaN")
		want("c1", 4, `{"type":"get","N":2}`, "belong to the node")
		want("c1", 5, `{"type":"get","N":3}`, "belong to the node")
		want("c1", 6, `{"type":"add","N":-1}`, `"code":13`)
		want("", -1, `{"type":"barrier"}`, "barrier_ok") // it has no session
		n.Drain()
		want("c1", 7, `{"type":"add"}`, "shutting down")
		want("c1", 8, `{"type":"status"}`, "status_ok")
	})
}

// A request that needs no state machine says "not executed", so that a proxy asks another member.
func TestFailedNodeRefusesItsConfiguration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, counterService((*counter)(nil)), &memory{}) // Apply panics
		n.Start()
		submit(n, "c1", 1, `{"type":"add"}`)
		synctest.Wait()
		if got := submit(n, "c1", 2, `{"type":"configuration"}`); got.Code != 11 {
			t.Errorf("got %+v", got)
		}
	})
}

// In virtual time and in package servicetest, no status shows the refusal.
func TestLimitErrorWithoutAStatus(t *testing.T) {
	s := counterService(&counter{})
	s.Reply = func(_, _ addition) (any, error) { return nil, service.LimitError("full") }
	valid, _ := NewService(s)
	const body = `{"type":"add"}`
	_, entry, _ := valid.EncodeEntry("n1", []byte(body), 1)
	if got, _ := valid.NewAnswerer()(body, entry); !strings.Contains(got, `"code":12`) {
		t.Errorf("got %s", got)
	}
}

// A request that expires while it waits to fetch a large reply frees no other request's slot.
func TestExpiredRequestsFetchNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var n *Node
		fetching := map[string]bool{}
		n = newCounterNode(t, "n3", func(to string, body []byte) bool {
			var m proxy.Message
			if _ = json.Unmarshal(body, &m); m.Small {
				go receive(n, to, `{"type":"proxy_ok","number":%d,"life":1,"applied":1,"large":1}`, m.Number)
			} else {
				fetching[string(m.Body)] = true
			}
			return true
		})
		n.Start()
		body, _ := jsonl.ParseObject([]byte(`{"type":"get"}`))
		for i := range 2 * proxy.MaxFetches { // the later a request comes, the sooner it expires
			timeout := time.Minute - time.Duration(i)*time.Second
			r := backend.Request{Client: "c1", ID: int64(i), Body: body, Timeout: timeout}
			n.Submit(r, func(backend.Reply) {})
			synctest.Wait()
		}
		time.Sleep(2 * time.Minute)
		if n.proxy.InFlight() > 0 || len(fetching) != proxy.MaxFetches {
			t.Errorf("the proxy has fetched %v", fetching)
		}
	})
}

func receive(n *Node, from, format string, args ...any) {
	message, _ := jsonl.ParseObject(fmt.Appendf(nil, format, args...))
	n.Receive(from, message)
}

func TestMemberExecutesNoUnfitAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &counter{}
		n := newSoleMember(t, counterService(machine), &memory{})
		n.Start()
		attempt := func(number int, seen, id string) {
			time.Sleep(time.Second)
			receive(n, "n3", `{"type":"proxy","number":%d,"life":1,"patience_us":1000,"client":"c1",%s`+
				`"body":{%s"type":"add","N":%[1]d}}`, number, seen, id)
			synctest.Wait()
		}
		attempt(1, `"seen":0,`, `"msg_id":1,`)
		attempt(2, ``, `"msg_id":2,`)
		attempt(4, `"seen":0,`, ``)
		n.Drain()
		attempt(8, `"seen":0,`, `"msg_id":8,`)
		if machine.sum != 1 {
			t.Errorf("the sum of the executed attempts is %d", machine.sum)
		}
	})
}

// A proxy of a built-in service loses its first attempt. All later ones get the same reply.
func TestRepliesThatAProxyRelays(t *testing.T) {
	const ok, failure = `"applied":1,"body":{"type":"add_ok"`, `"applied":1,"body":{"type":"error","in_reply_to":0,`
	for _, c := range []struct{ typ, from, reply, want string }{
		{"add", "n1", ok + `,"in_reply_to":0}`, "add_ok"},
		{"add", "n2", ok + `,"in_reply_to":0}`, "unknown"}, // it has not got the attempt
		{"add", "n1", ok + `,"in_reply_to":1}`, "unknown"},
		{"add", "n1", ok + `}`, "unknown"},
		{"add", "n1", `"body":{"type":"add_ok","in_reply_to":0}`, "unknown"},
		{"add", "n1", failure + `"code":22,"text":"own"},"chosen":true,"final":true`, "own"},
		{"add", "n1", failure + `"code":13,"text":"own"},"chosen":true,"final":true`, "own"},
		{"get", "n1", failure + `"code":11,"text":"own"},"chosen":true,"final":true`, "own"},
		{"get", "n1", failure + `"code":11,"text":"own"}`, "no member served"},
		{"barrier", "n1", `"applied":1,"body":{"type":"barrier_ok","in_reply_to":0}`, "barrier_ok"},
		{"configuration", "n1", `"applied":1`, "no member served"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var n *Node
			attempts := 0
			n = newCounterNode(t, "n3", func(to string, body []byte) bool {
				var m proxy.Message
				if _ = json.Unmarshal(body, &m); to != "n1" {
					return false
				}
				const head = `{"type":"proxy_ok","number":%d,"life":1,%s}`
				if m.Run == 0 {
					go receive(n, "n1", head, m.Number, `"applied":1`)
				} else if attempts++; attempts > 1 {
					go receive(n, c.from, head, m.Number, c.reply)
				}
				return true
			})
			n.Start()
			got := submit(n, "c1", 0, `{"type":"`+c.typ+`"}`)
			if text := string(got.Append(nil, nil)); !strings.Contains(text, c.want) || c.want == "own" && !got.Chosen {
				t.Errorf("%+v: got %s", c, text)
			}
		})
	}
}

// An error that is not final speaks only for its attempt, so the proxy waits for the other one.
func TestRejectionWaitsForTheOtherAttempt(t *testing.T) {
	const rejection = `"applied":1,"body":{"type":"error","in_reply_to":0,"code":%d}`
	for late, want := range map[string]string{
		`"applied":1,"body":{"type":"add_ok","in_reply_to":0}`: "add_ok",
		fmt.Sprintf(rejection, 22):                             `"code":22`,
		fmt.Sprintf(rejection, 12):                             `"code":13`,
	} {
		synctest.Test(t, func(t *testing.T) {
			var n *Node
			var first uint64
			n = newCounterNode(t, "n3", func(to string, body []byte) bool {
				var m proxy.Message
				if _ = json.Unmarshal(body, &m); to != "n1" {
					return false
				}
				const head = `{"type":"proxy_ok","number":%d,"life":1,%s}`
				switch {
				case m.Run == 0:
					go receive(n, "n1", head, m.Number, `"applied":1`)
				case first == 0:
					first = m.Number
				default:
					go func() {
						receive(n, "n1", head, m.Number, fmt.Sprintf(rejection, 22))
						receive(n, "n1", head, first, late)
					}()
				}
				return true
			})
			n.Start()
			got := submit(n, "c1", 0, `{"type":"add"}`).Append(nil, nil)
			if !strings.Contains(string(got), want) {
				t.Errorf("after %s: got %s", late, got)
			}
		})
	}
}

// An attempt that has certainly not left cannot take effect, and delays no other.
func TestProxyWithoutALink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var n *Node
		var asked []string
		n = newCounterNode(t, "n3", func(to string, body []byte) bool {
			var m proxy.Message
			if _ = json.Unmarshal(body, &m); m.Run == 0 && to == "n2" {
				go receive(n, to, `{"type":"proxy_ok","number":%d,"life":1,"applied":1}`, m.Number)
				return true
			}
			asked = append(asked, to)
			return false
		})
		n.Start()
		if got := submit(n, "c1", 1, `{"type":"add"}`); got.Code != 11 || asked[1] != "n2" {
			t.Errorf("got %+v after attempts at %v", got, asked)
		}
	})
}

func TestRejectionOfAnAttemptIsNotFinal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		replies := make(chan string, 1)
		n := newTestNode(t, "n1", counterService(&counter{}), func(c *Config) {
			c.Settings.Members = []raft.NodeID{"n1"}
			c.Send = func(_ string, body []byte) bool {
				if bytes.Contains(body, []byte(proxy.TypeOK)) {
					replies <- string(body)
				}
				return true
			}
		})
		n.Start()
		time.Sleep(time.Second)
		receive(n, "n3", `{"type":"proxy","number":1,"life":1,"patience_us":1000,"client":"c1",`+
			`"seen":0,"body":{"msg_id":1,"type":"add","N":"no number"}}`)
		got := <-replies
		if !strings.Contains(got, `"code":12`) || strings.Contains(got, `"final"`) {
			t.Errorf("got %s", got)
		}
	})
}
