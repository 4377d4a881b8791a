// Package load runs a workload against a cluster in three phases: setup, load, and final operations
// after all faults have healed. It records the history but does not check it.
package load

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

const (
	// maxHistory limits the total size of the values in a history, in bytes.
	maxHistory = 1 << 30
	// maxText limits the bytes kept of a node's error text.
	maxText = 300
)

// Cluster is the system under test: processes that the bench started, a running cluster that is
// reached over HTTP, or in-memory functions.
type Cluster interface {
	Nodes() []string
	// Connect connects a new client to a node. name identifies the client in the message log, if
	// there is one.
	Connect(node string) (name string, roundTrip workload.RoundTrip)
	// Heal ends all faults.
	Heal(ctx context.Context) error
}

// Disconnecter is a Cluster that can close a client. With Quirks, a client that was replaced is
// closed when its successor starts an operation, as in Maelstrom.
type Disconnecter interface {
	// Disconnect closes the client with a name that Connect returned.
	Disconnect(name string)
}

// Options configure a test.
type Options struct {
	Workload   string // its name, for the header of the history
	Seed       uint64
	Operations int           // limit on the number of operations; 0 means none
	TimeLimit  time.Duration // how long operations are issued; 0 means no limit
	Threads    int           // concurrent clients, assigned to nodes round-robin
	Gap        time.Duration // mean time from one operation to the next; 0 issues none
	Patience   time.Duration // the timeout of one operation; with Quirks, of one request
	Settle     time.Duration // time for the nodes to converge after faults have healed
	// Reusable keeps a client after an operation with an unknown outcome; it continues as a new
	// process. Otherwise a new client replaces it.
	Reusable bool
	// Quirks reproduces Maelstrom's clients and its scheduling of operations.
	Quirks bool
	// FinalPerThread performs the final operations once for each thread, at its node, as Maelstrom
	// does. Otherwise they are performed once at each node, and retried until they are served.
	FinalPerThread bool
	// Watch detects pauses of the bench's own process, which do not count toward timeouts. It may
	// be nil.
	Watch *clock.Watch
}

// Run is a test in progress. Call SetUp, Load and Finish in this order, or call Drive.
type Run struct {
	Options
	Recorder *history.Recorder
	// MayRecover reports whether a fault or slowness can explain why a node has answered nothing
	// since an operation of the load. If not, its final operations are not retried. If MayRecover is
	// nil, they always are.
	MayRecover func(since *history.Op) bool
	// Listener is told of kills and outcomes, if it is a workload.Retirer or a workload.Observer.
	// It is the workload, unless the caller has wrapped that and sets it.
	Listener workload.Workload
	// MayRefuse lets a node refuse a final operation with error 11 if another node serves it, as a
	// follower does that forwards nothing.
	MayRefuse bool
	// Down lists the nodes that Cluster.Heal does not restart. They get no final operations.
	Down []string

	cluster  Cluster
	workload workload.Workload

	killed     atomic.Bool // nodes have been killed, and Listener has not been told yet
	everKilled atomic.Bool

	fail context.CancelCauseFunc // aborts the current phase

	mu        sync.Mutex
	processes map[int]int            // how many have been numbered, by the index of their node
	silent    map[string]*history.Op // by node, the first timeout since its last reply
	served    map[int]bool           // by index, the final operations that a node has served
}

// New prepares a test.
func New(c Cluster, w workload.Workload, o Options, r *history.Recorder) *Run {
	return &Run{
		Options: o, Recorder: r, Listener: w, cluster: c, workload: w,
		processes: map[int]int{}, silent: map[string]*history.Op{}, served: map[int]bool{},
	}
}

// Drive runs all phases and returns the history. If the test ends early, Drive returns the error
// and the history up to that point.
func (r *Run) Drive(ctx context.Context) (*history.History, error) {
	err := r.SetUp(ctx)
	r.Recorder.Begin()
	if err == nil {
		err = r.Load(ctx)
	}
	if err == nil {
		_, err = r.Finish(ctx)
	}
	return r.History(), err
}

// History returns the history recorded so far.
func (r *Run) History() *history.History {
	return r.Recorder.History(history.Header{
		Workload: r.Workload, Nodes: r.cluster.Nodes(), Seed: r.Seed,
	})
}

// SetUp performs the workload's setup operations at each node.
func (r *Run) SetUp(ctx context.Context) error {
	return r.phase(ctx, func(ctx context.Context) {
		for _, node := range r.cluster.Nodes() {
			c := r.open(node)
			for _, o := range r.workload.Setup() {
				op := r.perform(ctx, c, o, history.Setup)
				if op.Code == history.Malformed && !r.Quirks {
					continue // the node has answered; the violation counts toward the verdict
				}
				if op.Outcome != history.OK {
					r.fail(fmt.Errorf("the test cannot begin: %s", workload.Trouble(op)))
					return
				}
			}
			r.release(c)
		}
	})
}

// Load performs operations at random times. The seed alone determines the sequence of operations
// and their intervals. Which thread performs each depends on which threads are free.
func (r *Run) Load(ctx context.Context) error {
	return r.phase(ctx, func(ctx context.Context) { newGenerator(r).run(ctx) })
}

// Script replaces Load: it runs a function that chooses the operations itself and calls Perform.
func (r *Run) Script(ctx context.Context, script func(context.Context)) error {
	return r.phase(ctx, script)
}

