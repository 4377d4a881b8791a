package driver_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// halfway is a counter that panics after it has added a 5.
type halfway struct {
	counter
	restoreErr error
}

func (h *halfway) Apply(index raft.Index, n int) int {
	if h.counter.Apply(index, n); n == 5 {
		panic("five")
	}
	return h.sum
}

func (h *halfway) Restore(state []byte) error {
	if h.restoreErr != nil {
		return h.restoreErr
	}
	return h.counter.Restore(state)
}

func TestPanicInApplyNamesItsEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := startMachine(t, &halfway{}, options{Settings: alone, Storage: logWithFive(t)})
		_, err := inTime(t, d.Read, 0)
		wantError(t, "Read", err, raft.ErrUnknown, driver.ErrPanic)
		var entry *driver.EntryError
		if !errors.As(d.Err(), &entry) || entry.Index != 3 || !errors.Is(entry, driver.ErrPanic) ||
			!strings.Contains(entry.Error(), "cannot apply the committed command at index 3") {
			t.Errorf("Err is %v", d.Err())
		}
	})
}

// The skipped command leaves no trace, and the other listed ones are applied once.
func TestSkippedPanicIsUndone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := startMachine(t, &halfway{}, options{
			Settings: alone, Storage: logWithFive(t), SkipEntries: []raft.Index{2, 3, 4, 6},
		})
		_, err := inTime(t, d.Apply, 5) // at index 6
		wantError(t, "Apply", err, driver.ErrPanic)
		if !strings.Contains(fmt.Sprint(err), "five") {
			t.Errorf("the error lacks the panic's value: %v", err)
		}
		if sum, err := inTime(t, d.Read, 0); sum != 3 || err != nil {
			t.Errorf("read %d, %v", sum, err)
		}
	})
}

// Otherwise a node whose Apply has been corrected would differ from one that has skipped.
func TestSkippedPanicIsNotReplayed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		storage := logWithFive(t)
		d := startMachine(t, &halfway{}, options{
			Settings: alone, Storage: storage, SkipEntries: []raft.Index{3},
		})
		time.Sleep(2 * time.Second)
		d.Stop()
		corrected := startMachine(t, &counter{}, options{Settings: alone, Storage: storage})
		if sum, err := inTime(t, corrected.Read, 0); sum != 3 || err != nil {
			t.Errorf("read %d, %v", sum, err)
		}
	})
}

func TestNodeFailsIfItCannotUndoAPanic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := startMachine(t, &halfway{restoreErr: errFive}, options{
			Settings: alone, Storage: logWithFive(t), SkipEntries: []raft.Index{3},
		})
		_, err := inTime(t, d.Read, 0)
		wantError(t, "Read", err, raft.ErrUnknown, driver.ErrRestore, errFive)
	})
}

// unwritable is a halfway whose snapshots fail.
type unwritable struct{ halfway }

func (*unwritable) Snapshot() []byte { panic("no snapshot") }

// Entry 2 does not panic, and needs no snapshot.
func TestPanicIsNotSkippedWithoutASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := startMachine(t, &unwritable{}, options{
			Settings: alone, Storage: logWithFive(t), SkipEntries: []raft.Index{2, 3},
		})
		_, err := inTime(t, d.Read, 0)
		wantError(t, "Read", err, raft.ErrUnknown, driver.ErrPanic, driver.ErrSnapshot)
		if entry := new(driver.EntryError); !errors.As(err, &entry) || entry.Index != 3 {
			t.Errorf("got %v", err)
		}
	})
}

// skipping is a halfway that adds 100 for each skipped command.
type skipping struct {
	halfway
	panics bool `json:"-"`
}

func (s *skipping) Skip(raft.Index, int) int {
	if s.sum += 100; s.panics {
		panic("skip")
	}
	return s.sum
}

func TestReplayCallsSkipAfterTheUndo(t *testing.T) {
	for name, c := range map[string]struct {
		machine skipping
		sum     int
		err     error
	}{
		"Skip succeeds": {skipping{}, 103, nil},
		"Skip panics":   {skipping{panics: true}, 3, nil},
		"Restore fails": {skipping{restoreErr: errFive}, 6, driver.ErrRestore},
	} {
		entries := committing(0, 1, 5, 2).Entries
		err := driver.Replay(&c.machine, driver.Codec[int]{}, entries, []raft.Index{2}, quiet)
		if c.machine.sum != c.sum || !errors.Is(err, c.err) {
			t.Errorf("%s: the sum is %d, and the error %v", name, c.machine.sum, err)
		}
	}
}
