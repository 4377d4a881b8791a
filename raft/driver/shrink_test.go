package driver_test

import (
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/base/capture"
	"maelraft/internal/testkit/short"
	"maelraft/raft"
	"maelraft/raft/driver"
)

// heap is a counter whose snapshot has as many bytes as its sum, and some more that it hides.
type heap struct {
	counter
	hidden   int
	takes    time.Duration // to write a capture
	captures atomic.Int32

	writing, overlapped atomic.Bool
}

func (h *heap) Capture() func([]byte) []byte {
	h.captures.Add(1)
	if h.writing.Swap(true) {
		h.overlapped.Store(true)
	}
	sum := h.sum
	return func(to []byte) []byte {
		defer h.writing.Store(false)
		time.Sleep(h.takes)
		return fmt.Append(to, sum, strings.Repeat(" ", sum+h.hidden))
	}
}

func (h *heap) CaptureStream() func(io.Writer) error {
	captured := h.Capture()
	return func(w io.Writer) error { _, err := w.Write(captured(nil)); return err }
}

func (h *heap) Restore(state []byte) error {
	_, err := fmt.Sscan(string(state), &h.sum)
	return err
}

func (h *heap) RestoreStream(r io.Reader) error { _, err := fmt.Fscan(r, &h.sum); return err }

// sizedHeap is a heap that reports its size.
type sizedHeap struct{ heap }

func (h *sizedHeap) Apply(i raft.Index, n int) int { return h.heap.Apply(i, n) }
func (h *sizedHeap) Charged() int64                { return int64(h.sum) }

const largeHeap = 1 << 20

// startHeap starts a single node, and has it store a snapshot of a state of the given size. It
// frees space from 1 KiB on.
func startHeap(
	t *testing.T, m driver.StateMachine[int, int], size int, streams bool,
) (*driver.Driver[int, int], options) {
	t.Helper()
	o := options{Settings: patient(), Storage: &keptSpooler{}}
	o.Settings.SnapshotEntries, o.Settings.SnapshotBytes = 5, 16<<10
	o.Settings.StreamSnapshots = streams
	d := startMachine(t, m, o)
	applyAll(t, d, size)
	for d.Status().Snapshot == 0 {
		applyAll(t, d, 0)
	}
	return d, o
}

func isCompacted(d *driver.Driver[int, int]) bool {
	s := d.Status()
	return s.Snapshot == s.Applied
}

func TestIdleNodeStoresAStateThatHasShrunk(t *testing.T) {
	cases := []string{"sized", "measured", "sized, streamed", "measured, streamed"}
	inBubbles(t, cases, func(t *testing.T, name string) {
		var machine driver.StateMachine[int, int] = &heap{}
		within := 11 * time.Second
		if strings.HasPrefix(name, "sized") {
			machine, within = &sizedHeap{}, time.Second
		}
		d, _ := startHeap(t, machine, largeHeap, strings.HasSuffix(name, "streamed"))
		for _, step := range []struct {
			change int
			halves bool
		}{{-largeHeap / 4, false}, {-largeHeap / 2, true}, {-largeHeap / 4, true}} {
			applyAll(t, d, step.change)
			time.Sleep(within)
			if isCompacted(d) != step.halves {
				t.Errorf("after %+v: %+v", step, d.Status())
			}
		}
	})
}

func TestDeletesBeforeARestartCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, o := startHeap(t, &sizedHeap{}, largeHeap, true)
		if _, err := d.Apply(t.Context(), -largeHeap); err != nil {
			t.Fatal(err)
		}
		d.Stop()
		if isCompacted(d) {
			t.Fatal("the snapshot precedes the restart")
		}
		d = startMachine(t, &sizedHeap{}, o)
		time.Sleep(5 * time.Second)
		if s := d.Status(); !isCompacted(d) || s.Applied != s.Last {
			t.Errorf("%+v", s)
		}
	})
}

