package capture

import (
	"bytes"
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
		s := &spill{dir: dir}
		if disk == "missing" {
			s.dir = filepath.Join(dir, "missing")
		}
		for chunk := range slices.Chunk(stream, 10_000) {
			if _, _ = s.Write(chunk); disk == "fails midway" && len(s.files) > 0 {
				s.dir = filepath.Join(dir, "missing")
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

func TestFullDiskGetsItsSpaceBack(t *testing.T) {
	path := filepath.Join(t.TempDir(), "full")
	_ = os.WriteFile(path, []byte("first"), 0o600)
	readOnly, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	s := &spill{files: []*spillFile{{File: readOnly, size: 5}}}
	_, _ = s.Write(make([]byte, spillBuffer))
	if len(s.files) > 0 || len(s.tail) != 5+spillBuffer || string(s.tail[:5]) != "first" {
		t.Errorf("%d files, and %d bytes in memory", len(s.files), len(s.tail))
	}
}
