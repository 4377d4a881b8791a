package capture

import (
	"bytes"
	"errors"
	"time"

	"maelraft/internal/capture/memory"
)

// The checks make their experiments on a twin of the machine: see memory.NewTwin. A twin lacks the
// program around it, so any call of it may panic or block, which says nothing about the machine.

var (
	errNoTwin = errors.New("the machine has no twin")
	errHangs  = errors.New("the twin has not returned")
)

// A call of a twin may take twinTimeout, and twinTimePerByte for the snapshot that it handles.
const twinTimeout, twinTimePerByte = time.Second, time.Microsecond

// callTwin returns the error or the panic of a call. After errHangs, the twin must be left alone.
func callTwin(size int64, call func() error) error {
	result := make(chan error, 1)
	go func() {
		err := errExited
		defer func() { result <- err }()
		err = restoreError(call)
	}()
	timer := time.NewTimer(twinTimeout + time.Duration(size)*twinTimePerByte)
	defer timer.Stop()
	select {
	case err := <-result:
		return err
	case <-timer.C:
		return errHangs
	}
}

// twinForRestore returns a twin whose Restore does no harm, or nil. One that lacks a tool could
// replace the files that the machine has open, or panic in a goroutine of its own.
func (s *Source) twinForRestore() Machine {
	if twin, fidelity := memory.NewTwin(s.machine, s.loss.initial); fidelity != memory.Lacking {
		return twin
	}
	return nil
}

// restoreTwin gives a twin a snapshot.
func (s *Source) restoreTwin(twin Machine, snapshot []byte, mayStream bool) error {
	streams := mayStream && s.streamer != nil
	snapshot = bytes.Clone(snapshot)
	return callTwin(int64(len(snapshot)), func() error {
		if streams {
			return twin.(Streamer).RestoreStream(bytes.NewReader(snapshot))
		}
		return twin.Restore(snapshot)
	})
}

// twinIsBlank reports whether a twin has a blank snapshot, once memory.Fill has filled a part. The
// empty path leaves the twin empty.
func (s *Source) twinIsBlank(path string, isDeep, mayStream bool) (bool, error) {
	twin, _ := memory.NewTwin(s.machine, s.loss.initial)
	if twin == nil {
		return false, errNoTwin
	}
	memory.Fill(twin, path, isDeep)
	source := s.unchecked(twin)
	var snapshot []byte
	err := callTwin(0, func() (err error) {
		snapshot, err = source.smallSnapshot(mayStream)
		return err
	})
	if err != nil {
		return false, err
	}
	return isBlank(snapshot), nil
}
