package store

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// store/latest never returns to an older run. The link is checked after each run, because its last
// value is usually right by chance.
func TestLatestIsNewestOfConcurrentTests(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	var (
		tests  sync.WaitGroup
		mu     sync.Mutex
		newest string
	)
	for range 200 {
		tests.Go(func() {
			d, err := create(root, "echo", "20060102T150405.000000000")
			if err != nil || len(d.Errors()) > 0 {
				t.Error(d, err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			newest = max(newest, d.Path)
			latest, _ := os.Readlink(filepath.Join(root, LatestLink))
			if filepath.Join(root, latest) < newest {
				t.Errorf("latest is %q after the start of %s", latest, newest)
			}
		})
	}
	tests.Wait()
	latest, _ := os.Readlink(filepath.Join(root, LatestLink))
	if filepath.Join(root, latest) != newest {
		t.Errorf("latest is %q, want %s", latest, newest)
	}
}

func TestStoreNamesAreUnique(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	a, errA := create(root, "lin-kv", "same-time")
	b, errB := create(root, "lin-kv", "same-time")
	if errA != nil || errB != nil || a.Path == b.Path || !strings.HasPrefix(b.Path, a.Path) {
		t.Error(a, b, errA, errB)
	}
}

func TestStoreOverwritesNoFileOfTheUser(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	users := filepath.Join(root, LatestLink)
	if err := os.WriteFile(users, []byte("mine"), 0o644); err != nil {
		t.Fatal(err)
	}
	d, err := Create(root, "echo")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(users, d.File(FaultsFile)); err != nil {
		t.Fatal(err)
	}
	d.Write(FaultsFile, nil)
	if content, err := os.ReadFile(users); string(content) != "mine" || len(d.Errors()) != 2 {
		t.Errorf("the file has %q (%v), and the errors are %q", content, err, d.Errors())
	}
}
