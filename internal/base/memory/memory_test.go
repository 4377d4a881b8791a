package memory

import "testing"

func TestGarbagePercent(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct {
		live, withPointers uint64
		want               int
	}{
		{0, 0, 400},
		{32 * mib, mib, 100},
		{1000 * mib, 50 * mib, 12},
		{1000 * mib, 1000 * mib, 100},
	} {
		if got := garbagePercent(c.live, c.withPointers); got != c.want {
			t.Errorf("%+v: got %d", c, got)
		}
	}
}
