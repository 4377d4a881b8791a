package driver

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"maelraft/raft"
)

func TestOnlyNewsAboutCapturesIsLogged(t *testing.T) {
	var log strings.Builder
	h := &health{log: slog.New(slog.NewTextHandler(&log, nil))}
	inMachine := func(cause error) error { return checkCapture(cause, 0, noLimit) }
	for i, step := range []struct {
		report             func(error)
		err                error
		isLogged, isFailed bool
	}{
		{h.backupEnded, inMachine(ErrStopped), false, false},
		{h.backupEnded, inMachine(io.EOF), true, true},
		{h.backupEnded, inMachine(io.EOF), false, true},
		{h.snapshotFailed, raft.ErrFull, true, true},
		{h.snapshotFailed, raft.ErrFull, false, true},
		{h.snapshotFailed, inMachine(io.EOF), true, true},
	} {
		log.Reset()
		step.report(step.err)
		isFailed := h.snapshot.Load() != nil || h.backup.Load() != nil
		if (log.Len() > 0) != step.isLogged || isFailed != step.isFailed {
			t.Errorf("step %d: failed %t, logged %q", i, isFailed, &log)
		}
	}
}
