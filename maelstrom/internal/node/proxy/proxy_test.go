package proxy

import (
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/node/request"
	"maelraft/raft"
)

// loneNode has no peer to forward to.
type loneNode struct{ Node }

func (loneNode) Status() raft.Status { return raft.Status{} }

func (loneNode) Nodes(*raft.Status) []raft.NodeID { return nil }

func (loneNode) IsPeer(string) bool { return false }

// A request may reach the proxy just before or after the node has closed it.
func TestClosedProxyAnswersOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := New(loneNode{}, nil)
		body, _ := jsonl.ParseObject([]byte(`{"type":"add"}`))
		outcomes := make(chan request.Outcome, 10)
		forward := func() {
			r := &request.Request{Body: body, Timeout: time.Second}
			r.Deadline = time.Now().Add(r.Timeout)
			p.Forward(r, func(o request.Outcome) { outcomes <- o })
		}
		forward()
		synctest.Wait()
		for r := range p.requests {
			p.Close()
			r.timer.Reset(0) // as if it had fired, and had waited for the mutex
		}
		forward()
		atOnce := len(outcomes)
		if time.Sleep(time.Minute); atOnce != 2 || len(outcomes) != 2 {
			t.Errorf("%d replies at once, and %d in all", atOnce, len(outcomes))
		}
	})
}

func TestEachAttemptIsDeliveredOnce(t *testing.T) {
	var p peer
	const window = uint64(len(p.served))
	delivered := map[uint64]bool{}
	for i := range 10 * window {
		number := i + 1
		if i%3 == 0 {
			number += 100 // it overtakes others
		}
		if p.isFirstDelivery(number) == delivered[number] {
			t.Fatalf("attempt %d, delivered before: %v", number, delivered[number])
		}
		delivered[number] = true
	}
	for number := range delivered {
		if p.isFirstDelivery(number) {
			t.Fatalf("attempt %d was delivered twice", number)
		}
	}
}
