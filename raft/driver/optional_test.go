package driver_test

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// complete has all optional methods. They are small, so the compiler inlines them.
type complete[T any] struct{ state []byte }

func (c *complete[T]) Apply(raft.Index, int) int            { return 0 }
func (c *complete[T]) Query(int) int                        { return 0 }
func (c *complete[T]) Known(int) (int, bool)                { return 0, false }
func (c *complete[T]) Snapshot() []byte                     { return c.state }
func (c *complete[T]) Restore([]byte) error                 { return nil }
func (c *complete[T]) Capture() func([]byte) []byte         { return nil }
func (c *complete[T]) CaptureStream() func(io.Writer) error { return nil }
func (c *complete[T]) RestoreStream(io.Reader) error        { return nil }

type (
	inner       = complete[int]
	anyComplete interface {
		driver.StateMachine[int, int]
		driver.Snapshotter
		driver.Capturer
		driver.Streamer
		driver.Rememberer[int, int]
	}

	embedsPointer          struct{ *inner }
	embedsValue            struct{ inner }
	embedsInterface        struct{ anyComplete }
	embedsGeneric[T any]   struct{ *complete[T] }
	ownApply               struct{ *inner }
	ownSnapshot            struct{ inner }
	ownSnapshotByValue     struct{ *inner }
	ownRestore             struct{ *inner }
	ownCapture             struct{ *inner }
	ownGeneric[T any]      struct{ *complete[T] }
	ownGenericValue[T any] struct{ *complete[T] }
	ownEverything          struct{ ownSnapshot }
	recursive              struct {
		*recursive
		*inner
	}
)

func (o *ownApply) Apply(raft.Index, int) int                 { return 1 }
func (o *ownSnapshot) Snapshot() []byte                       { return o.inner.Snapshot() }
func (o ownSnapshotByValue) Snapshot() []byte                 { return nil }
func (o *ownRestore) Restore([]byte) error                    { return nil }
func (o *ownCapture) Capture() func([]byte) []byte            { return nil }
func (o *ownGeneric[T]) Snapshot() []byte                     { return o.complete.Snapshot() }
func (o ownGenericValue[T]) Snapshot() []byte                 { return nil }
func (o *ownEverything) Capture() func([]byte) []byte         { return nil }
func (o *ownEverything) CaptureStream() func(io.Writer) error { return nil }

func TestOptionalMethods(t *testing.T) {
	const all = "Capturer Streamer Rememberer"
	type sibling struct {
		*counter
		*embedsPointer
	}
	for _, c := range []struct {
		machine any
		want    string
	}{
		{&counter{}, ""},
		{&inner{}, all},
		{embedsPointer{&inner{}}, all},
		{&embedsPointer{&inner{}}, all},
		{&embedsValue{}, all},
		{&embedsGeneric[string]{&complete[string]{}}, all},
		{embedsGeneric[*int]{&complete[*int]{}}, all},
		{&embedsInterface{&inner{}}, all},
		{&recursive{&recursive{}, &inner{}}, all},
		{&ownEverything{}, all},
		{&ownApply{&inner{}}, "Capturer Streamer"},
		{&ownSnapshot{}, "Rememberer"},
		{ownSnapshotByValue{&inner{}}, "Rememberer"},
		{&ownSnapshotByValue{&inner{}}, "Rememberer"},
		{&ownGeneric[string]{&complete[string]{}}, "Rememberer"},
		{&ownGenericValue[*int]{&complete[*int]{}}, "Rememberer"},
		{&struct{ ownSnapshot }{}, "Rememberer"},
		{&embedsInterface{&ownSnapshot{}}, "Rememberer"},
		{&ownRestore{&inner{}}, "Capturer Rememberer"},
		{&ownCapture{&inner{}}, "Capturer Rememberer"},
		{&sibling{&counter{}, &embedsPointer{&inner{}}}, ""},
	} {
		var got []string
		if _, ok := driver.Optional[driver.Capturer](c.machine); ok {
			got = append(got, "Capturer")
		}
		if _, ok := driver.Optional[driver.Streamer](c.machine); ok {
			got = append(got, "Streamer")
		}
		if _, ok := driver.Optional[driver.Rememberer[int, int]](c.machine); ok {
			got = append(got, "Rememberer")
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%T: got %v, want [%s]", c.machine, got, c.want)
		}
	}
}

