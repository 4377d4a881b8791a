package judge

import (
	"errors"
	"testing"

	"maelraft/maelstrom/workbench/figures"
	"maelraft/maelstrom/workbench/process"
)

func TestWhichCrashesAPowerCutMakesInvalid(t *testing.T) {
	lost := figures.Disks{Lost: map[string]int64{"n0/log": 1}}
	wiped := figures.Disks{Lost: lost.Lost, Wiped: []string{"n0"}}
	crash := &process.CrashError{Tail: []string{"bad header"}}
	interrupted := &process.CrashError{Tail: []string{"fsync: Interrupted system call"}}
	other := errors.New("EINTR")
	for name, c := range map[string]struct {
		e                   *Evidence
		isInvalid, getsHint bool
	}{
		"after a loss":    {&Evidence{Watched: true, Disks: lost, Failure: crash}, true, false},
		"without a loss":  {&Evidence{Watched: true, Failure: crash}, false, false},
		"after a wipe":    {&Evidence{Watched: true, Disks: wiped, Failure: crash}, false, false},
		"no crash":        {&Evidence{Watched: true, Disks: lost, Failure: other}, false, false},
		"EINTR":           {&Evidence{Watched: true, Disks: lost, Failure: interrupted}, false, true},
		"unwatched EINTR": {&Evidence{Failure: interrupted}, false, false},
	} {
		isInvalid, getsHint := crashAfterLoss(c.e) != nil, interruptedCall(c.e) != nil
		if isInvalid != c.isInvalid || getsHint != c.getsHint {
			t.Errorf("%s: invalid: %v; hint about EINTR: %v", name, isInvalid, getsHint)
		}
	}
}