// Perform performs one operation of a Script at a node, with a new client. It is safe for
// concurrent use.
func (r *Run) Perform(ctx context.Context, node string, o workload.Operation) *history.Op {
	return r.perform(ctx, r.open(node), o, history.Load)
}

// phase runs one phase of the test and returns the error that aborted it, if any.
func (r *Run) phase(ctx context.Context, run func(context.Context)) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	r.fail = fail
	run(ctx)
	return context.Cause(ctx)
}

// client performs one operation at a time. It changes its process after an unknown outcome.
type client struct {
	*workload.Client
	process  int
	replaced string // the name of the client that this one replaced, until that one is closed
}

func (r *Run) open(node string) *client {
	name, roundTrip := r.cluster.Connect(node)
	if r.Quirks {
		roundTrip = r.withTimeout(roundTrip)
	}
	c := &client{Client: workload.NewClient(node, roundTrip)}
	c.Name = name
	c.Lenient = r.Quirks
	r.renew(c)
	return c
}

// withTimeout gives each request its own timeout, as Maelstrom's clients do.
func (r *Run) withTimeout(roundTrip workload.RoundTrip) workload.RoundTrip {
	return func(ctx context.Context, request []byte) ([]byte, error) {
		limited, cancel := r.Watch.WithTimeout(ctx, r.Patience)
		defer cancel()
		return roundTrip(limited, request)
	}
}

// renew gives a client a new process and clears its session. Every output and every stored file
// uses this number. As in Jepsen, it is the index of the client's node modulo the number of nodes.
func (r *Run) renew(c *client) {
	nodes := r.cluster.Nodes()
	index := max(slices.Index(nodes, c.Node), 0)
	r.mu.Lock()
	defer r.mu.Unlock()
	c.Session, c.process = nil, r.processes[index]*len(nodes)+index
	r.processes[index]++
}

// release lets the next client of a node continue the process of c, which must be the node's
// latest. The threads thus start as processes 0, 1, 2 and so on, although the setup precedes them.
func (r *Run) release(c *client) {
	index := c.process % len(r.cluster.Nodes())
	r.mu.Lock()
	defer r.mu.Unlock()
	r.processes[index]--
}

// perform runs an operation and records its invocation and completion.
func (r *Run) perform(
	ctx context.Context, c *client, o workload.Operation, phase history.Phase,
) *history.Op {
	return r.await(ctx, c, r.invoke(c, o, phase))
}

// invoke records the invocation of an operation.
func (r *Run) invoke(c *client, o workload.Operation, phase history.Phase) *history.Op {
	op := &history.Op{
		Operation: o, Process: c.process, Node: c.Node, Phase: phase, Client: c.Name, MsgID: c.NextID(),
	}
	r.Recorder.Invoke(op)
	return op
}

// await runs an operation and records its completion. After an unknown outcome the client continues
// as a new process, because the old operation may still take effect.
func (r *Run) await(ctx context.Context, c *client, op *history.Op) *history.Op {
	r.closeReplaced(c)
	o := op.Operation.(workload.Operation)
	var null *history.NullReply
	c.OnNull = func(n history.NullReply) {
		if null == nil || !n.Mild {
			null = &n
		}
	}
	err := r.call(ctx, c, o)
	if err == nil && r.Recorder.Bytes() > maxHistory {
		err = &workload.Malformed{
			Why:   "the values in the history exceed 1 GiB in total",
			Asks:  "replies that fit in a history",
			Reply: c.LastReply(),
		}
		if !r.Quirks {
			r.fail(fmt.Errorf("node %s broke the protocol: %w", op.Node, err))
		}
	}
	op.Outcome, op.Code = workload.Outcome(o, err)
	if op.Code == history.Timeout && ctx.Err() != nil {
		op.Code = history.Stopped
	}
	if err != nil {
		r.explain(op, err, c.LastReply())
	}
	if op.Code != history.Malformed && null != nil {
		op.NullReply = null
		op.Rule = null.Rule
	}
	r.Recorder.Return(op)
	r.trackSilence(op)
	if op.Outcome == history.Info {
		if r.Reusable {
			r.renew(c)
		} else {
			*c = *r.open(c.Node)
			c.replaced = op.Client
		}
	}
	return op
}

// closeReplaced closes the client that c replaced, if there is one. See Disconnecter.
func (r *Run) closeReplaced(c *client) {
	if d, ok := r.cluster.(Disconnecter); ok && r.Quirks && c.replaced != "" {
		d.Disconnect(c.replaced)
		c.replaced = ""
	}
}

// call runs an operation within the client's timeout.
func (r *Run) call(ctx context.Context, c *client, o workload.Operation) error {
	if r.Quirks { // each request has its own timeout
		return o.Invoke(ctx, c.Client)
	}
	limited, cancel := r.Watch.WithTimeout(ctx, r.Patience)
	defer cancel()
	return o.Invoke(limited, c.Client)
}

// explain records the text of an error. It quotes a malformed reply even if the workload does not.
func (r *Run) explain(op *history.Op, err error, reply []byte) {
	var refusal *workload.Refusal
	var bad *workload.Malformed
	switch {
	case errors.As(err, &refusal):
		op.Text = strings.ToValidUTF8(refusal.Text[:min(len(refusal.Text), maxText)], "")
	case errors.As(err, &bad):
		quoting := *bad
		if len(quoting.Reply) == 0 {
			quoting.Reply = reply
		}
		op.Text = quoting.Error()
		op.Rule = bad.Asks
	}
}
