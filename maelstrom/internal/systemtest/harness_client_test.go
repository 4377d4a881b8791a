package systemtest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"maelraft/internal/base/jsonl"
)

// This file plays the clients of a network. Members are the fields of a request beside its type, as
// JSON without the braces.

// pending receives the body of the reply to a request.
type pending chan jsonl.Object

// expect announces a client's request. Any reply that is not announced fails the test, and so does
// a second one.
func (n *network) expect(client string, msgID int) pending {
	n.mu.Lock()
	defer n.mu.Unlock()
	reply := make(pending, 1)
	n.waiting[client+" "+strconv.Itoa(msgID)] = reply
	return reply
}

// newID returns the next msg_id of the client c1.
func (n *network) newID() int { return int(n.lastID.Add(1)) }

// start sends a request of the client c1 with a new msg_id.
func (n *network) start(node, kind, members string) pending {
	return n.startAs("c1", n.newID(), node, kind, members)
}

// startAs sends a request of any client. Its msg_id may have been used before.
func (n *network) startAs(client string, msgID int, node, kind, members string) pending {
	if members != "" {
		members = "," + members
	}
	reply := n.expect(client, msgID)
	n.send(client, node, fmt.Sprintf(`{"type":%q,"msg_id":%d%s}`, kind, msgID, members))
	return reply
}

// await returns a reply in short: its type, or its code if it is an error, and the value if there
// is one.
func (n *network) await(reply pending, limit time.Duration) string {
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
	case <-time.After(limit + n.busy):
		return "nothing"
	}
}

// ask sends a request and returns its reply in short.
func (n *network) ask(node, kind, members string) string {
	return n.await(n.start(node, kind, members), 5*time.Second)
}

// want sends a request and checks its reply.
func (n *network) want(want, node, kind, members string) {
	n.t.Helper()
	if got := n.ask(node, kind, members); got != want {
		n.t.Errorf("%s at %s %.200s: got %.200q, want %.200q", kind, node, members, got, want)
	}
}

// retry is want for a given msg_id, which may have been used before.
func (n *network) retry(want, node string, msgID int, kind, members string) {
	n.t.Helper()
	if got := n.await(n.startAs("c1", msgID, node, kind, members), 5*time.Second); got != want {
		n.t.Errorf("%s %d at %s: got %q, want %q", kind, msgID, node, got, want)
	}
}

// serves checks that a write and a read succeed within two seconds, with retries.
func (n *network) serves(node string) {
	n.t.Helper()
	n.servesWithin(2*time.Second, node)
}

// servesWithin is serves with another limit.
func (n *network) servesWithin(limit time.Duration, node string) {
	n.t.Helper()
	end := time.Now().Add(limit + n.busy)
	n.asked++
	n.until(end, "write_ok", node, "write", fmt.Sprintf(`"key":"ok?","value":%d`, n.asked))
	n.until(end, fmt.Sprintf("read_ok %d", n.asked), node, "read", `"key":"ok?"`)
}

// until repeats a request until it gets the expected reply, and fails the test at the deadline.
func (n *network) until(end time.Time, want, node, kind, members string) {
	n.t.Helper()
	got := ""
	for got != want && time.Now().Before(end) {
		got = n.await(n.start(node, kind, members), time.Until(end))
	}
	if got != want {
		n.t.Fatalf("%s at %s: got %.100q, want %.100q", kind, node, got, want)
	}
}

// status returns a node's status_ok.
func (n *network) status(node string) (s statusOK) {
	text := (<-n.start(node, "status", "")).Text()
	if err := json.Unmarshal(text, &s); err != nil {
		n.t.Errorf("status: %v in %s", err, text)
	}
	return s
}

// ready sets the key "fixed" to 1, which needs a leader, and returns that leader.
func (n *network) ready() (leader string) {
	n.t.Helper()
	n.want("write_ok", n.ids[0], "write", `"key":"fixed","value":1`)
	return n.status(n.ids[0]).Leader
}

// init starts the protocol at all nodes.
func (n *network) init() {
	for _, id := range n.ids {
		n.initNode(id, n.ids)
	}
}

// initNode tells a node its name, and those of all nodes. As under Maelstrom, the numbers of the
// message and of its client are low at a node's first start, and high at a restart.
func (n *network) initNode(id string, ids []string) {
	number := 0
	if slices.Contains(n.inits, id) {
		number = 100 + len(n.inits)
	}
	n.inits = append(n.inits, id)
	client := fmt.Sprint("c", number)
	reply := n.expect(client, 1)
	list, _ := json.Marshal(ids)
	body := fmt.Sprintf(`{"type":"init","msg_id":1,"node_id":%q,"node_ids":%s}`, id, list)
	n.line(id, fmt.Sprintf(`{"id":%d,"src":%q,"dest":%q,"body":%s}`, number, client, id, body))
	if got := n.await(reply, 10*time.Second); got != "init_ok" {
		n.t.Fatalf("init at %s: %s", id, got)
	}
}
