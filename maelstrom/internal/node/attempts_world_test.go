package node

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/compare"
	"maelraft/maelstrom/internal/node/proxy"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// The world of attempts_test.go has three nodes with their real request paths. n3 gets the request,
// and n1 and n2 are members. The network, Raft and the sessions are a model, which runs in the
// test's goroutine.

const (
	modelTimeout = 800 * time.Millisecond
	modelLatency = 3 * time.Millisecond
	// A proxy sends this many attempts per timeout if it tries both members in each round.
	modelAttempts = 2 * (proxy.HedgeParts + 1)
)

type world struct {
	setup
	agenda
	script  []fate
	service Service
	nodes   map[string]*Node
	disks   map[string]uint64 // the last run that each node has stored
	current fate              // of the attempt that is being served
	fates   map[uint64]fate   // by the number of the attempt
	sent    []func()          // each delivers an attempt again
	later   []func()          // the commits that follow the client's reply
	seen    raft.Index        // of the first attempt that may have been executed

	// The replicated state:
	applied, evicted raft.Index
	answered         any // the command whose answer the sessions have, or nil
	executions       int

	attempts      int
	doubts        int             // events after which the node cannot rule out an execution
	unanswered    map[uint64]bool // by the number of the attempt
	firstError    int             // the code of the first error that concerns the request
	rejected      bool
	resultArrived bool
	timeout, took time.Duration
	replies       []backend.Reply
	broken        []string
}

// play has the client send its request, and then gives every attempt its last chances.
func (w *world) play(t *testing.T) {
	w.wake, w.fates = make(chan struct{}, 1000), map[uint64]fate{}
	w.unanswered = map[uint64]bool{}
	w.nodes, w.disks = map[string]*Node{}, map[string]uint64{}
	w.service, w.applied, w.timeout = w.newService(t), 1, modelTimeout
	for _, id := range three {
		w.start(id, false)
	}
	body, _ := jsonl.ParseObject([]byte(`{"type":"` + w.typ + `","node":"n1"}`))
	request := backend.Request{
		Client: "c1", ID: 1, Body: body, Timeout: w.timeout, Reestimate: w.reestimate,
	}
	if w.typ == "remove" {
		request.Timeout /= backend.ChangeTimeoutFactor
	}
	began := time.Now()
	w.nodes["n3"].Submit(request, func(r backend.Reply) {
		w.after(0, func() {
			w.replies, w.took = append(w.replies, r), time.Since(began)
			w.abandonAttempts()
		})
	})
	w.settle()

	w.current = fate{}
	for range 2 {
		for _, do := range slices.Concat(w.later, w.sent) {
			w.evict()
			do()
		}
		w.later = nil
		w.start("n1", false)
		w.start("n2", false)
	}
	w.settle()
}

// agenda runs the events of the model in one goroutine. Those of one instant run in the order in
// which they were added, and after the node's own timers, so a sequence always has the same result.
type agenda struct {
	mu     sync.Mutex
	events []event
	wake   chan struct{}
}

type event struct {
	at time.Time
	do func()
}

func (a *agenda) after(d time.Duration, do func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.events = append(a.events, event{time.Now().Add(d), do})
	slices.SortStableFunc(a.events, func(x, y event) int { return x.at.Compare(y.at) })
	time.AfterFunc(d, func() { a.wake <- struct{}{} })
}

// settle handles events for longer than any request may take.
func (a *agenda) settle() {
	for end := time.After(5 * modelTimeout); ; {
		select {
		case <-a.wake:
		case <-end:
			return
		}
		synctest.Wait()
		a.mu.Lock()
		next := a.events[0]
		a.events = a.events[1:]
		a.mu.Unlock()
		next.do()
	}
}

func (w *world) reestimate() time.Duration {
	if w.timeout <= time.Duration(w.extensions)*modelTimeout {
		w.timeout += modelTimeout
	}
	w.after(0, w.abandonAttempts)
	return w.timeout
}

// abandonAttempts follows a deadline, after which the proxy awaits no replies.
func (w *world) abandonAttempts() {
	w.doubts += len(w.unanswered)
	clear(w.unanswered)
}

func (w *world) newService(t *testing.T) Service {
	s := counterService(&counter{})
	s.Ops = map[string]service.Kind{"put": service.Write, "get": service.Read}
	s.Decode = func(service.Request) (addition, error) {
		switch {
		case w.current.rejects != 0:
			return addition{}, service.NewError(w.current.rejects, "Decode has changed its mind")
		case w.current.varies:
			return addition{w.attempts}, nil
		}
		return addition{}, nil
	}
	s.Reply = func(_, _ addition) (any, error) {
		if w.result == "no" {
			return nil, service.NewError(machineSaysNo, "no")
		}
		return service.RawField{Name: "value", JSON: `"` + w.result + `"`}, nil
	}
	valid, err := NewService(s)
	if err != nil {
		t.Fatal(err)
	}
	return valid
}