// The values were written after the last snapshot, so only the log has them.
func TestDeletedValuesLeaveTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, _ := startHeap(t, &sizedHeap{}, 0, false)
		for _, size := range []int{1000, 2000} {
			applyAll(t, d, size)
			time.Sleep(time.Second)
			applyAll(t, d, -size)
			time.Sleep(time.Second)
			if isCompacted(d) != (size > 1<<10) {
				t.Errorf("after %d bytes were deleted: %+v", size, d.Status())
			}
		}
	})
}

func TestLargeSnapshotIsNotRewrittenToFreeLittle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &sizedHeap{heap{hidden: largeHeap}}
		d, _ := startHeap(t, machine, 10_000, false)
		applyAll(t, d, -10_000, 0, 0)
		time.Sleep(time.Minute)
		if n := machine.captures.Load(); n != 1 {
			t.Errorf("%d captures", n)
		}
	})
}

func TestMeasuringTakesAHundredthOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := &heap{takes: time.Second}
		d, _ := startHeap(t, machine, largeHeap, false)
		first := d.Status().Snapshot
		applyAll(t, d, make([]int, 150)...)
		time.Sleep(5 * time.Minute) // an idle state is measured once
		if n, at := machine.captures.Load(), d.Status().Snapshot; n != 1+3 || at != first {
			t.Errorf("%d captures, and the snapshot has moved from index %d to %d", n, first, at)
		}
	})
}

func TestMeasurementsAndSnapshotsDoNotOverlap(t *testing.T) {
	for _, c := range []struct {
		pause time.Duration
		slow  bool
	}{{10 * time.Millisecond, false}, {time.Second, true}} {
		t.Run(c.pause.String(), func(t *testing.T) {
			if c.slow {
				short.Skip(t, "ticks through minutes of virtual time")
			}
			inBubbles(t, []string{"in memory", "streamed"}, func(t *testing.T, name string) {
				machine := &heap{takes: 3 * time.Second}
				d, _ := startHeap(t, machine, 2<<10, name == "streamed")
				for range 400 {
					applyAll(t, d, 0)
					time.Sleep(c.pause)
				}
				if d.Stop(); machine.overlapped.Load() {
					t.Errorf("two captures overlap, with a command every %v", c.pause)
				}
			})
		})
	}
}

// blockingHeap is a heap with only the four methods, so its Snapshot blocks requests.
type blockingHeap struct {
	driver.StateMachine[int, int]
	heap *heap
}

func (b blockingHeap) Snapshot() []byte           { return b.heap.Capture()(nil) }
func (b blockingHeap) Restore(state []byte) error { return b.heap.Restore(state) }

func TestSlowStateIsMeasuredOnlyWhenIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &heap{takes: 2 * time.Second}
		d, _ := startHeap(t, blockingHeap{h, h}, largeHeap, false)
		applyAll(t, d, -largeHeap)
		for range 30 {
			_, _ = d.Read(t.Context(), 0)
			time.Sleep(time.Second)
		}
		if n := h.captures.Load(); n != 1 {
			t.Errorf("%d captures while clients read", n)
		}
		if time.Sleep(20 * time.Second); !isCompacted(d) {
			t.Errorf("the idle node has not compacted: %+v", d.Status())
		}
	})
}

func TestMeasurementThatMeetsABackupIsRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, _ := startHeap(t, &heap{takes: 2 * time.Second}, largeHeap, false)
		time.Sleep(10 * time.Minute)
		_, _, _ = d.Backup(0, time.Minute)
		applyAll(t, d, -largeHeap)
		if time.Sleep(20 * time.Second); !isCompacted(d) {
			t.Errorf("%+v", d.Status())
		}
	})
}

func TestSnapshotsThatAreOffAreNotTaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, o := startHeap(t, &heap{}, largeHeap, false)
		d.Stop()
		o.Settings.SnapshotEntries, o.Settings.SnapshotBytes = 1<<30, 1<<30
		h := &heap{}
		applyAll(t, startMachine(t, blockingHeap{h, h}, o), -largeHeap)
		time.Sleep(time.Minute)
		if n := h.captures.Load(); n > 0 {
			t.Errorf("%d captures", n)
		}
	})
}

