package node

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// unclosable is a storage that cannot be closed.
type unclosable struct{ memory }

func (*unclosable) Close() error { return io.ErrShortWrite }

func TestCloseReturnsTheErrorOfTheStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, counterService(&counter{}), &unclosable{})
		n.Start()
		if err := n.Close(); !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("got %v", err)
		}
	})
}

// The node has no peer that replies, so all of its messages are those of its own campaigns.
func TestDrainedNodeDoesNotCampaign(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var sent atomic.Int64
		n := newCounterNode(t, "n1", func(string, []byte) bool { return sent.Add(1) > 0 })
		n.Start()
		time.Sleep(10 * time.Second)
		n.Drain()
		synctest.Wait()
		before := sent.Swap(0)
		time.Sleep(10 * time.Second)
		if before == 0 || sent.Load() > 0 {
			t.Errorf("it has sent %d messages before Drain, and %d after it", before, sent.Load())
		}
	})
}
