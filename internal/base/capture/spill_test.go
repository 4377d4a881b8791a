package capture

import (
	"bytes"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
)

// stream fills one file, and a part of a second.
var stream = sync.OnceValue(func() []byte {
	b := make([]byte, minSpillFile+3*spillBuffer+5)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
})

// The indices of the places of a spill.
const besideLog, inTemporary, inMemory = 0, 1, 2

// testSpill is a spill whose log's disk has a given free space, less what the spill takes.
type testSpill struct {
	*spill
	t    *testing.T
	room int64
	log  strings.Builder
}

func newTestSpill(t *testing.T, hasTemporary bool) *testSpill {
	s, logDir, temporary := &testSpill{t: t, room: math.MaxInt64}, t.TempDir(), t.TempDir()
	if !hasTemporary {
		temporary = filepath.Join(temporary, "missing")
	}
	t.Setenv("TMPDIR", temporary)
	all := &Spills{Dir: logDir, Log: slog.New(slog.NewTextHandler(&s.log, nil))}
	all.free = func(dir string) int64 {
		if dir == logDir {
			return s.room - s.bytesIn(besideLog)
		}
		return math.MaxInt64
	}
	s.spill = all.begin()
	return s
}

func (s *testSpill) bytesIn(place int) (size int64) {
	for _, p := range s.chain.parts {
		if p.place == place {
			size += p.size
		}
	}
	return size
}

// want checks how many MiB are in each place, and that a warning accompanies those in memory.
func (s *testSpill) want(mebibytes ...int64) {
	s.t.Helper()
	got := []int64{s.bytesIn(besideLog) >> 20, s.bytesIn(inTemporary) >> 20, s.bytesIn(inMemory) >> 20}
	if !slices.Equal(got, mebibytes) || len(s.tail) >= spillBuffer {
		s.t.Errorf("the places have %d MiB, want %d; the tail has %d bytes", got, mebibytes, len(s.tail))
	}
	if warnings := strings.Count(s.log.String(), "TMPDIR"); warnings != int(min(got[inMemory], 1)) {
		s.t.Errorf("%d MiB are in memory, and the log has %q", got[inMemory], &s.log)
	}
}

// finish drains the spill, and calls between after each piece.
func (s *testSpill) finish(between func()) {
	s.t.Helper()
	var got bytes.Buffer
	got.Grow(len(stream()))
	err := s.drain(writerFunc(func(b []byte) (int, error) { between(); return got.Write(b) }))
	if err != nil || !bytes.Equal(got.Bytes(), stream()) {
		s.t.Errorf("got %d bytes of %d: %v", got.Len(), len(stream()), err)
	}
	for _, p := range s.places {
		if left, _ := os.ReadDir(p.dir); len(left) > 0 || p.files.Load() != 0 {
			s.t.Errorf("%v and %d open files are left", left, p.files.Load())
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

func TestSpillReturnsItsStream(t *testing.T) {
	for _, pieceBytes := range []int{10_000, len(stream())} {
		s := newTestSpill(t, false)
		for piece := range slices.Chunk(stream(), pieceBytes) {
			_, _ = s.Write(piece)
		}
		if s.bytesIn(inMemory) > 0 || len(s.chain.parts) != 2 || cap(s.tail) > 2*spillBuffer {
			t.Errorf("%d parts, and %d bytes in the tail", len(s.chain.parts), cap(s.tail))
		}
		s.finish(func() {})
	}
}

// The log's disk has room for seven pieces, besides the reserve and the copy of one file.
func TestSpillLeavesRoomForTheLog(t *testing.T) {
	for hasTemporary, want := range map[bool][]int64{true: {7, 12, 0}, false: {7, 0, 12}} {
		s := newTestSpill(t, hasTemporary)
		s.room = logReserve + minSpillFile + 7*spillBuffer
		_, _ = s.Write(stream())
		s.want(want...)
		s.finish(func() {})
	}
}

func TestSpillGivesWayAsFarAsNeeded(t *testing.T) {
	s := newTestSpill(t, true)
	_, _ = s.Write(stream())
	for _, step := range []struct{ room, besideLog int64 }{{19, 19}, {18, 16}, {16, 16}, {-5, 0}} {
		s.room = logReserve + step.room<<20
		s.all.MakeRoom()
		s.want(step.besideLog, 19-step.besideLog, 0)
	}
	s.finish(func() {})
}

// The destination may be a snapshot, for which the spill itself gives way.
func TestSpillGivesWayWhileItIsRead(t *testing.T) {
	s, pieces := newTestSpill(t, false), 0
	_, _ = s.Write(stream())
	s.finish(func() {
		if pieces++; pieces == 4<<20/drainBuffer {
			s.room = 0
			s.all.MakeRoom()
			s.want(0, 0, 15)
		}
	})
}

// The file at which a quota is reached may be too small to free any space.
func TestFullDiskGetsItsSpaceBack(t *testing.T) {
	s := newTestSpill(t, true)
	_, _ = s.Write(stream()[:minSpillFile+spillBuffer])
	last := s.chain.parts[1]
	defer last.file.Close()
	readOnly, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	last.file = readOnly
	_, _ = s.Write(stream()[minSpillFile+spillBuffer:])
	s.want(0, 19, 0)
	s.finish(func() {})
}

// The temporary directory of the test is on the log's disk, so a quota may cover both.
func TestSpillYieldsEachDirectoryOnTheFullDisk(t *testing.T) {
	s := newTestSpill(t, true)
	_, _ = s.Write(stream())
	for _, step := range []struct {
		wholly bool
		want   []int64
	}{{false, []int64{16, 3, 0}}, {true, []int64{0, 19, 0}}, {true, []int64{0, 0, 19}}} {
		if !s.all.Yield(step.wholly) {
			t.Error("nothing has moved")
		}
		s.want(step.want...)
	}
	s.finish(func() {})
}

func TestSpillStaysOnAnotherDisk(t *testing.T) {
	s := newTestSpill(t, true)
	s.room = 0
	_, _ = s.Write(stream())
	if s.places[besideLog].dir = "/dev"; s.all.Yield(true) {
		t.Error("the spill has left a disk that is not full")
	}
	s.close()
}

func TestUnreadableFileFailsTheStream(t *testing.T) {
	s := newTestSpill(t, true)
	_, _ = s.Write(stream()[:spillBuffer])
	_ = s.chain.parts[0].file.Truncate(1)
	s.room = 0
	s.all.MakeRoom()
	if err := s.drain(io.Discard); err == nil || s.all.Yield(true) {
		t.Errorf("got %v", err)
	}
}

func TestUnreadSpillIsCollected(t *testing.T) {
	all := &Spills{Dir: t.TempDir()}
	_, _ = all.begin().Write(stream()[:spillBuffer])
	if runtime.GC(); len(all.list()) > 0 {
		t.Error("the list keeps a spill that has no other reference")
	}
}