// The caller may hold a mutex that Snapshot or Charged needs.
func TestStartCallsNoSnapshot(t *testing.T) {
	machine := &spy{}
	d, err := driver.New(options{Settings: alone, Machine: machine, Log: quiet})
	if err != nil {
		t.Fatal(err)
	}
	d.Stop()
	if len(machine.calls) > 0 {
		t.Errorf("the node has called %v", machine.calls)
	}
}

const smallHeap = 10_000

// restartWithHeap starts a follower from a snapshot of smallHeap bytes at index 5.
func restartWithHeap(t *testing.T, m driver.StateMachine[int, int]) *stepped {
	stored := snapshotAt(5, fmt.Sprintf("%*d", smallHeap, smallHeap))
	return newStepped(t, following(0, false), storing(stored), m)
}

// builtInHeap is a heap whose captures may overlap, like those of a kv.Store.
type builtInHeap struct{ *heap }

func (builtInHeap) WrappedSource() *capture.Source { return nil }

// The node has taken no snapshot since its start, so it has not timed a capture.
func TestBusyFollowerMeasuresOnlyACapturer(t *testing.T) {
	h := &heap{}
	for machine, want := range map[driver.StateMachine[int, int]]bool{
		&heap{}: true, builtInHeap{&heap{}}: true, blockingHeap{h, h}: false,
	} {
		f := restartWithHeap(t, machine)
		f.commit(-smallHeap)
		for range 60 {
			f.now += time.Second
			f.commit(0)
		}
		if got := f.Node.Status().Snapshot > 5; got != want {
			t.Errorf("%T: a new snapshot: %t", machine, got)
		}
	}
}

func TestFailedMeasurementCausesNoSnapshot(t *testing.T) {
	machine := &flaky{}
	stored := snapshotAt(5, strings.Repeat("0", smallHeap))
	f := newStepped(t, following(0, false), storing(stored), machine)
	f.holdJobs()
	machine.fault.Store("late panic")
	f.commit(1)
	f.idle(1)
	machine.fault.Store("")
	f.runJobs()
	f.idle(1)
	f.wantSnapshotAt(5)
}

func TestOneMeasurementRunsAtATime(t *testing.T) {
	h := &heap{}
	f := restartWithHeap(t, blockingHeap{h, h})
	f.holdJobs()
	for range 3 {
		f.commit(0)
		f.idle(30)
	}
	if n := h.captures.Load(); n != 1 {
		t.Errorf("%d captures", n)
	}
}

// The state shrinks, and is measured, while a snapshot of its peak is still being written.
func TestOutdatedSnapshotIsReplaced(t *testing.T) {
	h := &heap{}
	f := restartWithHeap(t, blockingHeap{h, h})
	var peak raft.Snapshot
	f.Capture = func(at raft.Snapshot, write func() []byte) { peak = at; peak.State = write() }
	f.Background = func(work func() func(time.Duration)) { work()(f.now) }
	f.commit(2 * smallHeap)
	f.Node.RequestSnapshot()
	f.idle(1)
	f.commit(-2 * smallHeap)
	f.idle(30)

	f.Capture = nil
	f.Node.Captured(f.now, peak)
	f.idle(30)
	f.wantSnapshotAt(7)
}

// clockedHeap is a blockingHeap whose Snapshot takes 150 ms on the clock of a stepped node.
type clockedHeap struct {
	blockingHeap
	now *time.Duration
}

func (c *clockedHeap) Snapshot() []byte {
	*c.now += 150 * time.Millisecond
	return c.blockingHeap.Snapshot()
}

// The pause after the measurement is 15 seconds, and the second voter is idle after 20.
func TestEntryDuringAMeasurementEndsTheIdleTime(t *testing.T) {
	h := &heap{}
	machine := &clockedHeap{blockingHeap: blockingHeap{h, h}}
	f := restartWithHeap(t, machine)
	machine.now = &f.now
	f.holdJobs()
	for f.commit(0); len(f.jobs) == 0 && f.now < time.Minute; {
		f.idle(1)
	}
	f.commit(0)
	f.commit() // a heartbeat
	f.runJobs()
	if f.idle(18); h.captures.Load() != 1 {
		t.Errorf("%d captures", h.captures.Load())
	}
}
