package systemtest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/kv"
	"maelraft/maelstrom"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/service"
)

func TestLongClientNameIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 0, "n1")
		reply := c.startAs(strings.Repeat("c", maxName+1), 5, "n1", "read", `"key":1`)
		if got := c.await(reply, time.Second); got != "12" {
			t.Errorf("got %s", got)
		}
	})
}

// The bytes of pending requests are bounded, also at a non-member that reaches no member. Further
// requests are refused at once.
func TestPendingRequestsAreBoundedInBytes(t *testing.T) {
	short.Skip(t, "sends a hundred megabytes")
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, InitialVoters: 1}, time.Millisecond, "n1", "n2")
		time.Sleep(time.Second)
		c.isolate("n1", true)
		const size = maxRequest / 2
		value := strings.Repeat("x", size)
		began, refused := time.Now(), 0
		for i := range 2 * maxPendingBytes / size {
			box := c.start("n2", "write", fmt.Sprintf(`"key":%d,"value":"%s"`, i, value))
			synctest.Wait()
			if len(box) > 0 {
				refused++
			}
		}
		if refused < maxPendingBytes/size-1 || time.Since(began) > 100*time.Millisecond {
			t.Errorf("%d refused after %v", refused, time.Since(began))
		}
	})
}

// An accepted request must fit into every line that carries it: to a member from a proxy, to the
// leader, through a relay to a follower, and back. Otherwise it would block replication for good.
func TestAcceptedRequestsFitEverywhere(t *testing.T) {
	nested := func(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }
	type request struct{ name, value, want string }
	requests := []request{
		{"the deepest", nested(kv.MaxDepth), "ok"},
		{"too deep", nested(kv.MaxDepth + 1), "12"},
		{"too long", `"` + strings.Repeat("x", maxRequest) + `"`, "12"},
		{"the longest", `"` + strings.Repeat("<", (maxRequest-100)/short.Step()) + `"`, "ok"},
	}
	// The default codec writes U+2028 as six bytes, but only from a string that it has decoded.
	type text struct{ Key, Value any }
	store := service.Service[text, text]{
		Name: "store", Ops: map[string]service.Kind{"write": service.Write, "read": service.Read},
		New:   func() service.Machine[text, text] { return &register[text]{} },
		Reply: func(_, r text) (any, error) { return map[string]any{"value": r.Value}, nil },
	}
	growing := request{"too long encoded", `"` + strings.Repeat("\u2028", maxRequest/5) + `"`, "12"}

	var ids []string
	for i := range 4 {
		ids = append(ids, fmt.Sprintf("n%0*d", maxName-1, i))
	}
	for name, c := range map[string]struct {
		run      nodeFunc
		requests []request
	}{"lin-kv": {maelstrom.ServeUntil, requests}, "default codec": {runner(store), append(requests, growing)}} {
		synctest.Test(t, func(t *testing.T) {
			n := newCluster(t, time.Millisecond, ids...)
			n.run = c.run
			n.launch(Options{Seed: 1, InitialVoters: 3})
			leader, cutOff, proxy := ids[0], ids[1], ids[3]
			end := time.Now().Add(5 * time.Second)
			n.until(end, "transfer_ok", leader, "transfer", `"node":`+quote(leader))
			n.Cut(leader, cutOff, true)
			n.Cut(cutOff, leader, true)
			n.Cut(proxy, leader, true)
			n.Cut(proxy, ids[2], true)
			time.Sleep(2 * time.Second)
			n.ask(proxy, "read", `"key":1`) // finds the member that it can reach
			for _, r := range c.requests {
				got := n.ask(proxy, "write", `"key":1,"value":`+r.value)
				if !strings.Contains(got[:min(len(got), 8)], r.want) {
					t.Errorf("%s, %s: got %.50s, want %s", name, r.name, got, r.want)
				}
				if r.want == "ok" {
					n.want("read_ok "+strings.ReplaceAll(r.value, "<", `\u003c`), proxy, "read", `"key":1`)
				}
			}
			if _, detours := n.relayed(); detours == 0 {
				t.Errorf("%s: no message was relayed", name)
			}
			for i, id := range ids {
				dropped := n.status(id).Dropped
				if dropped[drops.Unreadable]+dropped[drops.BadPeerMessage]+dropped[drops.BadOutput] > 0 {
					t.Errorf("%s: node %d dropped %v", name, i, dropped)
				}
			}
		})
	}
}

// register is a state machine that stores its last command.
type register[T any] struct{ last T }

func (r *register[T]) Apply(c T) (none T)         { r.last = c; return none }
func (r *register[T]) Query(T) T                  { return r.last }
func (r *register[T]) Restore(state []byte) error { return json.Unmarshal(state, &r.last) }

func (r *register[T]) Snapshot() []byte {
	state, _ := json.Marshal(r.last)
	return state
}
