package driver_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// The limit ends before any other timer of the node. Only the node knows that it has sent nothing.
func TestNodeEndsARequestAtItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := following(0, false)
		settings.MinElectionTimeout = time.Minute
		d, ended := start(t, options{Settings: settings}), make(chan error, 1)
		synctest.Wait()
		d.Propose(1, time.Millisecond, func(_ int, err error) { ended <- err })
		if err := <-ended; !errors.Is(err, raft.ErrUnavailable) || err.Error() == "" {
			t.Errorf("got %v", err)
		}
	})
}

func TestLongestLimitDoesNotOverflow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, ended := start(t, options{Settings: following(0, false)}), make(chan error, 1)
		time.Sleep(time.Second)
		d.Propose(1, math.MaxInt64, func(_ int, err error) { ended <- err })
		time.Sleep(time.Second)
		d.Stop()
		wantError(t, "Propose", <-ended, raft.ErrUnavailable, driver.ErrStopped)
	})
}

// The leader's snapshot does not show whether it includes a forwarded command.
func TestEarlyErrorIsNotBlamedOnTheDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limited, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, ctx := range []context.Context{t.Context(), limited} {
			d := followerWithCommit(t, &disk{})
			time.AfterFunc(time.Millisecond, func() { d.Receive(fromPeer(snapshotAt(5, "42"))) })
			_, err := d.Apply(ctx, 1)
			wantError(t, "Apply", err, raft.ErrUnknown)
		}
	})
}

func TestRefusedCallLeavesOthersPending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ended := newProgram(t, "", nil), make(chan error, 1) // its node does not run
		defer p.stop()
		p.Propose(1, time.Second, func(_ int, err error) { ended <- err })
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := p.Apply(ctx, 1); !strings.Contains(fmt.Sprint(err), "not executed") {
			t.Errorf("the refused call: %v", err)
		}
		if err := <-ended; !strings.Contains(fmt.Sprint(err), "may have been executed") {
			t.Errorf("the pending call: %v", err)
		}
	})
}

func TestStopDuringEncodeRefusesTheRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProgram(t, "Encode", (*program).Stop)
		var got error
		p.Propose(1, time.Hour, func(_ int, err error) { got = err })
		wantError(t, "Propose", got, raft.ErrUnavailable, driver.ErrStopped)
		p.stop()
	})
}

func TestCallbackMayBeNil(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		d := start(t, options{Log: warningsTo(&log)})
		d.Propose(1, time.Second, nil)
		d.Query(0, time.Second, nil)
		d.Ask(raft.Change{Kind: raft.Lead, Nodes: alone.Members}, time.Second, nil)
		time.Sleep(time.Second)
		if d.Stop(); log.Len() > 0 {
			t.Errorf("logged:\n%s", &log)
		}
	})
}

func TestExpiredReadCostsNoQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &spy{}
		d := startMachine(t, machine, options{Settings: patient()})
		d.Propose(1, time.Minute, func(int, error) { time.Sleep(3 * time.Second) })
		time.Sleep(time.Second)
		d.Query(0, time.Second, nil)
		time.Sleep(3 * time.Second)
		if d.Stop(); slices.Contains(machine.calls, "Query") {
			t.Errorf("the node has called %v", machine.calls)
		}
	})
}

// lateContext has a deadline that it does not notice.
type lateContext struct {
	context.Context
	deadline time.Time
}

func (c lateContext) Deadline() (time.Time, bool) { return c.deadline, true }

func TestNodeMayNoticeTheDeadlineFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := start(t, options{Settings: following(0, false)})
		defer time.AfterFunc(time.Minute, d.Stop).Stop()
		_, err := d.Apply(lateContext{t.Context(), time.Now().Add(time.Second)}, 1)
		wantError(t, "Apply", err, raft.ErrUnavailable, context.DeadlineExceeded)
	})
}

func TestEndOfTheOldestRequestLeavesOthersPending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, ended := newProgram(t, "", nil), make(chan error, 3) // its node does not run
		done := func(_ int, err error) { ended <- err }
		p.Query(0, time.Second, done)
		p.Query(0, time.Minute, done)
		time.Sleep(2 * time.Second)
		p.Query(0, time.Minute, done)
		if time.Sleep(time.Hour); len(ended) != cap(ended) {
			t.Errorf("%d requests have ended", len(ended))
		}
		p.stop()
	})
}
