package systemtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/base/jsonl"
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
	slow    map[string]time.Duration // the extra delay of the messages to and from a node
	slowed  time.Duration            // a nanosecond for each such message
	waiting map[string]pending       // by client and msg_id
	relays  int                      // messages between nodes that are relays, cut or not
	detours int                      // those of them that do not go straight from end to end
	lastID  atomic.Int64
	asked   int      // by serves
	inits   []string // the node of each init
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
		t: t, latency: latency, ids: ids,
		stdin: map[string]io.Writer{}, cut: map[[2]string]bool{}, waiting: map[string]pending{},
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
	if !isNode || m.Dest == from {
		n.deliverReply(m, line)
		return
	}
	if n.seen != nil {
		n.seen(from, line)
	}
	if string(m.Body.Get("type")) == `"relay"` {
		n.relays++
		if string(m.Body.Get("from")) != quote(from) || string(m.Body.Get("to")) != quote(m.Dest) {
			n.detours++
		}
	}
	switch extra := max(n.slow[from], n.slow[m.Dest]); {
	case n.cut[[2]string{from, m.Dest}]:
	case extra > 0:
		n.deliverSlowly(stdin, bytes.Clone(line), extra)
	default:
		n.deliver(stdin, line)
	}
}

// deliverReply ends a request. The network then forgets it, so a long run needs no more memory.
func (n *network) deliverReply(m jsonl.Message, line []byte) {
	key := m.Dest + " " + string(m.Body.Get("in_reply_to"))
	reply := n.waiting[key]
	delete(n.waiting, key)
	switch {
	case reply == nil:
		n.t.Errorf("node %s replied twice, or wrote to no peer and to no request: %s", m.Src, line)
	case !json.Valid(line):
		n.t.Errorf("node %s printed a bad reply: %s", m.Src, line)
	default:
		reply <- m.Body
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

// deliverSlowly delivers a line after an extra delay. Timers with the same deadline would fire in
// any order, so each gets a later one.
func (n *network) deliverSlowly(stdin io.Writer, line []byte, extra time.Duration) {
	n.slowed++
	time.AfterFunc(extra+n.slowed, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.deliver(stdin, line)
	})
}

// slowDown delays the messages to and from some nodes, and no others.
func (n *network) slowDown(extra time.Duration, ids ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.slow = map[string]time.Duration{}
	for _, id := range ids {
		n.slow[id] = extra
	}
}

// watch shows all further messages between nodes to seen, one at a time. Nil ends that.
func (n *network) watch(seen func(from string, line []byte)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.seen = seen
}

// record collects the lines that other nodes send to a node. The function returns those so far.
func (n *network) record(id string) func() []string {
	var lines []string
	n.watch(func(_ string, line []byte) {
		var m struct{ Dest string }
		if json.Unmarshal(line, &m) == nil && m.Dest == id {
			lines = append(lines, string(line))
		}
	})
	return func() []string {
		n.mu.Lock()
		defer n.mu.Unlock()
		return slices.Clone(lines)
	}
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

// none is the argument of cutAll that heals all links.
func none(int, int) bool { return false }

// others returns all nodes but one.
func (n *network) others(id string) []string {
	return slices.DeleteFunc(slices.Clone(n.ids), func(other string) bool { return other == id })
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

// send hands a node a message from a client or a peer, at once and across any cut.
func (n *network) send(from, to, body string) {
	n.line(to, fmt.Sprintf(`{"id":7,"src":%q,"dest":%q,"body":%s}`, from, to, body))
}

// line writes a line to a node's stdin.
func (n *network) line(id, line string) {
	n.mu.Lock()
	stdin := n.stdin[id]
	n.mu.Unlock()
	_, _ = io.WriteString(stdin, line+"\n")
}
