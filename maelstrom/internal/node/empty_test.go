package node

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// emptied is a counter whose snapshot has zero bytes after a command.
type emptied struct {
	counter
	restore func() error
}

func (e *emptied) Snapshot() []byte     { return make([]byte, max(1-e.sum, 0)) }
func (e *emptied) Restore([]byte) error { return e.restore() }

func TestZeroBytesAreAStateIfANewMachineRestoresThem(t *testing.T) {
	accept, reject := func() error { return nil }, func() error { return errors.New("too short") }
	for name, test := range map[string]struct {
		second  func(first *emptied) *emptied
		isValid bool
	}{
		"accepted":       {func(*emptied) *emptied { return &emptied{restore: accept} }, true},
		"rejected":       {func(*emptied) *emptied { return &emptied{restore: reject} }, false},
		"Restore panics": {func(*emptied) *emptied { return &emptied{} }, false},
		"New panics":     {func(*emptied) *emptied { panic("registered twice") }, true},
		"one machine":    {func(first *emptied) *emptied { return first }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			first, made, s := &emptied{restore: reject}, 0, counterService(nil)
			s.New = func() service.Machine[addition, addition] {
				if made++; made == 1 {
					return first
				}
				return test.second(first)
			}
			n := newTestNode(t, "n1", s, func(c *Config) {
				c.Settings.Members, c.Settings.SnapshotEntries = []raft.NodeID{"n1"}, 2
			})
			n.Start()
			submit(n, "c1", 1, `{"type":"add","N":1}`)
			time.Sleep(5 * time.Second)
			write, err := n.Backup(time.Second)
			if err == nil {
				err = write(io.Discard)
			}
			cause, isCompacted := statusOf(n).SnapshotError, n.Status().Snapshot > 0
			if (err == nil) != test.isValid || isCompacted != test.isValid ||
				strings.Contains(cause, "zero bytes") == test.isValid || made != 2 {
				t.Errorf("%s: %v, compacted %t, %q, %d machines", name, err, isCompacted, cause, made)
			}
		})
	}
}
