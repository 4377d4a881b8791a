package proc

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/prometheus/procfs"
)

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
