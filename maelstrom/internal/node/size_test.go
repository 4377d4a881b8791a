package node

import (
	"bytes"
	"testing"

	"maelraft/raft/session"
)

// sizedCounter takes its sum for its size.
type sizedCounter struct{ counter }

func (c *sizedCounter) Charged() int64 { return int64(c.sum) }
func (c *sizedCounter) Limit() int64   { return 100 + int64(c.sum) }

func TestSizeFollowsTheMachine(t *testing.T) {
	want := func(when string, m *machine[addition, addition], err error, size int64) {
		t.Helper()
		if got, limit := m.size.load(); err != nil || *got != size || *limit != 100+size {
			t.Errorf("%s: %d of %d, %v; want %d", when, *got, *limit, err, size)
		}
	}
	m := wrapMachine(t, &sizedCounter{})
	want("at the start", m, nil, 0)
	m.Apply(1, session.Command[addition]{Client: "c1", Op: addition{7}})
	want("after Apply", m, nil, 7)
	restored, streamed := wrapMachine(t, &sizedCounter{}), wrapMachine(t, &sizedCounter{})
	want("after Restore", restored, restored.Restore(m.Snapshot()), 7)
	want("after RestoreStream", streamed, streamed.RestoreStream(bytes.NewReader(m.Snapshot())), 7)

	if size, limit := wrapMachine(t, &counter{}).size.load(); size != nil || limit != nil {
		t.Error("a machine that is not Sized has a size")
	}
}
