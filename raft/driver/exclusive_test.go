package driver_test

import (
	"crypto/sha256"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
	"maelraft/raft/driver"
)

// One slow snapshot follows another here, while commands go on.
func TestOneCaptureIsAliveAtATime(t *testing.T) {
	inBubbles(t, []string{"in memory", "streamed"}, func(t *testing.T, name string) {
		machine := &heap{takes: 3 * time.Second}
		o := options{Settings: snapshotting(name == "streamed"), Storage: &spooler{}}
		d := startMachine(t, machine, o)
		applyAll(t, d, 1)
		backups := make(chan string, 2)
		for range cap(backups) {
			go func() { backups <- backupOf(t, d) }()
		}
		began := time.Now()
		applyAll(t, d, make([]int, 20)...)
		if took := time.Since(began); took > 21*time.Second || len(backups) < 2 {
			t.Errorf("20 commands took %v, and %d backups have ended", took, len(backups))
		}
		h := <-startHash(d, d.Status().Last)
		if state := <-backups; state != "1 " || h.Sum != sha256.Sum256([]byte(<-backups)) {
			t.Errorf("the backup is %q, and the hash %+v", state, h)
		}
		if machine.overlapped.Load() {
			t.Error("two captures overlap")
		}
	})
}

func TestBackupsDoNotStarveSnapshots(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, _ := startHeap(t, &heap{takes: 2345 * time.Millisecond}, 1, false)
		go func() {
			for err := error(nil); err == nil; {
				_, _, err = d.Backup(0, time.Minute)
			}
		}()
		applyAll(t, d, make([]int, 40)...)
		if s := d.Status(); s.Snapshot+20 < s.Applied {
			t.Errorf("%+v", s)
		}
	})
}

func TestUnreadBackupDelaysNoSnapshot(t *testing.T) {
	inBubbles(t, []string{"in memory", "streamed"}, func(t *testing.T, name string) {
		const size = 1 << 17 // more than any buffer
		machine := &heap{}
		d, _ := startHeap(t, machine, size, name == "streamed")
		_, late, _ := d.Backup(0, time.Minute)
		_, stalled, _ := d.Backup(0, time.Minute)
		r, w := io.Pipe()
		go func() { w.CloseWithError(stalled(w)) }()
		applyAll(t, d, -size)
		if time.Sleep(time.Minute); !isCompacted(d) || machine.overlapped.Load() {
			t.Errorf("overlap %t, status %+v", machine.overlapped.Load(), d.Status())
		}
		d.Stop()
		var first strings.Builder
		second, _ := io.ReadAll(r)
		if err := late(&first); err != nil || first.Len() < size ||
			first.String() != string(second) {
			t.Errorf("the backups have %d and %d bytes: %v", first.Len(), len(second), err)
		}
	})
}

// table is a counter that lives in the bytes of its snapshot.
type table struct{ bytes []byte }

func (m *table) Apply(raft.Index, int) int { m.bytes[0]++; return 0 }
func (m *table) Query(int) int             { return int(m.bytes[0]) }
func (m *table) Snapshot() []byte          { return m.bytes }
func (m *table) Restore(b []byte) error    { m.bytes = b; return nil }

func TestMachineMayKeepTheBytesOfASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := options{Settings: patient(), Storage: &spooler{}}
		o.Settings.SnapshotEntries = 10
		for want := 0; want < 30; want += 3 {
			d := startMachine(t, &table{[]byte{0}}, o)
			if got, err := d.Read(t.Context(), 0); got != want {
				t.Fatalf("after a restart: %d, %v; want %d", got, err, want)
			}
			applyAll(t, d, 1, 1, 1)
			d.Stop()
		}
	})
}

// The next snapshot is always due, and is requested before the backup has read again.
func TestSnapshotsDoNotStarveBackups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slowly := driver.Codec[int]{Encode: func(n int) ([]byte, error) {
			time.Sleep(10 * time.Millisecond)
			return []byte(strconv.Itoa(n)), nil
		}}
		o := options{Settings: snapshotting(false), Codec: slowly}
		d := startMachine(t, &heap{takes: 2345 * time.Millisecond}, o)
		applyAll(t, d, 1)
		ended := make(chan error, 1)
		go func() { _, _, err := d.Backup(0, time.Minute); ended <- err }()
		if applyAll(t, d, make([]int, 10)...); len(ended) == 0 {
			t.Error("the backup still waits")
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
