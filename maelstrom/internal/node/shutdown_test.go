package node

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"maelraft/raft"
)

// unclosable is a storage that cannot be closed.
type unclosable struct{ memory }

func (*unclosable) Close() error { return io.ErrShortWrite }

func TestCloseReturnsTheErrorOfTheStorage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send := func(string, []byte) bool { return true }
		n := newCounterNodeOn(t, &unclosable{}, []raft.NodeID{"n1"}, "n1", send)
		n.Start()
		if err := n.Close(); !errors.Is(err, io.ErrShortWrite) {
			t.Errorf("got %v", err)
		}
	})
}
