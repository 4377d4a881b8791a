package node

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/maelstrom/internal/backend"
	"maelraft/raft"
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

// rottenDisk is damaged, and has no room for a repair until a time.
type rottenDisk struct {
	memory
	fullUntil time.Time
	repaired  atomic.Bool
}

func (d *rottenDisk) Scrub() func() error {
	if d.repaired.Load() {
		return func() error { return nil }
	}
	return func() error { return errors.New("rot") }
}

func (d *rottenDisk) Rewrite() error {
	if time.Now().Before(d.fullUntil) {
		return raft.ErrFull
	}
	d.repaired.Store(true)
	return nil
}

func TestStopWaitsForARepairOrFails(t *testing.T) {
	for full, fails := range map[time.Duration]bool{5 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			disk := &rottenDisk{fullUntil: time.Now().Add(full)}
			n := newSoleMember(t, counterService(&counter{}), disk)
			n.Start()
			time.Sleep(4500 * time.Millisecond)
			n.Drain()
			if err := n.Close(); (err != nil) != fails {
				t.Errorf("full for %v: got %v", full, err)
			}
			time.Sleep(time.Second) // until awaitRepair has ended
		})
	}
}

func TestRefusedOperationsNameTheirCause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newSoleMember(t, counterService(&counter{}), &lostDisk{})
		if got := submit(n, "c1", -1, `{"type":"add","N":1}`); got.Code != 12 {
			t.Errorf("with a negative msg_id: %+v", got)
		}
		n.Start()
		time.Sleep(time.Second)
		got := submit(n, "c1", 1, `{"type":"add","N":1}`).Append(nil, nil)
		if !strings.Contains(string(got), "this node has failed") {
			t.Errorf("at a failed node: %s", got)
		}
		_ = n.Close()
	})
}

type lostDisk struct{ memory }

func (*lostDisk) VerifyStored() error { return errors.New("gone") }
