package driver

import (
	"context"
	"errors"
	"math"
	"runtime"
	"time"

	"maelraft/raft"
)

// A driver has two goroutines. The loop runs the node, the storage and Send. The other one runs the
// state machine (queue.go). The loop never waits for it.

// inboxSize is how many inputs may queue up while the loop carries out a batch. Callers wait while
// the inbox is full, which is the driver's back-pressure.
const inboxSize = 4096

// input is work for the loop: a request, a function, or else a message.
type input[C, R any] struct {
	request *request[C, R]
	do      func(now time.Duration)
	message raft.Message
}

// put has the loop call a function, unless the stop begins first.
func (d *Driver[C, R]) put(do func(now time.Duration)) { d.putInput(input[C, R]{do: do}) }

// putInput adds an input to the inbox, or discards it if the stop has begun.
func (d *Driver[C, R]) putInput(in input[C, R]) {
	if !d.isStopping() && d.waitForInbox(context.Background(), math.MaxInt64) == nil {
		d.inbox.put(in)
	}
}

// waitForInbox waits while the inbox is full, or returns the reason why it stopped waiting.
func (d *Driver[C, R]) waitForInbox(ctx context.Context, deadline time.Duration) error {
	taken := d.inbox.whenBelow(inboxSize)
	if taken == nil {
		return nil // the usual case needs no timer
	}
	timer := time.NewTimer(deadline - d.Now())
	defer timer.Stop()
	for ; taken != nil; taken = d.inbox.whenBelow(inboxSize) {
		select {
		case <-taken:
		case <-d.stopping:
			return ErrStopped
		case <-ctx.Done():
			return ctx.Err()
		case <-timer.C:
			return errBlocked
		}
	}
	return nil
}

// loop drives the node until the stop begins. All inputs that queue up during one batch become the
// next batch, so they share one sync.
func (d *Driver[C, R]) loop() {
	timer := time.AfterFunc(0, d.inbox.wake)
	defer timer.Stop()
	var timerAt time.Duration
	for !d.isStopping() {
		if d.inbox.wait() && d.replica.queue.tasks.yields.Load() {
			runtime.Gosched() // the state machine's goroutine is next, and may admit commands
		}
		if d.isStopping() {
			return
		}
		var now time.Duration
		next := time.Duration(math.MaxInt64)
		d.guard(func() { now = d.takeAll() })
		d.guard(func() { next = d.turn(now) })
		d.announceLeader()
		// A turn that comes too early does no harm, so a running timer is only ever moved forward.
		if now = d.Now(); next < timerAt || timerAt <= now {
			timerAt = next
			timer.Reset(next - now)
		}
	}
}

// takeAll hands the node the inputs that are in the inbox now, and returns the time.
func (d *Driver[C, R]) takeAll() time.Duration {
	d.inputs = d.inbox.take(d.inputs)
	now := d.Now()
	for i := range d.inputs {
		switch in := &d.inputs[i]; {
		case in.request != nil:
			d.begin(now, in.request)
		case in.do != nil:
			in.do(now)
		case !d.full.Load():
			if err := d.replica.Node.Step(now, in.message); err != nil {
				d.refuse(in.message, err)
			}
		}
	}
	return now
}

// refuse reports a message that the node has refused. After a conflict the node has failed.
func (d *Driver[C, R]) refuse(m raft.Message, err error) {
	if errors.As(err, new(*raft.ConflictError)) {
		d.Log.Error("COMMITTED ENTRIES LOST: the leader lacks acknowledged commands, and this "+
			"node takes no further part in the cluster; its storage may have their last copy, so "+
			"back that up before you restart the node", "error", err)
		d.failNode(err)
		d.storeCommit()
	}
	d.Refused(m, err)
}

// turn fires the node's timers, carries out its batches, and returns the time of the next turn,
// unless an input comes first.
//
// The timers fire only right after the inbox has been emptied. Otherwise a follower with a slow
// disk would start an election while the leader's heartbeats wait in its inbox. A batch starts no
// timer (raft.Node.Tick), so the time that Tick returns still holds after Drain.
func (d *Driver[C, R]) turn(now time.Duration) time.Duration {
	next := d.replica.Node.Tick(now)
	err := d.replica.Drain(d.now)
	if err == nil {
		err = d.replica.verifyStorage(now)
	}
	if err != nil && !errors.Is(err, ErrStopped) {
		d.Log.Error("STORAGE FAILED: this node takes no further part in the cluster", "error", err)
	}
	return next
}

// execute runs the state machine until the stop begins.
func (d *Driver[C, R]) execute() {
	defer d.beginStop() // in case user code calls runtime.Goexit
	queue := &d.replica.queue
	for !d.isStopping() {
		t := queue.first()
		if t == nil {
			queue.tasks.wait()
			continue
		}
		d.guard(func() { d.run(t) })
		// The node has work if it is no longer throttled, or can install a snapshot.
		if hasOffer := t.offer != nil; queue.remove() || hasOffer {
			d.inbox.wake()
		}
	}
}

func (d *Driver[C, R]) run(t *task[C, R]) {
	if err := d.replica.run(t, d.now); err != nil {
		d.failTask(err)
	}
}

// failTask logs why the state machine cannot go on, and takes the node out of the cluster. As
// a part of run, it would allocate its variable for each task.
func (d *Driver[C, R]) failTask(err error) {
	var entry *EntryError
	switch {
	case errors.As(err, &entry) && errors.As(err, new(applyPanic)):
		d.Log.Error("APPLY FAILED: this node takes no further part in the cluster; restart it "+
			"with a version that applies the command, or skip the entry if no node has executed it",
			"index", entry.Index, "error", entry.Err)
	case errors.As(err, &entry):
		d.Log.Error("UNREADABLE ENTRY: this node takes no further part in the cluster; restart it "+
			"with a version that decodes the command, or skip the entry if no node has executed it",
			"index", entry.Index, "error", entry.Err)
	case d.isStopping():
		d.replica.halt(ErrStopped) // Stop has interrupted the restore
		return
	default:
		d.Log.Error("RESTORE FAILED: this node takes no further part in the cluster", "error", err)
	}
	d.failNode(err)
}
