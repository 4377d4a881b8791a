package node

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft/driver"
)

// hangingDisk is a storage whose next sync takes a minute once hangs is set.
type hangingDisk struct {
	memory
	hangs atomic.Bool
}

func (*hangingDisk) Dir() string { return "/data" }

func (d *hangingDisk) Sync() error {
	if d.hangs.Swap(false) {
		time.Sleep(time.Minute)
	}
	return nil
}

func TestLeaderWithHungDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := &hangingDisk{}
		n := newSoleMember(t, counterService(&counter{}), disk)
		n.Start()
		time.Sleep(5 * time.Second)
		disk.hangs.Store(true)
		if got := submit(n, "c1", 1, `{"type":"add","N":1}`); got.Code != 13 {
			t.Errorf("the write that hangs gets %+v", got)
		}
		time.Sleep(3 * time.Second)
		s := statusOf(n)
		if s.Role != "none" || s.HasLeader || s.Failed {
			t.Errorf("the status is %+v", s)
		}
		if s.Disk == nil || s.Disk.Trouble != backend.DiskHung || s.Disk.Dir != "/data" {
			t.Errorf("the disk is %v", s.Disk)
		}
		for _, body := range []string{`{"type":"add","N":10}`, `{"type":"barrier"}`} {
			if got := submit(n, "c1", 2, body); got.Code != 11 {
				t.Errorf("%s gets %+v", body, got)
			}
		}
		time.Sleep(time.Minute)
		if s := statusOf(n); s.Role != "leader" || s.Disk != nil {
			t.Errorf("after the recovery, the status is %+v", s)
		}
		got := submit(n, "c1", 3, `{"type":"get"}`).Append(nil, nil)
		if string(got) != `{"type":"get_ok","N":1}` {
			t.Errorf("got %s, want only the write whose outcome was unknown", got)
		}
	})
}

func TestDiskProblemsHaveTheNamesOfTheDriver(t *testing.T) {
	for i, kind := range []driver.TroubleKind{
		driver.StorageFailed, driver.StorageHung, driver.StorageFull, driver.StorageDamaged,
		driver.SnapshotFailed,
	} {
		if diskProblems[i] != string(kind) {
			t.Errorf("%q is not %q", diskProblems[i], kind)
		}
	}
}
