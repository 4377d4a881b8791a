package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// blockSize is the unit in which an image leaves out the holes of a file.
const blockSize = 64 << 10

var errTooLarge = fmt.Errorf("its directory has more than %d MiB or %d files; "+
	"let the node store less, or use kill instead of power-cut", MaxBytes>>20, MaxFiles)

// A log often has preallocated zeros. Reading them into one buffer is faster than storing them.
var (
	buffers = sync.Pool{New: func() any { return new([blockSize]byte) }}
	zeros   [blockSize]byte
)

// image is a copy of a file. Its zero value is that of an empty file.
type image struct {
	size   int64
	blocks map[int64][]byte // by offset, without those of zeros; only the last may be short
	bytes  int64            // of the file that are not in holes
}

// update makes the image a copy of a file, unless that has more data than a limit. It reuses the
// memory of the earlier copy. The image is of no use after an error.
func (m *image) update(f *os.File, limit int64) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	earlier := m.blocks
	*m = image{size: size, blocks: make(map[int64][]byte, len(earlier))}
	buffer := buffers.Get().(*[blockSize]byte)
	defer buffers.Put(buffer)
	for at := range blocksWithData(f, size) {
		length := min(blockSize, size-at)
		if m.bytes += length; m.bytes > limit {
			return errTooLarge
		}
		n, err := f.ReadAt(buffer[:length], at)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if block := buffer[:n]; n < blockSize || !bytes.Equal(block, zeros[:]) {
			m.blocks[at] = append(earlier[at][:0], block...)
		}
		if int64(n) < length { // another thread has truncated the file meanwhile
			m.size = at + int64(n)
			break
		}
	}
	return nil
}

// blocksWithData yields the offsets of the blocks that are not entirely in a hole.
func blocksWithData(f *os.File, size int64) iter.Seq[int64] {
	return func(yield func(int64) bool) {
		for at := nextData(f, 0, size); at < size; at = nextData(f, at, size) {
			hole, err := f.Seek(at, unix.SEEK_HOLE)
			if err != nil {
				hole = size
			}
			end := min(max(hole, at+1), size)
			for at -= at % blockSize; at < end; at += blockSize {
				if !yield(at) {
					return
				}
			}
		}
	}
}

// nextData returns the first offset from some offset on that is not in a hole, or else the size.
func nextData(f *os.File, from, size int64) int64 {
	at, err := f.Seek(from, unix.SEEK_DATA)
	switch {
	case errors.Is(err, unix.ENXIO):
		return size
	case err != nil: // the file system knows no holes
		return from
	}
	return at
}

// writeTo makes a file a copy of the image.
func (m *image) writeTo(f *os.File) error {
	if err := f.Truncate(0); err != nil {
		return err
	}
	for at, block := range m.blocks {
		if _, err := f.WriteAt(block, at); err != nil {
			return err
		}
	}
	return f.Truncate(m.size)
}

// difference counts the bytes that differ between two images, or that only one of them has.
func difference(one, other *image) (count int64) {
	shared := min(one.size, other.size)
	compare := func(at int64, a, b []byte) {
		for i := range max(len(a), len(b)) {
			if at+int64(i) >= shared || byteAt(a, i) != byteAt(b, i) {
				count++
			}
		}
	}
	for at, block := range one.blocks {
		if string(block) != string(other.blocks[at]) {
			compare(at, block, other.blocks[at])
		}
	}
	for at, block := range other.blocks {
		if _, isCompared := one.blocks[at]; !isCompared {
			compare(at, block, nil)
		}
	}
	return count
}

func byteAt(block []byte, i int) byte {
	if i < len(block) {
		return block[i]
	}
	return 0
}
