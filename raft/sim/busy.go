package sim

import (
	"errors"
	"iter"
	"time"

	"maelraft/raft"
)

// With the Busy fault, disk writes and the state machine take virtual time, during which more
// messages, requests and ticks reach the node. Package driver still processes the node's batches,
// but in a coroutine that is suspended before each write and sync. The state machine's queue is
// executed separately, one task at a time, so the state machine falls behind its node.

// maxWorkTime is the longest that a busy node is suspended at a time.
const maxWorkTime = 15 * time.Millisecond

// maxLag is the longest that a busy state machine takes for a task.
const maxLag = 4 * maxWorkTime

// errBusy reports that a node has not finished processing its batches.
var errBusy = errors.New("sim: busy")

// work is the coroutine in which a node runs Replica.Drain if it is busy or its disk is slow.
type work struct {
	// next resumes the coroutine, and returns true if it is suspended again. suspend suspends it,
	// and fails if the node crashed meanwhile. A duration of zero stands for a random work time.
	next    func() (time.Duration, bool)
	suspend func(time.Duration) error
	stop    func()
	busy    bool       // the Busy fault applies
	blocked bool       // a slow sync has begun, so inputs wait until Drain returns (slow.go)
	err     error      // the result of Drain
	due     bool       // the coroutine should be resumed
	batch   *raft.View // the node's view when it took the current batch; nil between batches
}

// busyDisk is a Storage that suspends a busy node before each write and sync.
type busyDisk[C, R any] struct {
	Disk
	c           *Cluster[C, R]
	m           *member[C, R]
	hasSnapshot bool // the last write has one
}

// Write implements driver.Storage.
func (d *busyDisk[C, R]) Write(c raft.Update) error {
	d.hasSnapshot = c.Snapshot != nil
	d.m.recordBatchView()
	if err := d.m.suspend(); err != nil {
		return err
	}
	return d.Disk.Write(c)
}

// Sync implements driver.Storage.
func (d *busyDisk[C, R]) Sync() error {
	if err := d.m.suspend(); err != nil {
		return err
	}
	if err := d.m.awaitSync(); err != nil {
		return err
	}
	err := d.Disk.Sync()
	if err == nil && d.hasSnapshot {
		// The log is compacted next. A busy sole voter sends nothing and may never run out of
		// batches, so this can be the only check that sees those entries.
		d.c.checkNode(d.m)
	}
	return err
}

// recordBatchView saves a busy node's view, once for each batch.
func (m *member[C, R]) recordBatchView() {
	if m.work != nil && m.work.batch == nil {
		v := m.node.View()
		m.work.batch = &v
	}
}

// suspend suspends the node if it is busy.
func (m *member[C, R]) suspend() error {
	if m.work == nil || !m.work.busy {
		return nil
	}
	return m.work.suspend(0)
}

// drain processes a node's batches. A busy node runs only up to its next suspension, and drain
// returns errBusy until it has finished.
func (c *Cluster[C, R]) drain(m *member[C, R], now func() time.Duration) error {
	switch {
	case m.work == nil && !c.isBusy() && m.slow.Sync == 0:
		return m.replica.Drain(now)
	case m.work == nil:
		w := &work{busy: c.isBusy()}
		m.work = w
		w.next, w.stop = iter.Pull(func(yield func(time.Duration) bool) {
			w.suspend = func(d time.Duration) error {
				if !yield(d) {
					return ErrCrash
				}
				return nil
			}
			w.err = m.replica.Drain(func() time.Duration {
				w.batch = nil
				return now()
			})
		})
	case !m.work.due:
		return errBusy
	}
	w := m.work
	w.due = false
	if d, suspended := w.next(); suspended {
		c.continueLater(m, d)
		return errBusy
	}
	if w.blocked {
		m.resumed = c.now
	}
	m.work = nil
	return w.err
}

// continueLater resumes a node's coroutine after a delay, unless the node crashes first.
func (c *Cluster[C, R]) continueLater(m *member[C, R], delay time.Duration) {
	if delay == 0 {
		delay = c.workTime()
	}
	w := m.work
	c.After(delay, func() {
		if m.work == w {
			c.turn(m, func(time.Duration) { w.due = true })
		}
	})
}

func (c *Cluster[C, R]) isBusy() bool { return c.busy != nil && !c.calm }

// scheduleExecution schedules the next task of a state machine's queue, if there is one. Each task
// gets a share of maxLag, so that a long queue still meets the deadlines of its requests.
func (c *Cluster[C, R]) scheduleExecution(m *member[C, R]) {
	if m.node == nil || m.executing || m.stalled || m.replica.Queued() == 0 {
		return
	}
	m.executing = true
	delay := c.workTime() * (maxLag / maxWorkTime) / time.Duration(m.replica.Queued())
	c.inputLater(m, delay, func(now time.Duration) {
		m.executing = false
		if m.crashed || m.stalled {
			return
		}
		if err := m.replica.ExecuteNext(func() time.Duration { return now }); err != nil {
			c.scheduleRestart(m, err)
		}
	})
}

func (c *Cluster[C, R]) workTime() time.Duration {
	if !c.isBusy() {
		return 0 // after a fault, pending work finishes at once
	}
	return upTo(maxWorkTime, c.busy)
}

// abortWork stops the coroutine of a crashed node, so that nothing more reaches its disk.
func (m *member[C, R]) abortWork() {
	if m.work != nil {
		m.crashed = true // discard its remaining messages and replies
		m.work.stop()
		m.work = nil
	}
}

// view returns the node's state as of the batch that it is processing, given its current state.
// Input that a busy node has received since is left out, because it has been neither written nor
// sent.
func (m *member[C, R]) view(now *raft.View) *raft.View {
	if m.work == nil || m.work.batch == nil {
		return now
	}
	v := *m.work.batch
	v.Applied = now.Applied
	return &v
}
