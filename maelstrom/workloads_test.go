package maelstrom

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/testkit/testcluster"
)

var three = []string{"n1", "n2", "n3"}

// client talks to a node.
type client struct {
	t    *testing.T
	node *testcluster.Node
	id   int64
}

// withNode runs a test beside node n1 of a cluster. The other nodes do not run.
func withNode(t *testing.T, workload, nodes string, test func(*client)) {
	synctest.Test(t, func(t *testing.T) {
		cluster := testcluster.New(testcluster.Config{Names: three, Fail: t.Errorf})
		defer cluster.Close()
		c := &client{t: t, node: cluster.Add("n1")}
		c.node.Start(func(ctx context.Context, in io.Reader, out io.Writer) {
			o := Options{Seed: 1, Workload: workload}
			if err := ServeUntil(ctx, in, out, io.Discard, o); err != nil {
				t.Error(err)
			}
		})
		c.call(`init "node_id":"n1","node_ids":` + nodes)
		test(c)
	})
}

// call sends a request with a new msg_id. A request is written as its type, a space and its fields.
func (c *client) call(request string) string {
	c.id++
	return c.send(request)
}

// send sends a request with the latest msg_id. It returns the fields of the reply, or "error CODE".
func (c *client) send(request string) string {
	typ, fields, _ := strings.Cut(request, " ")
	if fields != "" {
		fields = "," + fields
	}
	reply := <-c.node.Ask("c1", c.id, `"type":"`+typ+`"`+fields)
	if reply.Type() != typ+"_ok" {
		return "error " + string(reply.Get("code"))
	}
	var rest []string
	for name, value := range jsonl.Members(reply.Text()) {
		if name != "type" && name != "in_reply_to" {
			rest = append(rest, fmt.Sprintf("%q:%s", name, value))
		}
	}
	return strings.Join(rest, ",")
}

const malformed = "error 12"

// exact is a value that would change on its way through float64 or a Go map.
const exact = `{"b":9007199254740993,"a":1.50}`

// dialogues has requests and their replies, by workload.
var dialogues = map[string][][2]string{
	"echo": {
		{`echo "echo":` + exact, `"echo":` + exact},
		{`echo "echo":null`, `"echo":null`},
		{`echo`, malformed},
		{`read`, "error 10"},
	},
	"broadcast": {
		{`topology "topology":{"n1":[]}`, ``},
		{`topology`, malformed},
		{`read`, `"messages":[]`},
		{`broadcast "message":` + exact, ``},
		{`broadcast "message":null`, ``},
		{`broadcast "Message":2`, malformed},
		{`read`, `"messages":[` + exact + `,null]`},
	},
	"g-set": {
		{`read`, `"value":[]`},
		{`add "element":` + exact, ``},
		{`add "element":{"a":1.5,"b":9007199254740993}`, ``},
		{`add "element":` + strings.Repeat("9", 501), malformed},
		{`add`, malformed},
		{`read`, `"value":[` + exact + `]`},
	},
	"g-counter": {
		{`read`, `"value":0`},
		{`add "delta":0`, ``},
		{`add "delta":9007199254740993`, ``},
		{`add "delta":-1`, malformed},
		{`add`, malformed},
		{`read`, `"value":9007199254740993`},
	},
	"pn-counter": {
		{`add "delta":2`, ``},
		{`add "delta":-5`, ``},
		{`add "delta":-9223372036854775808`, malformed},
		{`add "delta":9223372036854775808`, malformed},
		{`add "delta":1.5`, malformed},
		{`add "delta":"1"`, malformed},
		{`add "delta":null`, malformed},
		{`read`, `"value":-3`},
	},
	"kafka": {
		{`poll "offsets":{}`, `"msgs":{}`},
		{`list_committed_offsets "keys":["k"]`, `"offsets":{}`},
		{`send "key":"k","msg":` + exact, `"offset":0`},
		{`send "key":"k"`, malformed},
		{`send "key":1,"msg":1`, malformed},
		{`send "key":null,"msg":1`, malformed},
		{`send "key":"k","msg":null`, `"offset":1`},
		{`poll "offsets":{"k":0,"unknown":0}`, `"msgs":{"k":[[0,` + exact + `],[1,null]]}`},
		{`poll "offsets":{"k":2}`, `"msgs":{}`},
		{`poll "offsets":{"k":-1}`, malformed},
		{`poll`, malformed},
		{`commit_offsets "offsets":{"k":0}`, ``},
		{`commit_offsets "offsets":{"k":1,"j":-1}`, malformed},
		{`commit_offsets "offsets":{"k":1,"j":null}`, malformed},
		{`list_committed_offsets "keys":[null]`, malformed},
		{`list_committed_offsets "keys":["k","j"]`, `"offsets":{"k":0}`},
	},
	"txn-list-append": {
		{`txn "txn":[]`, `"txn":[]`},
		{
			`txn "txn":[["r",1,null],["append",1,` + exact + `],["r",1,null]]`,
			`"txn":[["r",1,null],["append",1,` + exact + `],["r",1,[` + exact + `]]]`,
		},
		{`txn "txn":[["append",1,2],["w",1,2]]`, malformed},
		{`txn "txn":[["append",1,2],["r",1]]`, malformed},
		{`txn "txn":[["append",1,2],["r",1,[2]]]`, malformed},
		{`txn "txn":[["append",1,2],null]`, malformed},
		{`txn`, malformed},
		{
			`txn "txn":[["append",1,null],["r",1,null]]`,
			`"txn":[["append",1,null],["r",1,[` + exact + `,null]]]`,
		},
	},
	"txn-rw-register": {
		{
			`txn "txn":[["r",1,null],["w",1,[2]],["r",1,null],["w",1,3]]`,
			`"txn":[["r",1,null],["w",1,[2]],["r",1,[2]],["w",1,3]]`,
		},
		{`txn "txn":[["w",1,4],["append",1,5]]`, malformed},
		{`txn "txn":[["r",1,null],["r","1",null]]`, `"txn":[["r",1,3],["r","1",null]]`},
	},
}