func isResultOfMachine(r backend.Reply) bool { return !r.IsError() || r.Code == machineSaysNo }

// start starts the next run of a node.
func (w *world) start(id string, fullDisk bool) {
	log := slog.New(slog.DiscardHandler)
	n := &Node{life: w.disks[id] + 1, cfg: Config{
		Cluster: backend.Cluster{ID: id, Nodes: three}, Service: w.service,
		Drops: drops.New(log), Log: log,
	}}
	n.comparer = compare.New(nil, id, modelTimeout, log)
	n.cfg.Send = func(to string, body []byte) bool {
		message, _ := jsonl.ParseObject(slices.Clone(body))
		if id == "n3" {
			if w.rejected && w.extensions == 0 {
				w.after(0, func() { w.broken = append(w.broken, "an attempt follows a rejection") })
			}
			w.after(modelLatency, func() { w.carryAttempt(to, message) })
		} else {
			w.after(0, func() { w.carryReply(id, message) })
		}
		return true
	}
	r := &modelReplica{w: w, id: id, executor: newExecutor(n.cfg)}
	if !fullDisk {
		w.disks[id], r.durableLife = n.life, n.life
	}
	n.replica, r.executor.raft, w.nodes[id] = r, r, n
	n.connectProxy()
}

// nextFate begins an attempt that can be served.
func (w *world) nextFate() {
	w.current = w.script[min(w.attempts, len(w.script)-1)]
	w.attempts++
	isRepeated := w.attempts > len(w.script)
	if isRepeated && !w.current.fullDisk {
		w.current.restarts = false
	}
	if isRepeated && w.current.reply == isLostInStop {
		w.current.reply = isLost
	}
	if w.current.evicts && !isRepeated {
		w.evict()
	}
	if w.attempts > modelAttempts*(1+w.extensions)+len(w.script) {
		w.broken = append(w.broken, "the attempts follow each other without a pause")
	}
	if w.typ == "remove" && w.doubts > 0 {
		w.broken = append(w.broken, "a change is sent again, although it may have been executed")
	}
}

// carryAttempt delivers an attempt twice, unless its fate delays it.
func (w *world) carryAttempt(to string, message jsonl.Object) {
	var m proxy.Message
	_ = json.Unmarshal(message.Text(), &m)
	deliver := func() { w.nodes[to].Receive("n3", message) }
	w.sent, w.current = append(w.sent, deliver), fate{}
	if m.Run != 0 {
		w.nextFate()
	}
	f := w.current
	if f.restarts {
		w.start(to, f.fullDisk)
	}
	w.fates[m.Number], w.unanswered[m.Number] = f, true
	if m.Run != 0 && m.Run != w.nodes[to].life || f.isDelayed {
		w.doubts++
	}
	if !f.isDelayed {
		deliver()
		w.current = fate{}
		deliver()
	}
	if f.reply == isLostInStop {
		w.after(modelLatency, func() {
			delete(w.fates, m.Number)
			w.start(to, false)
			deliver()
		})
	}
}

// carryReply delivers a member's reply twice, unless its fate loses it.
func (w *world) carryReply(from string, message jsonl.Object) {
	if len(w.replies) > 0 {
		w.nodes["n3"].Receive(from, message)
		return
	}
	var m proxy.Reply
	_ = json.Unmarshal(message.Text(), &m)
	if m.Run > w.disks[from] {
		w.broken = append(w.broken, "a member announces a run that is not durable")
	}
	if m.Run == 0 && m.Body != nil {
		w.broken = append(w.broken, "a member serves an attempt that the proxy takes for harmless")
	}
	if m.Large > 0 && w.result != largeResult {
		w.broken = append(w.broken, "a member withholds a small reply")
	}
	if m.Forgotten && len(w.unanswered) > 1 {
		w.doubts++ // the proxy does not know the outcome of the other attempt yet
	}
	delay := modelLatency
	switch w.fates[m.Number].reply {
	case isLost, isLostInStop:
		w.doubts++
		return
	case isGarbled:
		w.doubts++
		m.Body, m.Large = []byte(`{"type":"other_ok","in_reply_to":1}`), 0
	case isOvertaken:
		delay += modelTimeout/proxy.HedgeParts + modelLatency
	}
	text, _ := json.Marshal(m)
	message, _ = jsonl.ParseObject(text)
	w.after(delay, func() {
		if body, err := jsonl.ParseObject(m.Body); err == nil && w.unanswered[m.Number] {
			w.observe(backend.ParseReply(body))
		}
		delete(w.unanswered, m.Number)
		w.nodes["n3"].Receive(from, message)
		w.nodes["n3"].Receive(from, message)
	})
}

