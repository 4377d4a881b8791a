package backup

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"maelraft/internal/base/durable"
)

// faultyFile fails its call with a given number, and with damages set writes wrong bytes.
type faultyFile struct {
	*os.File
	failAt, calls int
	damages       bool
	unsynced      bool
}

func (f *faultyFile) step() error {
	if f.calls++; f.calls == f.failAt {
		return syscall.ENOSPC
	}
	return nil
}

func (f *faultyFile) Write(p []byte) (int, error) {
	if err := f.step(); err != nil {
		return 0, err
	}
	if f.unsynced = true; f.damages {
		p = bytes.ReplaceAll(p, []byte("new"), []byte("now"))
	}
	return f.File.Write(p)
}

func (f *faultyFile) Read(p []byte) (int, error) {
	if err := f.step(); err != nil {
		return 0, err
	}
	return f.File.Read(p)
}

func (f *faultyFile) Sync() error {
	f.unsynced = false
	return f.step()
}

func (f *faultyFile) wrap(real *os.File) file {
	f.File = real
	return f
}

func writeNew(w io.Writer) error { return Write(w, testHeader, writing([]byte("new"))) }

// wantOnly checks that a file has certain contents, and is alone in its directory.
func wantOnly(t *testing.T, path string, want []byte) {
	t.Helper()
	got, err := os.ReadFile(path)
	entries, _ := os.ReadDir(filepath.Dir(path))
	if err != nil || !bytes.Equal(got, want) || len(entries) != 1 {
		t.Fatalf("got %q, %v, in a directory with %v", got, err, entries)
	}
}

// olderBackup returns the path of a file with a backup.
func olderBackup(t *testing.T) string {
	path := filepath.Join(t.TempDir(), "saved")
	if err := os.WriteFile(path, backupOf(t, "old"), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFailedSaveKeepsTheOlderFile(t *testing.T) {
	path := olderBackup(t)
	for step := 1; ; step++ {
		f := &faultyFile{failAt: step}
		_, err := save(path, writeNew, f.wrap, durable.Sync)
		if f.calls < step {
			if err != nil || f.unsynced {
				t.Errorf("got %v; unsynced: %v", err, f.unsynced)
			}
			wantOnly(t, path, backupOf(t, "new"))
			return
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("step %d: got %v", step, err)
		}
		wantOnly(t, path, backupOf(t, "old"))
	}
}

func TestSaveReportsAFailedSyncOfTheDirectory(t *testing.T) {
	for cause, want := range map[error]error{
		syscall.EIO: ErrNotDurable, syscall.EACCES: nil, syscall.EINVAL: nil, syscall.ENOTSUP: nil,
	} {
		path := olderBackup(t)
		syncDir := func(string) error { return cause }
		if _, err := save(path, writeNew, new(faultyFile).wrap, syncDir); !errors.Is(err, want) {
			t.Errorf("%v: got %v, want %v", cause, err, want)
		}
		wantOnly(t, path, backupOf(t, "new"))
	}
}

func TestSaveVerifiesTheFile(t *testing.T) {
	path := olderBackup(t)
	if _, err := save(path, writeNew, (&faultyFile{damages: true}).wrap, durable.Sync); !errors.Is(err, ErrDamaged) {
		t.Errorf("a damaged file: got %v", err)
	}
	if _, err := Save(path, writing(backupOf(t, "new")[:80])); !errors.Is(err, ErrTruncated) {
		t.Errorf("a short download: got %v", err)
	}
	wantOnly(t, path, backupOf(t, "old"))
}

func TestSaveCleansUpAfterAKill(t *testing.T) {
	path := olderBackup(t)
	if err := os.WriteFile(path+partialSuffix, make([]byte, 1000), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Save(path, writeNew); err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, backupOf(t, "new"))
}

func TestSecondSaveToOneFileFails(t *testing.T) {
	path := olderBackup(t)
	_, err := Save(path, func(w io.Writer) error {
		err := writeNew(w)
		if _, err := Save(path, writeNew); !errors.Is(err, errInUse) {
			t.Errorf("the second: got %v", err)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, backupOf(t, "new"))
}

func TestSaveReplacesOnlyRegularFiles(t *testing.T) {
	if _, err := Save(t.TempDir(), writeNew); err == nil {
		t.Error("a directory was accepted")
	}
	path, link := olderBackup(t), filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(path, link); err != nil {
		t.Fatal(err)
	}
	if _, err := Save(link, writeNew); err != nil {
		t.Fatal(err)
	}
	wantOnly(t, path, backupOf(t, "new"))
}
