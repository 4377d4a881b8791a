package compat_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"
)

// runNode runs one node until its input ends.
type runNode func(id string, in io.Reader, out io.Writer) error

// dataCluster carries messages between nodes, which may be processes of a release or goroutines.
type dataCluster struct {
	t       *testing.T
	replies chan dataReply
	lastID  int

	mu    sync.Mutex
	nodes map[string]*dataNode
}

type dataNode struct {
	inbox chan []byte
	done  chan error
}

// dataRequest is a client's request. Body is the JSON object without its braces and msg_id.
type dataRequest struct {
	Client string
	ID     int
	Body   string
}

type dataReply struct {
	client        string
	Type          string
	Code          int
	InReplyTo     int `json:"in_reply_to"`
	Value         json.RawMessage
	Configuration dataMembers
}

type dataMembers struct{ Voters, Learners []string }

// startDataCluster starts and initializes nodes. Requests of the client "c1" get ids after firstID.
func startDataCluster(t *testing.T, ids []string, firstID int, run runNode) *dataCluster {
	c := &dataCluster{
		t: t, replies: make(chan dataReply, 1000), lastID: firstID, nodes: map[string]*dataNode{},
	}
	t.Cleanup(c.stopAll)
	list, _ := json.Marshal(ids)
	for _, id := range ids {
		c.start(id, run)
		c.ask(id, fmt.Sprintf(`"type":"init","node_id":%q,"node_ids":%s`, id, list))
	}
	return c
}

func (c *dataCluster) start(id string, run runNode) {
	n := &dataNode{inbox: make(chan []byte, 10_000), done: make(chan error, 1)}
	stdin, toNode := io.Pipe()
	fromNode, stdout := io.Pipe()
	go func() {
		for line := range n.inbox {
			_, _ = toNode.Write(line) // a node that has failed reports that through done
		}
		_ = toNode.Close()
	}()
	go func() {
		for lines := bufio.NewReader(fromNode); ; {
			line, err := lines.ReadBytes('\n')
			if err != nil {
				return
			}
			c.route(line)
		}
	}()
	go func() {
		n.done <- run(id, stdin, stdout)
		_, _ = stdin.Close(), stdout.Close()
	}()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes[id] = n
}

// route delivers a line to a client or to a running node.
func (c *dataCluster) route(line []byte) {
	var m struct {
		Dest string
		Body json.RawMessage
	}
	if json.Unmarshal(line, &m) != nil || m.Dest == "" {
		return
	}
	if reply := (dataReply{client: m.Dest}); m.Dest[0] == 'c' {
		_ = json.Unmarshal(m.Body, &reply) // an unreadable reply matches no request
		c.replies <- reply
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.nodes[m.Dest]; n != nil {
		n.inbox <- line
	}
}

func (c *dataCluster) stop(id string) {
	c.mu.Lock()
	n := c.nodes[id]
	delete(c.nodes, id)
	c.mu.Unlock()
	close(n.inbox)
	if err := <-n.done; err != nil {
		c.t.Errorf("%s: %v", id, err)
	}
}

func (c *dataCluster) stopAll() {
	for id := range c.nodes { // only the test's goroutine changes the map
		c.stop(id)
	}
}

// send sends a request once. The reply has no type if the request times out.
func (c *dataCluster) send(node string, r dataRequest) dataReply {
	c.route(fmt.Appendf(nil, `{"src":%q,"dest":%q,"body":{"msg_id":%d,%s}}`+"\n",
		r.Client, node, r.ID, r.Body))
	for timeout := time.After(6 * time.Second); ; {
		select {
		case reply := <-c.replies:
			if reply.client == r.Client && reply.InReplyTo == r.ID {
				return reply
			}
		case <-timeout:
			return dataReply{}
		}
	}
}

// retry repeats a request while the cluster is unavailable or the outcome is unknown.
func (c *dataCluster) retry(node string, r dataRequest) dataReply {
	c.t.Helper()
	const unavailable, unknown = 11, 13
	for deadline := time.Now().Add(20 * time.Second); time.Now().Before(deadline); {
		reply := c.send(node, r)
		if reply.Type != "" && reply.Code != unavailable && reply.Code != unknown {
			return reply
		}
		time.Sleep(100 * time.Millisecond)
	}
	c.t.Fatalf("%s does not serve %.200v", node, r)
	return dataReply{}
}

// ask makes a new request of the client "c1".
func (c *dataCluster) ask(node, body string) dataReply {
	c.t.Helper()
	c.lastID++
	return c.retry(node, dataRequest{"c1", c.lastID, body})
}

// must makes a new request that has to succeed.
func (c *dataCluster) must(node, body string) {
	c.t.Helper()
	if reply := c.ask(node, body); reply.Type == "error" {
		c.t.Fatalf("%s answers %.200s with code %d", node, body, reply.Code)
	}
}

// read returns the value of a key, or "" if it has none.
func (c *dataCluster) read(node, key string) string {
	c.t.Helper()
	return string(c.ask(node, `"type":"read","key":`+key).Value)
}

func writeBody(key, value string) string { return `"type":"write","key":` + key + `,"value":` + value }
