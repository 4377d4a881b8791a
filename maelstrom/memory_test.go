package maelstrom

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestGarbagePercent(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		live, withPointers uint64
		want               int
	}{
		{0, 0, 400},
		{32 * mib, mib, 100},
		{1000 * mib, 50 * mib, 25},
		{1000 * mib, 1000 * mib, 100},
	} {
		if got := garbagePercent(c.live, c.withPointers); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}

// The limit on the state is replicated: it holds at every node, whichever was asked to set it.
func TestSetLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, time.Millisecond, three...)
		defer c.close()
		for _, invalid := range []string{`"byte":1`, `"bytes":0`, `"bytes":"1"`, `"bytes":1e3`} {
			c.want("12", "n1", "set_limit", invalid)
		}
		for _, asked := range three {
			c.want("set_limit_ok", asked, "set_limit", `"bytes":1`)
			for _, id := range three {
				c.want("12", id, "write", `"key":1,"value":1`)
			}
		}
		c.want("set_limit_ok", "n2", "set_limit", `"bytes":4000000000`)
		c.want("write_ok", "n3", "write", `"key":1,"value":1`)
	})
}

func TestBackupBeginsWithTheLimit(t *testing.T) {
	const limit, write = `{"type":"set_limit","bytes":4000000000}`, `{"type":"write","key":1,"value":2}`
	dir := t.TempDir()
	fill(t, dir, limit, write, write, write, write, write)
	if got, err := writtenState(t, dir); err != nil || strings.TrimSpace(got) != limit+"\n"+write {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestBackupOfStoreAboveItsLimitRestoresWhole(t *testing.T) {
	const first, second = `{"type":"write","key":1,"value":2}`, `{"type":"write","key":2,"value":3}`
	source, restored := t.TempDir(), t.TempDir()
	fill(t, source, first, second, `{"type":"set_limit","bytes":1}`)
	saved, err := writtenState(t, source)
	if err != nil {
		t.Fatal(err)
	}
	fill(t, restored, strings.Fields(saved)...)
	got, err := writtenState(t, restored)
	if err != nil || !strings.Contains(got, first) || !strings.Contains(got, second) {
		t.Errorf("got %s, %v", got, err)
	}
}