// fast is a counter with all optional methods. It claims to know every command.
type fast struct{ streamingCounter }

func (f *fast) Known(int) (int, bool)        { return -1, true }
func (f *fast) Capture() func([]byte) []byte { panic("Capture was called") }

// audited adds state to a machine, and overrides only its required methods.
type audited struct {
	fast
	writes int
}

func (a *audited) Apply(i raft.Index, n int) int { a.writes++; return a.counter.Apply(i, n) }
func (a *audited) Query(int) int                 { return 1000*a.writes + a.sum }

func (a *audited) Snapshot() []byte { return fmt.Appendf(nil, "%d/%d", a.writes, a.sum) }

func (a *audited) Restore(state []byte) error {
	var writes, sum int
	_, err := fmt.Sscanf(string(state), "%d/%d", &writes, &sum)
	if err == nil {
		a.writes, a.sum = writes, sum
	}
	return err
}

// startMachine starts a node with a machine, and stops it after the test.
func startMachine[C, R any](
	t testing.TB, m driver.StateMachine[C, R], o driver.Options[C, R],
) *driver.Driver[C, R] {
	t.Helper()
	o.Machine = m
	if o.Storage == nil {
		o.Storage = &driver.MemoryStorage{}
	}
	if o.Log == nil {
		o.Log = quiet
	}
	d, err := driver.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Stop)
	return d
}

// applyAll applies commands one by one, and lets the node finish its snapshots.
func applyAll(t *testing.T, d *driver.Driver[int, int], commands ...int) {
	t.Helper()
	for _, n := range commands {
		if _, err := d.Apply(t.Context(), n); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
	}
}

// patient returns the settings of a single node that ticks as seldom as a leader can. Its ticks are
// most of the work of a test that lets minutes pass.
func patient() raft.Settings {
	settings := alone
	settings.MinElectionTimeout = 240 * time.Millisecond
	return settings
}

// snapshotting returns the settings of a single node that takes a snapshot after every entry.
func snapshotting(streams bool) raft.Settings {
	settings := patient()
	settings.SnapshotEntries, settings.StreamSnapshots = 1, streams
	return settings
}

// keptSpooler is a spooler whose states stay readable for the next start.
type keptSpooler struct{ spooler }

func (s *keptSpooler) LoadStored() (raft.Saved, error) {
	saved, err := s.Load()
	if old, ok := saved.Snapshot.Stored.(*spool); ok {
		saved.Snapshot.Stored = &spool{disk: &s.spooler, state: old.state}
	}
	return saved, err
}

func TestEmbeddingMachineKeepsItsState(t *testing.T) {
	for _, streams := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			o := options{Settings: snapshotting(streams), Storage: &keptSpooler{}}
			d := startMachine(t, &audited{}, o)
			applyAll(t, d, 5, 5, 5)
			if got := backupOf(t, d); got != "3/15" || d.Status().Snapshot == 0 {
				t.Errorf("streams %t: backup %q, status %+v", streams, got, d.Status())
			}
			d.Stop()
			if got, err := startMachine(t, &audited{}, o).Read(t.Context(), 0); got != 3015 {
				t.Errorf("streams %t: after a restart: %d, %v", streams, got, err)
			}
		})
	}
}

// An earlier release streamed only the embedded machine. Such a snapshot opens, with a log line.
func TestSnapshotOfTheEmbeddedMachineOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options{Settings: snapshotting(true), Storage: &keptSpooler{}}
		d := startMachine(t, &streamingCounter{}, o)
		applyAll(t, d, 500, 7)
		d.Stop()
		var log strings.Builder
		o.Log = slog.New(slog.NewTextHandler(&log, nil))
		d = startMachine(t, &audited{}, o)
		got, err := d.Read(t.Context(), 0)
		d.Stop()
		if got%1000 != 507 || !strings.Contains(log.String(), "only the state of the embedded") {
			t.Errorf("read %d, %v; logged:\n%s", got, err, &log)
		}
	})
}
