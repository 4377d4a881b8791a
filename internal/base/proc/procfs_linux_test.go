package proc

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/procfs"
)

func TestSharedMemoryCountsOnce(t *testing.T) {
	t.Parallel()
	const cache, limit = 8 << 20, 64 << 20
	p, _ := startScript(t, `printf -v cache %8388608s; for _ in {1..12}; do read x <&0 & done
		echo $$; wait`)
	p.table = &table{read: readOwn}
	each, once := p.Memory(1<<40), p.Memory(limit)
	if each <= limit || once > limit || once < cache {
		t.Errorf("the resident sizes add up to %d bytes, and the shares to %d", each, once)
	}
}

func TestSharesAreReadOnlyIfTheyDecide(t *testing.T) {
	t.Parallel()
	for limit, want := range map[int64]int64{100: 100, 59: 60, 90: 90, 80: 70, 65: 70} {
		shares := []int64{50, 40, 40, 30} // of two passes
		got := memoryOf([]entry{{memory: 60}, {memory: 40}}, limit, func(entry) int64 {
			defer func() { shares = shares[1:] }()
			return shares[0]
		})
		if got != want {
			t.Errorf("limit %d: got %d, want %d", limit, got, want)
		}
	}
}

// Only a missing file means that a process is gone.
func TestUnreadableStatIsAnError(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	for _, dir := range []string{"1", "2/stat"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	fs, err := procfs.NewFS(root)
	if err != nil {
		t.Fatal(err)
	}
	gone, _ := fs.Proc(1)
	if s, err := readStat(gone); s.PID != 0 || err != nil {
		t.Errorf("got %+v, %v", s, err)
	}
	unreadable, _ := fs.Proc(2)
	if _, err := readStat(unreadable); err == nil {
		t.Error("no error")
	}
}
