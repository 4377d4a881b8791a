package node

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"maelraft/maelstrom/service"
	"maelraft/raft/driver"
	"maelraft/raft/session"
)

// streamingCounter is a counter whose snapshots can only be streamed.
type streamingCounter struct{ counter }

func (*streamingCounter) Snapshot() []byte     { panic("not streamed") }
func (*streamingCounter) Restore([]byte) error { panic("not streamed") }

func (c *streamingCounter) CaptureStream() func(io.Writer) error {
	sum := c.sum
	return func(w io.Writer) error {
		_, err := fmt.Fprint(w, sum)
		return err
	}
}

func (c *streamingCounter) RestoreStream(r io.Reader) error {
	_, err := fmt.Fscan(r, &c.sum)
	return err
}

// wrapMachine returns the node's machine around that of a service.
func wrapMachine(t *testing.T, c service.Machine[addition, addition]) *machine[addition, addition] {
	t.Helper()
	m, err := newMachine(service.Service[addition, addition]{
		New: func() service.Machine[addition, addition] { return c },
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestStreamsReachTheMachineOfAService(t *testing.T) {
	var from, to streamingCounter
	m := wrapMachine(t, &from)
	m.Apply(1, session.Command[addition]{Client: "c1", Op: addition{7}})
	var snapshot bytes.Buffer
	if err := driver.Streamer(m).CaptureStream()(&snapshot); err != nil {
		t.Fatal(err)
	}
	if err := wrapMachine(t, &to).RestoreStream(&snapshot); err != nil || to.sum != 7 {
		t.Errorf("restored %d, %v", to.sum, err)
	}
}
