package driver

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
)

// A waiting caller may unregister its request only after Stop has released the timer. A timer that
// started then would keep the driver in memory for good.
func TestEndedRequestStartsNoTimer(t *testing.T) {
	d := &Driver[int, int]{epoch: time.Now()}
	req := d.newAwaited()
	req.deadline = maxLimit
	d.register(req)
	d.fail(req, ErrStopped)
	d.stopTimer()
	d.expire(d.Now())
	if d.pending.timer.Stop() {
		t.Error("the timer runs again")
	}
}

// A request may succeed after expire has started the goroutine that fails it. That goroutine would
// then end another caller's request.
func TestExpiredRequestIsNotRecycled(t *testing.T) {
	d := &Driver[int, int]{}
	req := d.newAwaited()
	req.expired = true
	d.end(req, 7, nil)
	if d.reuse(req); req.outcome.result != 7 || d.newAwaited() == req {
		t.Error("the request has been prepared for another call")
	}
}

// A request that its caller has given up may still be in the inbox, the node or the queue.
func TestFailedRequestIsNotRecycled(t *testing.T) {
	d := &Driver[int, int]{}
	req := d.newAwaited()
	req.isRead = true
	d.fail(req, unknownOutcome(context.Canceled))
	if d.reuse(req); !req.isRead || d.newAwaited() == req {
		t.Error("the request has been prepared for another call")
	}
}

func TestEndedRequestsAreForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, err := Start(Options[int, int]{
			Settings: raft.Settings{ID: "a", Members: []raft.NodeID{"a"}},
			Machine:  &tally{}, Log: slog.New(slog.DiscardHandler),
		})
		if err != nil {
			t.Fatal(err)
		}
		defer d.Stop()
		d.Propose(1, time.Minute, nil)
		d.Ask(raft.Change{Kind: raft.Promote, Nodes: []raft.NodeID{"z"}}, time.Minute, nil) // fails
		time.Sleep(time.Second)
		if synctest.Wait(); d.pending.oldest != nil || len(d.replica.waiting) > 0 {
			t.Errorf("pending %+v, waiting %v", d.pending.oldest, d.replica.waiting)
		}
	})
}
