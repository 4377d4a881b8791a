package driver_test

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
)

var errFive = errors.New("five is unknown")

// noFives is the codec of a version that cannot read the command 5.
var noFives = driver.Codec[int]{Decode: func(text []byte) (int, error) {
	if string(text) == "5" {
		return 0, errFive
	}
	return strconv.Atoi(string(text))
}}

// A follower forwards no command that it cannot decode.
func TestUnreadableCommandIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := start(t, options{
			Settings: following(0, false), Codec: noFives,
			Send: func(messages []raft.Message) {
				for _, request := range bodiesOf[raft.ProposeRequest](messages) {
					t.Errorf("forwarded %+v", request)
				}
			},
		})
		d.Receive(fromPeer(core.AppendRequest{}))
		_, err := inTime(t, d.Apply, 5)
		wantError(t, "Apply", err, driver.ErrUnreadable, errFive)
		wantError(t, "Err", d.Err())
	})
}

// A command must not get past the check while the state machine's queue is full.
func TestFullQueueAdmitsNoUncheckedCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		settings := alone
		settings.MaxRequestBytes = 1 << 16
		d, err := driver.New(options{
			Settings: settings, Machine: &counter{}, Codec: noFives, Log: quiet,
		})
		if err != nil {
			t.Fatal(err)
		}
		defer d.Stop()
		var refused atomic.Int32
		for range 200 {
			d.Propose(5, time.Minute, func(_ int, err error) {
				if errors.Is(err, raft.ErrOverloaded) {
					refused.Add(1)
				} else if !errors.Is(err, errFive) {
					t.Errorf("got %v", err)
				}
			})
		}
		// The loop must not be left to refuse them, because the queue may have capacity by then.
		if refused.Load() == 0 {
			t.Error("no command was refused while the queue was full")
		}
		go d.Run(t.Context())
		time.Sleep(time.Minute)
		wantError(t, "Err", d.Err())
	})
}

// logWithFive returns a storage with the commands 1, 5 and 2, at the indices 2 to 4.
func logWithFive(t *testing.T) *driver.MemoryStorage {
	storage := &driver.MemoryStorage{}
	d := start(t, options{Storage: storage})
	applyAll(t, d, 1, 5, 2)
	d.Stop()
	return storage
}

func TestUnreadableEntryStopsTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		storage, machine := logWithFive(t), &counter{}
		d := startMachine(t, machine, options{
			Settings: snapshotting(false), Storage: storage, Codec: noFives,
			SkipEntries: []raft.Index{4}, Log: slog.New(slog.NewTextHandler(&log, nil)),
		})
		_, pending := inTime(t, d.Apply, 1)
		_, read := inTime(t, d.Read, 0)
		_, _, backup := d.Backup(0, time.Minute)
		for what, err := range map[string]error{"Apply": pending, "Read": read, "Backup": backup} {
			wantError(t, what, err, raft.ErrUnknown, errFive)
			if errors.Is(err, driver.ErrUnreadable) {
				t.Errorf("%s: %q claims that the request was not executed", what, err)
			}
		}
		var entry *driver.EntryError
		if !errors.As(d.Err(), &entry) || entry.Index != 3 || !d.Status().Failed {
			t.Errorf("Err is %v, and Status %+v", d.Err(), d.Status())
		}
		if !strings.Contains(fmt.Sprint(d.Err()), "cannot decode") {
			t.Errorf("Err is %v", d.Err())
		}
		time.Sleep(time.Minute)
		d.Stop()
		if saved, _ := storage.Load(); machine.sum != 1 || saved.Snapshot.Index > 2 {
			t.Errorf("sum %d, snapshot at index %d", machine.sum, saved.Snapshot.Index)
		}
		for _, want := range []string{"UNREADABLE ENTRY", `index=3 error="five is unknown"`} {
			if !strings.Contains(log.String(), want) {
				t.Errorf("logged:\n%s", &log)
			}
		}
		if sum, err := inTime(t, start(t, options{Storage: storage}).Read, 0); sum < 8 {
			t.Errorf("a version that decodes the command reads %d, %v", sum, err)
		}
	})
}

// Only a listed command that cannot be decoded is skipped, so a wrong index loses nothing.
func TestSkipEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := start(t, options{
			Storage: logWithFive(t), Codec: noFives, SkipEntries: []raft.Index{3, 4},
		})
		if sum, err := inTime(t, d.Read, 0); sum != 3 || err != nil {
			t.Errorf("read %d, %v", sum, err)
		}
	})
}

func TestMachineGetsNothingThatDoesNotDecode(t *testing.T) {
	machine := &spy{}
	err := driver.Replay(machine, noFives, committing(0, 5).Entries, []raft.Index{1}, quiet)
	if err != nil || slices.Contains(machine.calls, "Apply") {
		t.Errorf("for a skipped entry: %v, %v", machine.calls, err)
	}
	synctest.Test(t, func(t *testing.T) {
		o := driver.Options[[]byte, string]{Settings: alone}
		o.Codec.Decode = func([]byte) ([]byte, error) { return nil, errFive }
		_, err := startMachine(t, &recorder{}, o).Read(t.Context(), []byte("5"))
		wantError(t, "Read", err, driver.ErrUnreadable, errFive)
	})
}
