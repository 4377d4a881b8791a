package systemtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"maelraft/internal/base/jsonl"
)

// This file plays the clients of a cluster. Members are the fields of a request beside its type, as
// JSON without the braces.

// pending receives the body of the reply to a request.
type pending = <-chan jsonl.Object

// send hands a node a message from a client or a peer, at once and across any cut.
func (c *cluster) send(from, to, body string) { c.Node(to).Send(from, []byte(body)) }

// line writes a line to a node's stdin.
func (c *cluster) line(id, line string) { c.Node(id).Input([]byte(line)) }

// start sends a request of the client c1 with a new msg_id.
func (c *cluster) start(node, kind, members string) pending {
	return c.startAs("c1", int(c.lastID.Add(1)), node, kind, members)
}

// startAs sends a request of any client. Its msg_id may have been used before.
func (c *cluster) startAs(client string, msgID int, node, kind, members string) pending {
	if members != "" {
		members = "," + members
	}
	return c.Node(node).Ask(client, int64(msgID), `"type":`+quote(kind)+members)
}

// await returns a reply in short: its type, or its code if it is an error, and the value if there
// is one.
func (c *cluster) await(reply pending, limit time.Duration) string {
	select {
	case body := <-reply:
		short := body.Type()
		if short == "error" {
			short = string(body.Get("code"))
		}
		if v := body.Get("value"); v != nil {
			short += " " + string(v)
		}
		return short
	case <-time.After(limit + c.busy):
		return "nothing"
	}
}

// ask sends a request and returns its reply in short.
func (c *cluster) ask(node, kind, members string) string {
	return c.await(c.start(node, kind, members), 5*time.Second)
}

// want sends a request and checks its reply.
func (c *cluster) want(want, node, kind, members string) {
	c.t.Helper()
	if got := c.ask(node, kind, members); got != want {
		c.t.Errorf("%s at %s %.200s: got %.200q, want %.200q", kind, node, members, got, want)
	}
}

// retry is want for a given msg_id, which may have been used before.
func (c *cluster) retry(want, node string, msgID int, kind, members string) {
	c.t.Helper()
	if got := c.await(c.startAs("c1", msgID, node, kind, members), 5*time.Second); got != want {
		c.t.Errorf("%s %d at %s: got %q, want %q", kind, msgID, node, got, want)
	}
}

// serves checks that a write and a read succeed within two seconds, with retries.
func (c *cluster) serves(node string) {
	c.t.Helper()
	c.servesWithin(2*time.Second, node)
}

// servesWithin is serves with another limit.
func (c *cluster) servesWithin(limit time.Duration, node string) {
	c.t.Helper()
	end := time.Now().Add(limit + c.busy)
	c.asked++
	c.until(end, "write_ok", node, "write", fmt.Sprintf(`"key":"ok?","value":%d`, c.asked))
	c.until(end, fmt.Sprintf("read_ok %d", c.asked), node, "read", `"key":"ok?"`)
}

// until repeats a request until it gets the expected reply, and fails the test at the deadline.
func (c *cluster) until(end time.Time, want, node, kind, members string) {
	c.t.Helper()
	got := ""
	for got != want && time.Now().Before(end) {
		got = c.await(c.start(node, kind, members), time.Until(end))
	}
	if got != want {
		c.t.Fatalf("%s at %s: got %.100q, want %.100q", kind, node, got, want)
	}
}

// status returns a node's status_ok.
func (c *cluster) status(node string) (s statusOK) {
	text := (<-c.start(node, "status", "")).Text()
	if err := json.Unmarshal(text, &s); err != nil {
		c.t.Errorf("status: %v in %s", err, text)
	}
	return s
}

// ready sets the key "fixed" to 1, which needs a leader, and returns that leader.
func (c *cluster) ready() (leader string) {
	c.t.Helper()
	c.want("write_ok", c.ids[0], "write", `"key":"fixed","value":1`)
	return c.status(c.ids[0]).Leader
}

// init starts the protocol at all nodes.
func (c *cluster) init() {
	for _, id := range c.ids {
		c.initNode(id, c.ids)
	}
}

// initNode tells a node its name, and those of all nodes. As under Maelstrom, the numbers of the
// message and of its client are low at a node's first start, and high at a restart.
func (c *cluster) initNode(id string, ids []string) {
	number := 0
	if slices.Contains(c.inits, id) {
		number = 100 + len(c.inits)
	}
	c.inits = append(c.inits, id)
	client := fmt.Sprint("c", number)
	reply := c.Node(id).Expect(client, 1)
	list, _ := json.Marshal(ids)
	body := fmt.Sprintf(`{"type":"init","msg_id":1,"node_id":%q,"node_ids":%s}`, id, list)
	c.line(id, fmt.Sprintf(`{"id":%d,"src":%q,"dest":%q,"body":%s}`, number, client, id, body))
	if got := c.await(reply, 10*time.Second); got != "init_ok" {
		c.t.Fatalf("init at %s: %s", id, got)
	}
}
