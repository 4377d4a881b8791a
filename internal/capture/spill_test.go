package capture

import (
	"bytes"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestSpillReturnsItsStream(t *testing.T) {
	stream := make([]byte, minSpillFile+3*spillBuffer+5)
	_, _ = rand.NewChaCha8([32]byte{}).Read(stream)
	for _, disk := range []string{"sound", "missing", "fails midway"} {
		dir := t.TempDir()
		s := &spill{dirs: []string{dir}, free: freeBytes}
		if disk == "missing" {
			s.dirs[0] = filepath.Join(dir, "missing")
		}
		for chunk := range slices.Chunk(stream, 10_000) {
			if _, _ = s.Write(chunk); disk == "fails midway" && len(s.files) > 0 {
				s.dirs = []string{filepath.Join(dir, "missing")}
			}
		}
		if disk == "sound" && (len(s.files) != 2 || cap(s.tail) > 2*spillBuffer) {
			t.Errorf("%d files, and %d bytes in memory", len(s.files), cap(s.tail))
		}
		var got bytes.Buffer
		if err := s.drain(&got); err != nil || !bytes.Equal(got.Bytes(), stream) {
			t.Errorf("%s: got %d bytes of %d: %v", disk, got.Len(), len(stream), err)
		}
		if left, _ := os.ReadDir(dir); len(left) > 0 {
			t.Errorf("%s: %v are left", disk, left)
		}
	}
}

// The log's disk has room for seven chunks and an eighth of the stream, besides the reserve.
func TestSpillLeavesRoomForTheLog(t *testing.T) {
	logDir := t.TempDir()
	t.Setenv("TMPDIR", t.TempDir())
	s := newSpill(logDir)
	besideLog := func() (size int64) {
		for _, f := range s.files {
			if filepath.Dir(f.Name()) == logDir {
				size += f.size
			}
		}
		return size
	}
	s.free = func(f *os.File) int64 {
		if filepath.Dir(f.Name()) == logDir {
			return logReserve + 8*spillBuffer - besideLog()
		}
		return math.MaxInt64
	}
	var stream, got bytes.Buffer
	for i := range byte(12) {
		_, _ = io.MultiWriter(s, &stream).Write(bytes.Repeat([]byte{i}, spillBuffer))
	}
	if besideLog() != 7*spillBuffer || len(s.tail) > 0 {
		t.Errorf("%d bytes are beside the log, and %d in memory", besideLog(), len(s.tail))
	}
	if err := s.drain(&got); err != nil || !bytes.Equal(got.Bytes(), stream.Bytes()) {
		t.Errorf("got %d bytes of %d: %v", got.Len(), stream.Len(), err)
	}
}

// The file at which the disk is found full may be too small to free any space.
func TestFullDiskGetsItsSpaceBack(t *testing.T) {
	s := &spill{dirs: []string{""}, free: freeBytes}
	for _, text := range []string{"first", "."} {
		path := filepath.Join(t.TempDir(), "full")
		_ = os.WriteFile(path, []byte(text), 0o600)
		readOnly, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		s.last = &spillFile{File: readOnly, size: int64(len(text))}
		s.files = append(s.files, s.last)
	}
	_, _ = s.Write(make([]byte, spillBuffer))
	if len(s.files) > 0 || len(s.tail) != 6+spillBuffer || string(s.tail[:6]) != "first." {
		t.Errorf("%d files, and %d bytes in memory", len(s.files), len(s.tail))
	}
}
