package capture

import (
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"weak"
)

// A spill only borrows the space on a disk. How much the log and the next snapshot will need is
// unknown when it begins, and the reader of a backup may hold it for hours. So their writers call
// MakeRoom before each write, and the spills then move their files to the next place.

// Spills are those of one Source. The zero value spills into the system's temporary directory. The
// fields must be set before the first capture, and the methods may be called by any goroutine.
type Spills struct {
	// Dir is where a large stream is spilled first, before the system's temporary directory.
	Dir string
	// Log gets a warning when a spill has to use the memory. It may be nil.
	Log *slog.Logger

	free   func(dir string) int64 // nil is freeBytes
	warned atomic.Bool

	mu sync.Mutex
	// The garbage collector closes the files of a backup that is never read.
	live []weak.Pointer[spill]
}

// begin returns a new spill.
func (all *Spills) begin() *spill {
	s := &spill{all: all}
	for _, dir := range slices.Compact([]string{all.Dir, os.TempDir()}) {
		if dir != "" {
			s.places = append(s.places, &place{dir: dir})
		}
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	all.live = append(all.live, weak.Make(s))
	return s
}

// end forgets a spill, and those that have been dropped.
func (all *Spills) end(ended *spill) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.live = slices.DeleteFunc(all.live, func(p weak.Pointer[spill]) bool {
		s := p.Value()
		return s == nil || s == ended
	})
}

func (all *Spills) list() (spills []*spill) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, p := range all.live {
		if s := p.Value(); s != nil {
			spills = append(spills, s)
		}
	}
	return spills
}

// MakeRoom moves files off each disk that is almost full, until it no longer is. It waits only if
// there are files to move.
func (all *Spills) MakeRoom() {
	for _, s := range all.list() {
		for i, p := range s.places {
			for p.files.Load() > 0 && all.freeIn(p) < s.reserve() && s.vacate(i) {
			}
		}
	}
}

// Yield follows a write that has found the disk full, which under a quota does not show as a lack
// of free space. It moves one file, or with wholly set all files, from the first directory on that
// disk that has any to the next place. It reports whether it has moved one.
func (all *Spills) Yield(wholly bool) (moved bool) {
	for _, s := range all.list() {
		first := slices.IndexFunc(s.places, func(p *place) bool {
			return p.files.Load() > 0 && isSameDisk(p.dir, s.places[0].dir)
		})
		for first >= 0 && s.vacate(first) {
			moved = true
			if !wholly {
				return true
			}
		}
	}
	return moved
}

func (all *Spills) freeIn(p *place) int64 {
	if all.free != nil {
		return all.free(p.dir)
	}
	return freeBytes(p.dir)
}

// warnOfMemory logs, once, that no directory takes a spill.
func (all *Spills) warnOfMemory(cause error) {
	if all.Log != nil && !all.warned.Swap(true) {
		all.Log.Warn("a large stream of the state is kept in memory, because no disk takes it: "+
			"set TMPDIR to a directory with room for it", "error", cause)
	}
}

// spillPattern is the name of a spill's file for os.CreateTemp, and spillName matches the result.
const spillPattern = "capture-*.tmp"

var spillName = regexp.MustCompile(`^capture-[0-9]+\.tmp$`)

// RemoveSpills removes the files that a crash has left between their creation and their removal.
func RemoveSpills(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if spillName.MatchString(entry.Name()) {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}
