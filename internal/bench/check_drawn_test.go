package bench

import (
	"math/rand/v2"
	"strconv"
	"time"

	"maelraft/internal/bench/options"
)

// This file draws small histories of all workloads, for the properties of check.

// origin is the kind of test that has recorded a drawn history.
type origin int

const (
	fromBench     origin = iota // with a header, nodes and phases
	fromMaelstrom               // with Maelstrom's errors
	fromJepsen                  // without errors, and with nil for an empty register
)

// The kinds of values besides nil, int, string, []any and map[string]any.
type (
	anyOrder []any // a list whose order means nothing
	ednSet   []any // a set in EDN, and a sorted list in JSON
	tenths   int   // a fraction
)

type drawnEvent struct {
	process              int // or -1 for the nemesis
	kind, f, node, cause string
	value                any
	isFinal              bool
	at                   time.Duration
}

// drawnHistory simulates a cluster, and has its events. If isFaulty is set, the cluster forgets
// some updates, or gives wrong replies.
type drawnHistory struct {
	*rand.Rand
	workload string
	origin   origin
	isFaulty bool
	nodes    []string
	events   []drawnEvent

	now       time.Duration
	processes []int // by thread
	isFinal   bool
	serial    int
	registers map[int]any
	lists     map[int][]any       // also kafka's logs
	updates   []int               // the elements or deltas
	known     map[string]int      // how many updates each node has
	positions map[int]map[int]int // by process and key
	committed map[string]any
}

// drawnCall is an operation in progress.
type drawnCall struct {
	thread           int
	f, cause         string
	argument, result any
	isApplied        bool
}

func drawHistory(draws *rand.Rand, workload string, isFaulty bool) *drawnHistory {
	h := &drawnHistory{
		Rand: draws, workload: workload, isFaulty: isFaulty, origin: origin(draws.IntN(2)),
		nodes: []string{"n0", "n1", "n2"}[:2+draws.IntN(2)], registers: map[int]any{},
		lists: map[int][]any{}, known: map[string]int{}, positions: map[int]map[int]int{},
		committed: map[string]any{},
	}
	if (workload == options.LinKV || options.IsTransactional(workload)) && h.IntN(3) == 0 {
		h.origin = fromJepsen
	}
	for thread := range h.nodes {
		h.processes = append(h.processes, thread)
	}
	h.load()
	h.now, h.isFinal = h.now+10*time.Second, true
	for thread := range h.processes {
		h.finish(thread)
	}
	return h
}

// load runs overlapping operations, and a partition. An operation that times out takes effect
// before that, at the end of the load, or never.
func (h *drawnHistory) load() {
	var late []*drawnCall
	open, faultAt := map[int]*drawnCall{}, h.IntN(80)
	for step := 0; step < 50 || len(open) > 0; step++ {
		h.fault(step - faultAt)
		thread := h.IntN(len(h.processes))
		c := open[thread]
		switch fate := h.IntN(12); {
		case c == nil && step < 50:
			f, argument := h.next()
			open[thread] = h.invoke(thread, f, argument)
			continue
		case c == nil:
			continue
		case fate == 0 && (c.f != "poll" || !c.isApplied): // a poll would also commit
			h.complete(c, "info", "net-timeout")
			if !c.isApplied && c.f != "poll" && c.f != "assign" && h.IntN(2) == 0 {
				late = append(late, c)
			}
		case c.isApplied:
			h.reply(c)
		case fate == 1:
			h.complete(c, "fail", "temporarily-unavailable")
		default:
			h.apply(c)
			continue
		}
		delete(open, thread)
	}
	for _, c := range late {
		h.apply(c)
	}
	h.add(drawnEvent{process: -1, kind: "info", f: "stop-partition"})
}

func (h *drawnHistory) fault(step int) {
	if step != 0 {
		return
	}
	grudge := map[string]any{"n0": ednSet{"n1", "n2"}[:len(h.nodes)-1]}
	for _, node := range h.nodes[1:] {
		grudge[node] = ednSet{"n0"}
	}
	value := any([]any{"isolated", grudge})
	if h.origin == fromBench {
		value = map[string]any{"grudge": grudge}
	}
	h.add(drawnEvent{process: -1, kind: "info", f: "start-partition", value: value})
}