// Each request is sent twice with one msg_id. The retry gets the same reply, and the later reads
// show that it was not executed again.
func TestServices(t *testing.T) {
	for workload, dialogue := range dialogues {
		t.Run(workload, func(t *testing.T) {
			withNode(t, workload, `["n1"]`, func(c *client) {
				for _, step := range dialogue {
					request, want := step[0], step[1]
					got, retry := c.call(request), c.send(request)
					if got != want || retry != want {
						c.t.Errorf("%s: got %s, then %s; want %s", request, got, retry, want)
					}
				}
			})
		})
	}
}

const noQuorum = `["n1","n2","n3"]`

func TestLocalRequestsNeedNoQuorum(t *testing.T) {
	for _, workload := range []string{"echo", "broadcast"} {
		withNode(t, workload, noQuorum, func(c *client) {
			request, want := dialogues[workload][0][0], dialogues[workload][0][1]
			if got := c.call(request); got != want {
				c.t.Errorf("%s: got %s, want %s", request, got, want)
			}
		})
	}
}

// Both incarnations have the same name, no data, the same virtual clock and the same requests.
func TestIDsAreUniqueAcrossRestartsWithoutQuorum(t *testing.T) {
	seen := map[string]bool{}
	for range 2 {
		withNode(t, "unique-ids", noQuorum, func(c *client) {
			for range 10 {
				reply := c.call("generate")
				if seen[reply] || !strings.HasPrefix(reply, `"id":"`) {
					c.t.Errorf("reply %s; seen before: %t", reply, seen[reply])
				}
				seen[reply] = true
			}
		})
	}
}

func TestAppliedRetryIsComparedByMeaning(t *testing.T) {
	const value, respelled = `{"a":"/","b":1.5}`, `{ "b": 15e-1, "a": "\/" }`
	for workload, request := range map[string]string{
		"lin-kv":          `write "key":1,"value":%s`,
		"broadcast":       `broadcast "message":%s`,
		"g-set":           `add "element":%s`,
		"kafka":           `send "key":"k","msg":%s`,
		"txn-list-append": `txn "txn":[["append",1,%s]]`,
	} {
		withNode(t, workload, `["n1"]`, func(c *client) {
			c.call(fmt.Sprintf(request, value))
			retry := c.send(fmt.Sprintf(request, respelled))
			other := c.send(fmt.Sprintf(request, "7"))
			if strings.HasPrefix(retry, "error") || other != malformed {
				c.t.Errorf("%s: a retry gets %q, and another write %q", workload, retry, other)
			}
		})
	}
}
