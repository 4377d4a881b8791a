package systemtest

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A node that was cut off until the others had dropped what it lacks gets a snapshot, and serves
// what was written meanwhile.
func TestSnapshotOverTheWire(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := startClusterWith(t, Options{Seed: 1, SnapshotEntries: 20}, 5*time.Millisecond, three...)
		c.want("write_ok", "n1", "write", `"key":0,"value":0`)
		away := c.others(c.status("n1").Leader)[1] // never n1
		c.isolate(away, true)
		large := strings.Repeat("x", 7<<10)
		for i := range 50 {
			c.want("write_ok", "n1", "write", fmt.Sprintf(`"key":%d,"value":"%d%s"`, i%20, i, large))
		}
		c.isolate(away, false)
		time.Sleep(5 * time.Second)
		s, leader := c.status(away), c.status("n1")
		if s.Applied != leader.Applied || s.Snapshot < 20 {
			t.Errorf("%s: snapshot at %d, applied %d of %d", away, s.Snapshot, s.Applied, leader.Applied)
		}
		c.want(`read_ok "49`+large+`"`, away, "read", `"key":9`)
	})
}
