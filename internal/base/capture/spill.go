package capture

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	// spillBuffer is how much of a stream stays in memory. A smaller state needs no file.
	spillBuffer = 1 << 20
	// A file takes minSpillFile bytes, or a spillShare-th of the stream so far if that is more.
	// Each file is freed once it has been read, so the stream and its next copy, such as a
	// snapshot, together take little more space than one of them.
	minSpillFile = 16 << 20
	spillShare   = 64
	// logReserve is the space that a spill leaves on a disk, because the log may be there.
	logReserve = 48 << 20
	// drainBuffer is the most that drain writes at once.
	drainBuffer = 256 << 10
)

var errNoRoom = errors.New("the disk is almost full")

// spill keeps a stream that need not fit in memory, in temporary files. What one directory does not
// take goes to the next, and after the last stays in memory: a program must not fail for want of a
// temporary directory.
//
// One goroutine writes the stream, and then one drains it. Any other may move its files meanwhile.
type spill struct {
	all    *Spills
	places []*place
	size   atomic.Int64
	tail   []byte // follows the chain

	mu    sync.Mutex
	chain chain
}

// place is a directory for the files of a spill.
type place struct {
	dir   string
	files atomic.Int32
}

// chain is a sequence of parts.
type chain struct {
	parts []*part
	place int // of the next bytes, as an index of spill.places; the one after the last is memory
}

// part is a piece of the stream, in a file or in memory.
type part struct {
	io.ReaderAt
	read, size int64
	place      int      // as in chain
	file       *os.File // nil in memory
	isListed   bool     // the file could not be removed while it is open, as on Windows
}

// fileBytes returns the size at which a file is complete.
func (s *spill) fileBytes() int64 { return max(minSpillFile, s.size.Load()/spillShare) }

// reserve returns the free space below which the spill gives way. A large file takes long to move.
func (s *spill) reserve() int64 { return logReserve + s.fileBytes() - minSpillFile }

// Write implements io.Writer. It never fails.
func (s *spill) Write(b []byte) (int, error) {
	s.size.Add(int64(len(b)))
	for piece := range slices.Chunk(b, spillBuffer) {
		if s.tail = append(s.tail, piece...); len(s.tail) >= spillBuffer {
			s.flush()
		}
	}
	return len(b), nil
}

func (s *spill) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.add(&s.chain, s.tail)
	s.tail = s.tail[:0]
}

// add copies bytes to the end of a chain, in the first place that takes them.
func (s *spill) add(c *chain, b []byte) {
	var err error
	for ; c.place < len(s.places); c.place++ {
		if err = s.addToFile(c, b); err == nil {
			return
		}
	}
	s.all.warnOfMemory(cmp.Or(err, errNoRoom))
	inMemory := &part{ReaderAt: bytes.NewReader(bytes.Clone(b)), size: int64(len(b)), place: c.place}
	c.parts = append(c.parts, inMemory)
}

func (s *spill) addToFile(c *chain, b []byte) error {
	at := s.places[c.place]
	// While a snapshot copies a file, both are on the disk, and the spill should not give way then.
	if s.all.freeIn(at)-int64(len(b)) < s.reserve()+s.fileBytes() {
		return fmt.Errorf("%s: %w", at.dir, errNoRoom)
	}
	last, err := s.lastFile(c)
	if err != nil {
		return err
	}
	if _, err := last.file.WriteAt(b, last.size); err != nil {
		// A quota does not show as a lack of free space, and the log may be waiting.
		for freed := int64(0); freed < minSpillFile; {
			size, ok := s.moveLast(c, c.place)
			if !ok {
				break
			}
			freed += size
		}
		return err
	}
	last.size += int64(len(b))
	return nil
}

// lastFile returns the part that takes the next bytes of a chain, which it may have to create.
func (s *spill) lastFile(c *chain) (*part, error) {
	if len(c.parts) > 0 {
		if last := c.parts[len(c.parts)-1]; last.place == c.place && last.size < s.fileBytes() {
			return last, nil
		}
	}
	f, err := os.CreateTemp(s.places[c.place].dir, spillPattern)
	if err != nil {
		return nil, err
	}
	// Without a name, the file does not outlast the process.
	last := &part{ReaderAt: f, file: f, place: c.place, isListed: os.Remove(f.Name()) != nil}
	c.parts = append(c.parts, last)
	s.places[c.place].files.Add(1)
	return last, nil
}

// vacate moves one file out of a place, and reports whether it has.
func (s *spill) vacate(place int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, ok := s.moveLast(&s.chain, place)
	return ok
}

// moveLast moves the last file that a chain has in a place to the later places, and returns its
// size. It takes the last one, because drain frees the first ones sooner. It fails if there is
// none, or if the file cannot be read.
func (s *spill) moveLast(c *chain, place int) (size int64, ok bool) {
	for i, p := range slices.Backward(c.parts) {
		if p.place != place {
			continue
		}
		moved, buffer := chain{place: place + 1}, make([]byte, spillBuffer)
		for at := p.read; at < p.size; at += spillBuffer {
			piece := buffer[:min(spillBuffer, p.size-at)]
			if _, err := p.ReadAt(piece, at); err != nil {
				s.free(moved.parts...)
				return 0, false
			}
			s.add(&moved, piece)
		}
		s.free(p)
		c.parts = slices.Replace(c.parts, i, i+1, moved.parts...)
		return p.size, true
	}
	return 0, false
}

// drain writes the stream, and frees it. It holds no lock while it writes, because w may wait for a
// slow reader, or make room on the disk.
func (s *spill) drain(w io.Writer) error {
	defer s.close()
	for buffer := make([]byte, min(s.size.Load(), drainBuffer)); ; {
		piece, err := s.take(buffer)
		if err == io.EOF {
			_, err = w.Write(s.tail)
			return err
		}
		if err == nil {
			_, err = w.Write(piece)
		}
		if err != nil {
			return err
		}
	}
}

// take removes the first bytes of the parts, and returns them in buffer. At their end, it returns
// io.EOF.
func (s *spill) take(buffer []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &s.chain
	if len(c.parts) == 0 {
		return nil, io.EOF
	}
	first := c.parts[0]
	piece := buffer[:min(int64(len(buffer)), first.size-first.read)]
	if _, err := first.ReadAt(piece, first.read); err != nil {
		return nil, fmt.Errorf("read a temporary file: %w", err)
	}
	if first.read += int64(len(piece)); first.read == first.size {
		s.free(first)
		c.parts[0], c.parts = nil, c.parts[1:]
	}
	return piece, nil
}

func (s *spill) close() {
	s.all.end(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.free(s.chain.parts...)
	s.chain.parts, s.tail = nil, nil
}

// free closes the files of some parts.
func (s *spill) free(parts ...*part) {
	for _, p := range parts {
		if p.file == nil {
			continue
		}
		_ = p.file.Close()
		if p.isListed {
			_ = os.Remove(p.file.Name())
		}
		s.places[p.place].files.Add(-1)
	}
}
