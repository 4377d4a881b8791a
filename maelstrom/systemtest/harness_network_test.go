package systemtest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom"
	"maelraft/maelstrom/internal/base/jsonl"
)

// network carries lines between nodes and clients as Maelstrom does, and checks every line against
// the protocol. It serves nodes in this process, with a latency in virtual time, as well as real
// processes.
type network struct {
	t       testing.TB
	latency time.Duration
	ids     []string

	mu      sync.Mutex
	stdin   map[string]io.Writer
	cut     map[[2]string]bool
	waiting map[string]chan map[string]json.RawMessage // by client and msg_id
	replies map[string]int                             // less the copies of the request
	clients map[string]bool
	relays  int // messages between nodes that are relays, cut or not
	detours int // those of them that do not go straight from end to end
	nextID  int
	asked   int // by serves
	inits   int
	// busy is extra time for each reply: none in virtual time, and much for real processes on a
	// shared machine.
	busy time.Duration
	seen func(from string, line []byte) // is shown all messages between nodes, if it is not nil
	// inFlight holds the deliveries in the order of sending, so that a constant latency reorders
	// nothing.
	inFlight []func()
	arriving sync.Mutex
}

func newNetwork(t testing.TB, latency time.Duration, ids ...string) *network {
	return &network{
		t: t, latency: latency, ids: ids, stdin: map[string]io.Writer{}, cut: map[[2]string]bool{}, clients: map[string]bool{},
		waiting: map[string]chan map[string]json.RawMessage{}, replies: map[string]int{},
	}
}

func (n *network) attach(id string, stdin io.Writer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.stdin[id] = stdin
}

// stdout returns the writer for a node's output.
func (n *network) stdout(id string) io.Writer {
	return &lineWriter{take: func(l []byte) { n.route(id, l) }}
}

