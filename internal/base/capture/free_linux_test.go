package capture

import (
	"math"
	"syscall"
	"testing"
)

func TestFreeSpaceIsCountedInFragments(t *testing.T) {
	for name, test := range map[string]struct {
		disk syscall.Statfs_t
		want int64
	}{
		"virtiofs":     {syscall.Statfs_t{Bsize: 1 << 20, Frsize: 4096, Blocks: 9, Bavail: 3}, 3 * 4096},
		"no Frsize":    {syscall.Statfs_t{Bsize: 512, Blocks: 9, Bavail: 3}, 3 * 512},
		"no size told": {syscall.Statfs_t{Bsize: 512, Frsize: 512}, math.MaxInt64},
	} {
		if got := availableBytes(&test.disk); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}
