package capture

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

const (
	// spillBuffer is how much of a stream stays in memory. A smaller state needs no file.
	spillBuffer = 1 << 20
	// A file takes minSpillFile bytes, or a spillShare-th of the stream so far if that is more.
	// Each file is freed once it has been read, so the stream and its next copy, such as a
	// snapshot, together take little more space than one of them.
	minSpillFile = 16 << 20
	spillShare   = 8
	// logReserve is the space that a spill leaves on a disk, because the log may be there.
	logReserve = 64 << 20
)

// spillPattern is the name of a spill's file for os.CreateTemp, and spillName matches the result.
const spillPattern = "capture-*.tmp"

var spillName = regexp.MustCompile(`^capture-[0-9]+\.tmp$`)

var errNoRoom = errors.New("the disk is almost full")

// spill keeps a stream that need not fit in memory, in temporary files. What one directory does not
// take goes to the next, and after the last stays in memory: a program must not fail for want of a
// temporary directory.
type spill struct {
	dirs  []string // those that have not failed; "" is the system's temporary directory
	free  func(*os.File) int64
	size  int64
	files []*spillFile
	last  *spillFile // the one that takes the next bytes, or nil
	tail  []byte     // follows the files
}

type spillFile struct {
	*os.File
	size     int64
	isListed bool // it could not be removed while it is open, as on Windows
}

// newSpill returns a spill that prefers a directory, which may be "", to the temporary one.
func newSpill(dir string) *spill {
	return &spill{dirs: slices.Compact([]string{dir, ""}), free: freeBytes}
}

// Write implements io.Writer. It never fails.
func (s *spill) Write(b []byte) (int, error) {
	s.size += int64(len(b))
	s.tail = append(s.tail, b...)
	for len(s.tail) >= spillBuffer && len(s.dirs) > 0 {
		if s.flush() != nil {
			s.dirs, s.last = s.dirs[1:], nil
		}
	}
	return len(b), nil
}

func (s *spill) flush() error {
	if s.last == nil || s.last.size >= max(minSpillFile, s.size/spillShare) {
		f, err := os.CreateTemp(s.dirs[0], spillPattern)
		if err != nil {
			return err
		}
		// Without a name, the file does not outlast the process.
		s.last = &spillFile{File: f, isListed: os.Remove(f.Name()) != nil}
		s.files = append(s.files, s.last)
	}
	// While a snapshot copies the largest file, both are on the disk.
	if s.free(s.last.File)-int64(len(s.tail)) < logReserve+s.size/spillShare {
		return errNoRoom
	}
	if _, err := s.last.Write(s.tail); err != nil {
		s.takeBack() // a quota does not show as free space, and the log may be waiting
		return err
	}
	s.last.size, s.tail = s.last.size+int64(len(s.tail)), s.tail[:0]
	return nil
}

// takeBack moves the last files into memory, until it has freed minSpillFile bytes or cannot read.
func (s *spill) takeBack() {
	for freed := int64(0); freed < minSpillFile && len(s.files) > 0; {
		last := s.files[len(s.files)-1]
		head := make([]byte, last.size)
		if _, err := last.ReadAt(head, 0); err != nil {
			return
		}
		last.close()
		s.files, s.tail = s.files[:len(s.files)-1], append(head, s.tail...)
		freed += last.size
	}
}

// drain writes the stream, and frees it.
func (s *spill) drain(w io.Writer) error {
	defer s.close()
	for len(s.files) > 0 {
		f := s.files[0]
		if _, err := io.CopyN(w, io.NewSectionReader(f, 0, f.size), f.size); err != nil {
			return err
		}
		f.close()
		s.files = s.files[1:]
	}
	_, err := w.Write(s.tail)
	return err
}

func (s *spill) close() {
	for _, f := range s.files {
		f.close()
	}
	s.files, s.tail = nil, nil
}

func (f *spillFile) close() {
	_ = f.Close()
	if f.isListed {
		_ = os.Remove(f.Name())
	}
}

// RemoveSpills removes the files that a crash has left between their creation and their removal.
func RemoveSpills(dir string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if spillName.MatchString(entry.Name()) {
			_ = os.Remove(filepath.Join(dir, entry.Name()))
		}
	}
}
