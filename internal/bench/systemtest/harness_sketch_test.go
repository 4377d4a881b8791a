package systemtest

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"maps"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/internal/bench/cluster/process"
)

// This file is the harness of small nodes, which run on the bench in virtual time.

type fields = map[string]any

// letter is a message that a sketch has received.
type letter struct {
	src  string
	body gjson.Result
}

func (m letter) kind() string        { return m.body.Get("type").Str }
func (m letter) int(name string) int { return int(m.body.Get(name).Int()) }
func (m letter) failed() bool        { return m.kind() == "error" }

func (m letter) ints(name string) (all []int) {
	for _, value := range m.body.Get(name).Array() {
		all = append(all, int(value.Int()))
	}
	return all
}

// sketch is a node whose handlers run on one event loop.
type sketch struct {
	id           string
	peers        []string
	neighbors    []string
	on           map[string]func(letter) // by type; a type without a handler is ignored
	deaf         bool                    // the node ignores all input, as if it were blocked
	status       int                     // a handler sets it to make the node exit
	mended       bool                    // the node must not make its mistake
	disk         map[string]any          // outlives a kill
	hasDirectory bool                    // the bench passes --data-flag

	stdout  io.Writer
	stderr  io.Writer
	events  chan func()
	ended   <-chan struct{}
	lastID  int
	waiting map[int]func(letter)
	timers  map[int64]bool // the instants at which one expires
}

func (n *sketch) send(dest, kind string, body fields) {
	all := fields{"type": kind}
	maps.Copy(all, body)
	message := fields{"src": n.id, "dest": dest, "body": all}
	_ = json.NewEncoder(n.stdout).Encode(message) // fails only after a kill
}

func (n *sketch) answer(to letter, kind string, body fields) {
	all := fields{"in_reply_to": to.int("msg_id")}
	maps.Copy(all, body)
	n.send(to.src, kind, all)
}

func (n *sketch) ok(to letter, body fields) { n.answer(to, to.kind()+"_ok", body) }
func (n *sketch) fail(to letter, code int)  { n.answer(to, "error", fields{"code": code}) }

func (n *sketch) call(dest, kind string, body fields, then func(reply letter)) {
	n.lastID++
	n.waiting[n.lastID] = then
	all := fields{"msg_id": n.lastID}
	maps.Copy(all, body)
	n.send(dest, kind, all)
}

// relay passes a request on to dest, and its reply back.
func (n *sketch) relay(m letter, dest string) {
	n.call(dest, m.kind(), payloadOf(m), func(reply letter) {
		n.answer(m, reply.kind(), payloadOf(reply))
	})
}

func payloadOf(m letter) fields {
	body := m.body.Value().(fields)
	for _, name := range []string{"type", "msg_id", "in_reply_to"} {
		delete(body, name)
	}
	return body
}

func (n *sketch) tellPeers(kind string, body fields) {
	for _, peer := range n.peers {
		n.send(peer, kind, body)
	}
}

// insist repeats a call until it gets a reply. then may be nil.
func (n *sketch) insist(dest, kind string, body fields, then func(reply letter)) {
	done := false
	n.call(dest, kind, body, func(reply letter) {
		if !done && then != nil {
			then(reply)
		}
		done = true
	})
	n.after(200*time.Millisecond, func() {
		if !done {
			done = true
			n.insist(dest, kind, body, then)
		}
	})
}

// acknowledge makes the handler of a type reply.
func (n *sketch) acknowledge(kind string) {
	handle := n.on[kind]
	n.on[kind] = func(m letter) {
		if handle != nil {
			handle(m)
		}
		n.ok(m, nil)
	}
}

// share sends a message to each peer a number of times. A mended node sends it until the peer
// acknowledges it.
func (n *sketch) share(times int, kind string, body fields) {
	for _, peer := range n.peers {
		if n.mended {
			n.insist(peer, kind, body, nil)
			continue
		}
		for try := range time.Duration(times) {
			n.after(try*time.Millisecond, func() { n.call(peer, kind, body, func(letter) {}) })
		}
	}
}

func (n *sketch) post(event func()) {
	select {
	case n.events <- event:
	case <-n.ended:
	}
}

// after sets a timer. Each expires in an odd nanosecond of its own, because synctest does not order
// the events of one instant, and pacedWriter sends messages in the even ones.
func (n *sketch) after(d time.Duration, do func()) {
	at := time.Now().Add(d).UnixNano() | 1
	for n.timers[at] {
		at += 2
	}
	n.timers[at] = true
	time.AfterFunc(time.Until(time.Unix(0, at)), func() {
		n.post(func() { delete(n.timers, at); do() })
	})
}

func (n *sketch) every(period time.Duration, do func()) {
	n.after(period, func() {
		do()
		n.every(period, do)
	})
}

func (n *sketch) receive(m letter, start func(*sketch)) {
	then := n.waiting[m.int("in_reply_to")]
	switch {
	case n.deaf:
	case m.kind() == "init":
		n.id = m.body.Get("node_id").Str
		for _, id := range m.body.Get("node_ids").Array() {
			if id.Str != n.id {
				n.peers = append(n.peers, id.Str)
			}
		}
		n.on["topology"] = func(m letter) {
			n.neighbors = []string{}
			for _, id := range m.body.Get("topology." + n.id).Array() {
				n.neighbors = append(n.neighbors, id.Str)
			}
			n.ok(m, nil)
		}
		start(n)
		n.ok(m, nil)
	case then != nil:
		delete(n.waiting, m.int("in_reply_to"))
		then(m)
	case n.on[m.kind()] != nil:
		n.on[m.kind()](m)
	}
}

// launchSketch starts nodes whose handlers start installs.
func launchSketch(start func(*sketch)) process.Launcher {
	return launch(func(_ []string, g *gate, in io.Reader, out io.WriteCloser, log io.Writer) int {
		ctx, exit := context.WithCancel(context.Background())
		defer exit()
		n := &sketch{
			on: map[string]func(letter){}, waiting: map[int]func(letter){},
			timers: map[int64]bool{},
			stdout: out, stderr: log, events: make(chan func()), ended: ctx.Done(),
		}
		go func() {
			defer exit()
			lines := bufio.NewScanner(in)
			for lines.Buffer(nil, 1<<20); lines.Scan(); {
				line := gjson.Parse(lines.Text())
				n.post(func() { n.receive(letter{line.Get("src").Str, line.Get("body")}, start) })
			}
		}()
		for n.status == 0 {
			select {
			case event := <-n.events:
				g.pass()
				event()
			case <-n.ended:
				return 0
			}
		}
		return n.status
	})
}

// onDisk returns state, or after a restart the state of the same name that the node had before. T
// must be a pointer or a map, so that each change is stored.
func onDisk[T any](n *sketch, name string, state T) T {
	if stored, ok := n.disk[name].(T); ok {
		return stored
	}
	if n.disk != nil {
		n.disk[name] = state
	}
	return state
}

// inMemory returns state. A mended node keeps it on disk, if the bench has given it a directory.
func inMemory[T any](n *sketch, name string, state T) T {
	if n.mended && n.hasDirectory {
		return onDisk(n, name, state)
	}
	return state
}

// ifMended returns one of two values: the first if the node is mended.
func ifMended[T any](n *sketch, mended, mistaken T) T {
	if n.mended {
		return mended
	}
	return mistaken
}