// route takes one line that a node has printed.
func (n *network) route(from string, line []byte) {
	m, err := jsonl.Parse(line) // faster than encoding/json, with which its own tests compare it
	members := 0
	for range m.Envelope.All {
		members++
	}
	if err != nil || members != 3 || m.Src != from {
		n.t.Errorf("node %s printed a bad line (%v): %s", from, err, line)
		return
	}
	code := string(m.Body.Get("code"))
	if string(m.Body.Get("type")) == `"error"` && (code == "" || code == "0") {
		n.t.Errorf("node %s sent an error that the Go client takes for success: %s", from, line)
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	stdin, isNode := n.stdin[m.Dest]
	switch {
	case isNode && m.Dest != from:
		if n.seen != nil {
			n.seen(from, line)
		}
		if string(m.Body.Get("type")) == `"relay"` {
			n.relays++
			if string(m.Body.Get("from")) != quote(from) || string(m.Body.Get("to")) != quote(m.Dest) {
				n.detours++
			}
		}
		if !n.cut[[2]string{from, m.Dest}] {
			n.deliver(stdin, line)
		}
	case n.clients[m.Dest]:
		key := m.Dest + " " + string(m.Body.Get("in_reply_to"))
		if n.replies[key]++; n.replies[key] > 1 {
			n.t.Errorf("node %s replied twice to %s: %s", from, key, line)
		}
		if c := n.waiting[key]; c != nil {
			var body map[string]json.RawMessage
			if err := json.Unmarshal(m.Body.Text(), &body); err != nil {
				n.t.Errorf("node %s printed a bad reply (%v): %s", from, err, line)
			}
			c <- body
		}
	default:
		n.t.Errorf("node %s wrote to %q, which does not exist: %s", from, m.Dest, line)
	}
}

func (n *network) deliver(stdin io.Writer, line []byte) {
	text := append(bytes.Clone(line), '\n')
	if q, ok := stdin.(*queue); ok {
		q.put(text, q.delay())
		return
	}
	if n.latency == 0 {
		_, _ = stdin.Write(text)
		return
	}
	n.inFlight = append(n.inFlight, func() { _, _ = stdin.Write(text) })
	time.AfterFunc(n.latency, func() {
		n.arriving.Lock()
		defer n.arriving.Unlock()
		n.mu.Lock()
		arrive := n.inFlight[0]
		n.inFlight = n.inFlight[1:]
		n.mu.Unlock()
		arrive()
	})
}

// watch shows all further messages between nodes to seen, one at a time. Nil ends that.
func (n *network) watch(seen func(from string, line []byte)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.seen = seen
}

// isolate cuts all links of a node, or heals them.
func (n *network) isolate(id string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, other := range n.ids {
		n.cut[[2]string{id, other}], n.cut[[2]string{other, id}] = cut, cut
	}
}

// cutLink cuts one direction of a link, or heals it.
func (n *network) cutLink(from, to string, cut bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[[2]string{from, to}] = cut
}

// cutAll cuts every direction for which cut is true, and heals all others.
func (n *network) cutAll(cut func(from, to int) bool) {
	for i, from := range n.ids {
		for j, to := range n.ids {
			n.cutLink(from, to, i != j && cut(i, j))
		}
	}
}

func quote(name string) string { return fmt.Sprintf("%q", name) }

// relayed returns how many relays have been sent since its last call, and how many of them took a
// detour.
func (n *network) relayed() (relays, detours int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	relays, detours = n.relays, n.detours
	n.relays, n.detours = 0, 0
	return relays, detours
}

// line writes a line to a node's stdin.
func (n *network) line(id, line string) {
	n.mu.Lock()
	stdin := n.stdin[id]
	n.mu.Unlock()
	_, _ = io.WriteString(stdin, line+"\n")
}

// expect returns a channel for the reply to a client's request.
func (n *network) expect(client, msgID string) chan map[string]json.RawMessage {
	n.mu.Lock()
	defer n.mu.Unlock()
	c := make(chan map[string]json.RawMessage, 2)
	n.clients[client] = true
	n.waiting[client+" "+msgID] = c
	return c
}

// start sends a request with a new msg_id, and returns the channel for its reply.
func (n *network) start(node, kind, members string) chan map[string]json.RawMessage {
	n.mu.Lock()
	n.nextID++
	id := fmt.Sprint(n.nextID)
	n.mu.Unlock()
	c := n.expect("c1", id)
	n.send(node, kind, id, members)
	return c
}

func (n *network) send(node, kind, id, members string) {
	if members != "" {
		members = "," + members
	}
	n.line(node, fmt.Sprintf(`{"id":7,"src":"c1","dest":%q,"body":{"type":%q,"msg_id":%s%s}}`, node, kind, id, members))
}

// await returns a reply in short: its type, or its code if it is an error, and the value if there
// is one.
func (n *network) await(c chan map[string]json.RawMessage, limit time.Duration) string {
	select {
	case body := <-c:
		short := strings.Trim(string(body["type"]), `"`)
		if short == "error" {
			short = string(body["code"])
		}
		if v := body["value"]; v != nil {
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

// inject sends each line and checks its reply. After every few lines it checks that the node still
// serves.
func (n *network) inject(node string, lines []garbage, every int) {
	for i, g := range lines {
		client := fmt.Sprintf("c%d-%d", len(lines), i)
		var box chan map[string]json.RawMessage
		if g.want != "" {
			box = n.expect(client, "5")
		} // otherwise the client is unknown, and any reply fails the test
		n.line(node, strings.ReplaceAll(g.line, "@", client))
		if g.want != "" {
			if got := n.await(box, 2*time.Second); got != g.want {
				n.t.Errorf("%s: got %q, want %q", g.name, got, g.want)
			}
		}
		if i%every == every-1 || i == len(lines)-1 {
			n.serves(node)
		}
		if n.t.Failed() {
			n.t.Fatalf("after %s, or one of the %d before: %.300s", g.name, every-1, g.line)
		}
	}
}

// status returns a node's status_ok.
func (n *network) status(node string) (s statusOK) {
	body := <-n.start(node, "status", "")
	text, _ := json.Marshal(body)
	if err := json.Unmarshal(text, &s); err != nil {
		n.t.Errorf("status: %v in %s", err, text)
	}
	return s
}

// init starts the protocol at all nodes.
func (n *network) init() {
	for _, id := range n.ids {
		n.initNode(id, n.ids)
	}
}

// initNode tells a node its name, and those of all nodes.
func (n *network) initNode(id string, ids []string) {
	list, _ := json.Marshal(ids)
	n.inits++
	client := fmt.Sprintf("c%d", 100+n.inits)
	c := n.expect(client, "1")
	n.line(id, fmt.Sprintf(`{"id":1,"src":%q,"dest":%q,"body":{"type":"init","node_id":%q,"node_ids":%s,"msg_id":1}}`,
		client, id, id, list))
	if got := n.await(c, 10*time.Second); got != "init_ok" {
		n.t.Fatalf("init at %s: %s", id, got)
	}
}

// lineWriter cuts what is written into lines.
type lineWriter struct {
	take func(line []byte)
	part []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for rest := p; ; {
		text, after, ended := bytes.Cut(rest, []byte{'\n'})
		w.part = append(w.part, text...)
		if !ended {
			return len(p), nil
		}
		w.take(w.part)
		w.part, rest = nil, after
	}
}

// feed is a pipe of any capacity, whose reader waits in a way that testing/synctest understands.
type feed struct {
	mu     sync.Mutex
	filled sync.Cond
	buffer []byte
	closed bool
}

func newFeed() *feed {
	f := &feed{}
	f.filled.L = &f.mu
	return f
}

func (f *feed) Write(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.buffer = append(f.buffer, p...)
	f.filled.Signal()
	return len(p), nil
}

func (f *feed) Read(p []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for len(f.buffer) == 0 {
		if f.closed {
			return 0, io.EOF
		}
		f.filled.Wait()
	}
	n := copy(p, f.buffer)
	f.buffer = f.buffer[n:]
	return n, nil
}

func (f *feed) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	f.filled.Signal()
	return nil
}

// cluster is a network of nodes in this process. Close it before the end of the bubble.
type cluster struct {
	*network
	queued   func() time.Duration // if set, draws the delays of a queue instead of the latency
	logs     io.Writer            // nil discards them
	run      nodeFunc             // nil: ServeUntil
	ends     []io.Closer
	shutdown map[string]func() // shuts a node down as a signal does, and waits
	done     sync.WaitGroup
}

type nodeFunc func(ctx context.Context, in io.Reader, out, stderr io.Writer, o Options) error

func startCluster(t testing.TB, latency time.Duration, ids ...string) *cluster {
	return startClusterWith(t, Options{Seed: 1}, latency, ids...)
}

func startClusterWith(t testing.TB, o Options, latency time.Duration, ids ...string) *cluster {
	c := &cluster{network: newNetwork(t, latency, ids...)}
	c.launch(o)
	return c
}

func (c *cluster) launch(o Options) {
	for _, id := range c.ids {
		c.launchNode(id, o)
	}
	c.init()
}

func (c *cluster) launchNode(id string, o Options) {
	f := newFeed()
	c.ends = append(c.ends, f)
	c.attach(id, f)
	if c.queued != nil {
		q := newQueue(f, c.queued)
		c.ends = append(c.ends, q)
		c.attach(id, q)
		c.done.Go(q.run)
	}
	ctx, end := context.WithCancel(context.Background())
	run := c.run
	if run == nil {
		run = maelstrom.ServeUntil
	}
	ended := make(chan struct{})
	if c.shutdown == nil {
		c.shutdown = map[string]func(){}
	}
	c.shutdown[id] = func() { end(); <-ended }
	c.done.Go(func() {
		defer close(ended)
		defer end()
		if err := run(ctx, f, c.stdout(id), cmp.Or(c.logs, io.Discard), o); err != nil {
			c.t.Errorf("node %s: %v", id, err)
		}
	})
}

// withoutErrorLogs runs a test with nodes in this process, in virtual time. They must not log an
// error.
func withoutErrorLogs(t *testing.T, ids []string, test func(c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{network: newNetwork(t, 0, ids...), logs: failOnLog{t}}
		c.launch(Options{Seed: 1, LogLevel: slog.LevelError})
		defer c.close()
		test(c)
	})
}

// failOnLog is a writer that fails the test.
type failOnLog struct{ t *testing.T }

func (c failOnLog) Write(line []byte) (int, error) {
	c.t.Errorf("a node logged: %s", line)
	return len(line), nil
}

// close stops all nodes, which first answer their pending requests.
func (c *cluster) close() {
	for _, end := range c.ends {
		_ = end.Close()
	}
	c.done.Wait()
}
