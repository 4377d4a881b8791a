package systemtest

import (
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/judge"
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

// A missed fault matters only if the node has served meanwhile.
func TestMissedFaultOfServingNodeIsUnknown(t *testing.T) {
	t.Parallel()
	for m, want := range map[judge.MissedFault]checker.Verdict{
		{Node: "n0", Until: time.Second}:                   checker.Unknown,
		{Node: "n9", Until: time.Second}:                   checker.Valid,
		{Node: "n0", Since: time.Minute, Until: time.Hour}: checker.Valid,
	} {
		r, _, err := run(t, "none", toyOptions(t, 1), func(on *machine) {
			on.Ended = func(e *judge.Evidence) { e.Missed = []judge.MissedFault{m} }
		})
		if err != nil || r.Verdict != want {
			t.Errorf("%+v: %s, %v", m, r.Verdict, err)
		}
	}
}
