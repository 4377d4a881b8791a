package systemtest

import (
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/store"
)

// A kill or a pause that has not taken effect ends the test, and is not in its history.
func TestFaultWithoutEffectIsNotRecorded(t *testing.T) {
	t.Parallel()
	for _, fault := range []string{"kill", "pause"} {
		o := toyOptions(t, 3)
		o.Nemesis, o.NemesisInterval, o.DataFlag = fault, 0.3, toyData
		r, text, err := run(t, "none", o, func(m *machine) {
			m.Nodes = func(id string, args []string) (*process.Running, error) {
				node, err := launchToy("none")(id, args)
				var signaled atomic.Bool
				kill := node.Kill
				node.Pause = func(bool) { signaled.Store(true) }
				node.Kill = func() {
					signaled.Store(true)
					kill()
				}
				node.Err = func() error {
					if signaled.Load() {
						return os.ErrPermission
					}
					return nil
				}
				return node, err
			}
		})
		if !errors.As(err, new(*options.Error)) || !strings.Contains(text, "may still be running") {
			t.Errorf("%s: %v", fault, err)
		}
		if strings.Contains(readFile(t, r.Store, store.HistoryFile), "-"+fault) {
			t.Errorf("%s is in the history", fault)
		}
	}
}
