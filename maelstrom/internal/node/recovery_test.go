package node

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/raft"
)

func TestRecoveringNodeNamesTheAwaitedNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newTestNode(t, "n1", counterService(&counter{}), func(c *Config) {
			c.Settings.Start = raft.Restart
		})
		n.Start()
		got := submit(n, "c1", 1, `{"type":"add","N":1}`)
		if got.Code != 11 || !strings.HasSuffix(got.Text, "waits for n2 to answer") {
			t.Errorf("got %+v", got)
		}
	})
}

// slowMemory is a storage whose syncs take some time.
type slowMemory struct {
	memory
	takes    time.Duration
	isSynced atomic.Bool
}

func (s *slowMemory) Sync() error {
	time.Sleep(s.takes)
	s.isSynced.Store(true)
	return nil
}

func TestFirstWriteIsAwaitedForASecond(t *testing.T) {
	for takes, want := range map[time.Duration]bool{time.Second / 2: true, 2 * time.Second: false} {
		synctest.Test(t, func(t *testing.T) {
			storage := &slowMemory{takes: takes}
			n := newTestNode(t, "n2", counterService(&counter{}), func(c *Config) { c.Storage = storage })
			n.Start()
			began := time.Now()
			n.AwaitFirstWrite()
			took := time.Since(began)
			if storage.isSynced.Load() != want || took > min(takes, time.Second)+time.Millisecond {
				t.Errorf("with syncs of %v, it returns after %v", takes, took)
			}
			time.Sleep(2 * takes)
		})
	}
}
