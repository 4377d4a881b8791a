package node

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// padded is a counter whose snapshot has as many bytes as its sum.
type padded struct{ counter }

func (p *padded) Snapshot() []byte       { return make([]byte, p.sum) }
func (p *padded) Restore(b []byte) error { p.sum = len(b); return nil }

// capturedPadded serializes in the background.
type capturedPadded struct{ padded }

func (p *capturedPadded) Capture() func([]byte) []byte {
	state := p.Snapshot()
	return func(to []byte) []byte { return append(to, state...) }
}

func TestEmptyStateWaitsForTwiceSnapshotBytes(t *testing.T) {
	const snapshotBytes = 4 << 10
	for name, test := range map[string]struct {
		machine      service.Machine[addition, addition]
		earlierState int
		pause        time.Duration
		factor       int
	}{
		"steady load":                 {&padded{}, 1, 0, 2},
		"after a large state":         {&padded{}, 6 * snapshotBytes, 0, 2},
		"an attempt just before that": {&padded{}, 1, 2 * time.Second, 2},
		"Capture":                     {&capturedPadded{}, 1, 0, 3}, // see ErrRepeat
	} {
		synctest.Test(t, func(t *testing.T) {
			s := counterService(nil)
			s.New = func() service.Machine[addition, addition] { return test.machine }
			n := newTestNode(t, "n1", s, func(c *Config) {
				c.Settings.Members, c.Settings.SnapshotBytes = []raft.NodeID{"n1"}, snapshotBytes
			})
			n.Start()
			id := int64(1000) // all commands have about the same size
			untilSnapshot := func(amount, pauseAt int) (commands int) {
				for old := n.Status().Snapshot; n.Status().Snapshot == old && id < 2000; id++ {
					submit(n, "c1", id, fmt.Sprintf(`{"type":"add","N":%d}`, amount))
					if commands, amount = commands+1, 0; commands == pauseAt {
						time.Sleep(test.pause)
					}
					time.Sleep(time.Millisecond)
				}
				return commands
			}
			untilSnapshot(test.earlierState, 0)
			usual := untilSnapshot(0, 0)
			got := untilSnapshot(-test.earlierState, 2*usual-5)
			if want := test.factor * usual; got < want-2 || got > want {
				t.Errorf("%s: a snapshot after %d commands, want %d", name, got, want)
			}
		})
	}
}
