package driver

import (
	"runtime"
	"sync"
	"testing"

	"maelraft/raft"
)

// A request that is neither queued nor waiting would be reported as not executed.
func TestGoexitInACallbackLosesNoCommittedRequest(t *testing.T) {
	var got error
	r := &Replica[int, int]{waiting: map[raft.Ticket]*request[int, int]{
		1: {done: func(_ int, err error) { got = err }},
		2: {done: func(int, error) { runtime.Goexit() }},
	}}
	r.owner = r
	var loop sync.WaitGroup
	loop.Go(func() {
		outcomes := []raft.Outcome{{Ticket: 1, Index: 1}, {Ticket: 2, Err: raft.ErrUnavailable}}
		r.handOver(&raft.Batch{Outcomes: outcomes})
	})
	loop.Wait()
	r.abandonQueue()
	if got != raft.ErrUnknown {
		t.Errorf("the committed request ended with %v", got)
	}
}

func TestEachEntryFindsItsRequest(t *testing.T) {
	read, command := &request[int, int]{isRead: true}, &request[int, int]{index: 2}
	first, later := requestAt(1, []*request[int, int]{read, command})
	if second, _ := requestAt(2, later); first != nil || second != command {
		t.Errorf("found %+v and %+v", first, second)
	}
}
