package session_test

import (
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/session"
	"maelraft/raft/wal"
)

const largeBytes = 32 << 20

// large streams a state that is not in memory.
type large struct{ counter }

func (*large) Snapshot() []byte              { panic("not streamed") }
func (*large) Restore([]byte) error          { panic("not streamed") }
func (*large) RestoreStream(io.Reader) error { return nil }

func (*large) CaptureStream() func(io.Writer) error {
	return func(w io.Writer) (err error) {
		page := make([]byte, 64<<10)
		for i := 0; i < largeBytes/len(page) && err == nil; i++ {
			_, err = w.Write(page)
		}
		return err
	}
}

// elsewhere is an FS whose paths, which are for messages, name no directory.
type elsewhere struct{ wal.FS }

func (elsewhere) Path(name string) string { return "/no/such/volume/" + name }

// startLarge starts a node that streams its snapshots, and has its log in a file system.
func startLarge(t *testing.T, fs wal.FS) *sessionNode {
	storage, err := wal.Open(wal.Options{FS: fs, Identity: wal.Identity{Node: "a"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = storage.Close() })
	settings := raft.Settings{StreamSnapshots: true}
	return start(t, &large{}, options{Settings: settings, Storage: storage})
}

// Either the log's directory or the temporary one is enough.
func TestLargeStreamStaysOutOfMemory(t *testing.T) {
	for _, usable := range []string{"log", "temporary"} {
		t.Run(usable, func(t *testing.T) {
			fs, _ := wal.Dir(t.TempDir())
			if usable == "log" {
				t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
			} else {
				fs = elsewhere{fs}
			}
			node := startLarge(t, fs)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, write, err := node.Backup(session.Command[int]{}, time.Minute)
			if err == nil {
				err = write(io.Discard)
			}
			runtime.ReadMemStats(&after)
			if used := after.TotalAlloc - before.TotalAlloc; err != nil || used > largeBytes/2 {
				t.Errorf("a backup of %d bytes allocates %d: %v", largeBytes, used, err)
			}
		})
	}
}

func TestStartRemovesOnlySpillsOfACrash(t *testing.T) {
	dir := t.TempDir()
	stays := map[string]bool{"capture-123.tmp": false, "capture-mine.tmp": true}
	for name := range stays {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	fs, _ := wal.Dir(dir)
	startLarge(t, fs)
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