// finish runs the final operations of a thread. The bench retries those that fail.
func (h *drawnHistory) finish(thread int) {
	run := func(f string, argument any) {
		if h.origin == fromBench && h.IntN(4) == 0 {
			h.complete(h.invoke(thread, f, argument), "fail", "temporarily-unavailable")
		}
		c := h.invoke(thread, f, argument)
		h.apply(c)
		h.reply(c)
	}
	switch keys := []any{"0", "1"}; {
	case options.IsKeyless(h.workload):
		run("read", nil)
	case h.workload == "kafka" && h.origin == fromBench:
		run("list-committed", map[string]any{"keys": keys})
		run("read-to-end", map[string]any{"keys": keys})
	case h.workload == "kafka":
		h.complete(h.invoke(thread, "crash", nil), "info", "")
		run("assign", keys)
		run("poll", []any{[]any{"poll"}})
	case options.IsTransactional(h.workload) && h.origin == fromBench:
		run("txn", []any{[]any{"r", 0, nil}, []any{"r", 1, nil}})
	}
}

func (h *drawnHistory) add(e drawnEvent) {
	h.now += time.Millisecond
	e.at, e.isFinal = h.now, h.isFinal
	h.events = append(h.events, e)
}

func (h *drawnHistory) invoke(thread int, f string, argument any) *drawnCall {
	h.add(drawnEvent{
		process: h.processes[thread], node: h.nodes[thread], kind: "invoke", f: f, value: argument,
	})
	return &drawnCall{thread: thread, f: f, argument: argument, result: argument}
}

func (h *drawnHistory) reply(c *drawnCall) {
	if c.cause == "" {
		h.complete(c, "ok", "")
	} else {
		h.complete(c, "fail", c.cause)
	}
}

func (h *drawnHistory) complete(c *drawnCall, kind, cause string) {
	e := drawnEvent{
		process: h.processes[c.thread], node: h.nodes[c.thread], kind: kind, f: c.f,
		value: c.argument, cause: cause,
	}
	if kind == "ok" {
		e.value = c.result
	}
	if h.origin == fromJepsen {
		e.cause = ""
	}
	if h.add(e); kind == "info" {
		h.processes[c.thread] += len(h.processes)
	}
}

// payload returns the nth of distinct values of all kinds.
func payload(n int) any {
	return []any{
		n, "é\"/<😀" + strconv.Itoa(n), tenths(10*n + 5),
		ednSet{n, 100, 101},
		map[string]any{"a": -n, "ü": []any{nil, "x", n}},
	}[n%5]
}

// next draws the function and the argument of an operation.
func (h *drawnHistory) next() (f string, argument any) {
	h.serial++
	key, reads := h.IntN(2), h.IntN(2) == 0
	switch {
	case h.workload == "echo":
		return "echo", payload(h.serial)
	case h.workload == "unique-ids":
		return "generate", nil
	case h.workload == options.LinKV:
		return h.nextAccess(key, reads)
	case h.workload == "kafka":
		return h.nextOfKafka(strconv.Itoa(key), reads)
	case options.IsTransactional(h.workload):
		return "txn", h.nextTransaction()
	case reads:
		return "read", nil
	case h.workload == "broadcast":
		return "broadcast", h.serial
	case h.workload == "pn-counter":
		return "add", h.IntN(40) - 20
	}
	return "add", h.serial
}

func (h *drawnHistory) nextAccess(key int, reads bool) (f string, argument any) {
	name := any(key)
	if h.origin == fromJepsen && len(h.nodes) == 2 {
		name = "ключ" + strconv.Itoa(key)
	}
	switch {
	case reads:
		return "read", []any{name, nil}
	case h.IntN(2) == 0 && h.registers[key] != nil:
		return "cas", []any{name, []any{h.registers[key], payload(h.serial)}}
	}
	return "write", []any{name, payload(h.serial)}
}

func (h *drawnHistory) nextOfKafka(key string, reads bool) (f string, argument any) {
	switch {
	case h.IntN(4) == 0:
		return "assign", []any{"0", "1"}
	case reads:
		return "poll", []any{[]any{"poll"}}
	}
	return "send", []any{[]any{"send", key, payload(h.serial)}}
}

func (h *drawnHistory) nextTransaction() (microOps []any) {
	write := map[string]string{"txn-list-append": "append", "txn-rw-register": "w"}[h.workload]
	for range 1 + h.IntN(3) {
		h.serial++
		kinds := [][]any{{"r", h.IntN(2), nil}, {write, h.IntN(2), h.serial}}
		microOps = append(microOps, kinds[h.IntN(2)])
	}
	return microOps
}
