package workbench

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"maelraft/maelstrom/workbench/checker"
	"maelraft/maelstrom/workbench/process"
)

// This file is the harness of small nodes, which run on the bench in virtual time. In the tests of
// advice, each has one mistake. scripts/explain has such nodes as real programs, in a terminal.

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
	id        string
	peers     []string
	neighbors []string
	on        map[string]func(letter) // by type; a type without a handler is ignored
	deaf      bool                    // the node ignores all input, as if it were blocked
	status    int                     // a handler sets it to make the node exit

	stdout  io.Writer
	stderr  io.Writer
	events  chan func()
	ended   <-chan struct{}
	lastID  int
	waiting map[int]func(letter)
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

func (n *sketch) post(event func()) {
	select {
	case n.events <- event:
	case <-n.ended:
	}
}

func (n *sketch) after(d time.Duration, do func()) { time.AfterFunc(d, func() { n.post(do) }) }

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
	return launch(func(_ []string, _ *gate, in io.Reader, out io.WriteCloser, log io.Writer) int {
		ctx, exit := context.WithCancel(context.Background())
		defer exit()
		n := &sketch{
			on: map[string]func(letter){}, waiting: map[int]func(letter){},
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
				event()
			case <-n.ended:
				return 0
			}
		}
		return n.status
	})
}

// mistake is a node, and the advice that it must get.
type mistake struct {
	name    string
	options Options // those that differ from the defaults
	node    func(*sketch)
	// advice matches that of the first finding. No finding may have other advice, so "" means that
	// the evidence does not decide.
	advice string
	// evidence matches the text and the evidence of the first finding.
	evidence string
}

var (
	cutOften    = Options{Nemesis: "partition", NemesisInterval: 0.5}
	killedOften = Options{Nemesis: "kill", NemesisInterval: 2, TimeLimit: 30, Rate: 5}
)

func (m mistake) run(t *testing.T, workload string, prepare ...func(*bench)) (Result, string) {
	t.Helper()
	o := with(toyOptions(t, 2), Options{Workload: workload, Rate: 50, Latency: 10})
	o.Bin = otherProgram(t) // maelraft's own node gets other advice
	prepare = slices.Insert(prepare, 0, using(launchSketch(m.node)))
	r, text, _ := run(t, m.name, with(o, m.options), prepare...) // r describes any error
	return r, text
}

func testAdvice(t *testing.T, workload string, all []mistake) {
	t.Parallel()
	for _, m := range all {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			r, _ := m.run(t, workload)
			if r.Verdict == checker.Valid {
				t.Fatal("the mistake has no effect")
			}
			first, advice := r.FirstFinding(), regexp.MustCompile(m.advice)
			seen := strings.Join(slices.Concat([]string{first.Text}, first.Evidence), "\n")
			if !advice.MatchString(first.Advice) ||
				!regexp.MustCompile(m.evidence).MatchString(seen) {
				t.Errorf("want %q and %q, got:\n%s\n%s", m.evidence, m.advice, seen, first.Advice)
			}
			for _, f := range r.Findings {
				if f.Advice != "" && (m.advice == "" || !advice.MatchString(f.Advice)) {
					t.Errorf("%s has advice for another mistake: %s", f.Name, f.Advice)
				}
			}
			// Maelstrom's rules may overlook the mistake, but they must not lead to another.
			m.options.MaelstromQuirks = true
			r, _ = m.run(t, workload)
			if got := r.FirstFinding().Advice; got != "" &&
				(m.advice == "" || !advice.MatchString(got)) {
				t.Errorf("with quirks, the advice is for another mistake: %s", got)
			}
		})
	}
}