// observe records a reply that reaches the proxy.
func (w *world) observe(reply backend.Reply) {
	switch {
	case reply.Type == "other_ok":
	case isResultOfMachine(reply):
		w.resultArrived = true
	case reply.Code == 12 || reply.Code == 22:
		w.rejected = true
	}
	if reply.Code == 12 || reply.Code >= 22 {
		if w.firstError = cmp.Or(w.firstError, reply.Code); w.firstError != reply.Code {
			w.doubts++ // the members disagree
		}
	}
}

// evict stands for so many other writes that the sessions evict every answer.
func (w *world) evict() {
	w.applied++
	w.evicted, w.answered = w.applied, nil
}

// commit is the rule of package session, for a single request.
func (w *world) commit(c command) (r result) {
	w.applied++
	switch {
	case w.answered == nil && c.Seen < w.evicted:
		r.write.Status = session.Forgotten
		return r
	case w.answered == nil:
		w.answered = c.Op
		w.executions++
	case w.answered != c.Op:
		r.write.Status = session.Reused
		return r
	}
	r.write.Status, r.write.Result = session.Executed, store(addition{})
	return r
}

// modelReplica is a node's Raft. It treats each attempt as the world's current fate says.
type modelReplica struct {
	replica     // nil: the request path calls only the methods below
	w           *world
	id          string
	executor    *executor
	durableLife uint64
}

func (m *modelReplica) DurableLife() uint64   { return m.durableLife }
func (*modelReplica) Trouble() driver.Trouble { return driver.Trouble{} }
func (*modelReplica) Err() error              { return nil }

func (m *modelReplica) Status() raft.Status {
	s := raft.Status{Applied: 1, RoundTrip: raft.RoundTrip{Mean: 3 * modelLatency}}
	if s.Configuration.Voters = []raft.NodeID{"n1", "n2"}; m.id != "n3" {
		s.Applied = m.w.applied
	}
	return s
}

// attempt runs an attempt. One that n3 makes itself has had no fate yet.
func (m *modelReplica) attempt(do func()) {
	if m.id != "n3" {
		do()
		return
	}
	m.w.after(0, func() {
		if m.w.current = (fate{err: raft.ErrNotServing}); m.w.isMember {
			m.w.nextFate()
		}
		do()
	})
}

func (m *modelReplica) execute(r *request.Request, done func(request.Outcome)) {
	m.attempt(func() {
		m.executor.execute(r, func(o request.Outcome) {
			if m.id == "n3" && o.Forgotten {
				m.w.doubts++ // a member does not try again with a later Seen
			}
			m.w.resultArrived = m.w.resultArrived || m.id == "n3" && isResultOfMachine(o.Reply)
			done(o)
		})
	})
}

func (m *modelReplica) Propose(c command, limit time.Duration, done func(result, error)) {
	w := m.w
	if mayBeExecuted := w.executions > 0 || len(w.later) > 0; !mayBeExecuted {
		w.seen = c.Seen
	} else if c.Seen > w.seen {
		w.broken = append(w.broken, "Seen advances, although an attempt may have been executed")
	}
	m.run(limit, func() result { return w.commit(c) }, done)
}

func (m *modelReplica) Query(c command, limit time.Duration, done func(result, error)) {
	m.run(limit, func() result {
		m.w.executions++
		return result{read: m.executor.reply(c.Op, addition{})}
	}, done)
}

func (m *modelReplica) Ask(_ raft.Change, limit time.Duration, done func(error)) {
	change := func() result { m.w.executions++; return result{} }
	m.attempt(func() { m.run(limit, change, func(_ result, err error) { done(err) }) })
}

// run executes a request now, later or never, and reports what the driver would.
func (m *modelReplica) run(limit time.Duration, execute func() result, done func(result, error)) {
	w, f := m.w, m.w.current
	if m.durableLife == 0 {
		f = fate{err: errors.Join(raft.ErrUnavailable, raft.ErrFull)}
	}
	var r result
	switch {
	case f.commitsLater:
		w.later = append(w.later, func() { execute() })
	case f.err == nil, f.err == raft.ErrUnknown:
		r = execute()
	}
	if f.err == raft.ErrUnknown {
		w.doubts++
	}
	if m.id != "n3" {
		limit -= time.Millisecond // the reply arrives just before the proxy gives up
	}
	if f.timesOut {
		w.after(limit, func() { done(result{}, f.err) })
		return
	}
	done(r, f.err)
}
