package capture

import (
	"io"
	"os"
)

const (
	// spillBuffer is how much of a stream stays in memory. A smaller state needs no file.
	spillBuffer = 1 << 20
	// A file takes minSpillFile bytes, or a spillShare-th of the stream so far if that is more.
	// Each file is freed once it has been read, so the stream and its next copy, such as a
	// snapshot, together take little more space than one of them.
	minSpillFile = 16 << 20
	spillShare   = 8
)

// spill keeps a stream that need not fit in memory, in temporary files. If the disk does not take
// it, the rest stays in memory: a program must not fail for want of a temporary directory.
type spill struct {
	dir        string
	size       int64
	files      []*spillFile
	tail       []byte // follows the files
	diskFailed bool
}

type spillFile struct {
	*os.File
	size     int64
	isListed bool // it could not be removed while it is open, as on Windows
}

// Write implements io.Writer. It never fails.
func (s *spill) Write(b []byte) (int, error) {
	s.size += int64(len(b))
	if s.tail = append(s.tail, b...); len(s.tail) >= spillBuffer && !s.diskFailed {
		s.diskFailed = s.flush() != nil
	}
	return len(b), nil
}

func (s *spill) flush() error {
	if n := len(s.files); n == 0 || s.files[n-1].size >= max(minSpillFile, s.size/spillShare) {
		f, err := os.CreateTemp(s.dir, "capture-*.tmp")
		if err != nil {
			return err
		}
		// Without a name, the file does not outlast the process.
		s.files = append(s.files, &spillFile{File: f, isListed: os.Remove(f.Name()) != nil})
	}
	f := s.files[len(s.files)-1]
	if _, err := f.Write(s.tail); err != nil {
		s.takeBack(f) // the log may be waiting for that space
		return err
	}
	f.size, s.tail = f.size+int64(len(s.tail)), s.tail[:0]
	return nil
}

// takeBack moves the last file into memory, if it can be read.
func (s *spill) takeBack(last *spillFile) {
	head := make([]byte, last.size)
	if _, err := last.ReadAt(head, 0); err == nil {
		last.close()
		s.files, s.tail = s.files[:len(s.files)-1], append(head, s.tail...)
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
