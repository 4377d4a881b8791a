package disk

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"os"
	"slices"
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

// image is a copy of a file, and never changes. Its zero value is that of an empty file.
type image struct {
	size   int64
	blocks map[int64][]byte // by offset; what is missing is zeros
	bytes  int64            // of the file that are not in holes
}

// updated returns a copy of a file, unless that has more data than a limit. The copy shares the
// blocks that have not changed since this image.
func (m image) updated(f *os.File, limit int64) (image, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return image{}, err
	}
	next := image{size: size, blocks: make(map[int64][]byte, len(m.blocks))}
	buffer := buffers.Get().(*[blockSize]byte)
	defer buffers.Put(buffer)
	for at := range blocksWithData(f, size) {
		length := min(blockSize, size-at)
		next.bytes += length
		if next.bytes > limit {
			return image{}, errTooLarge
		}
		n, err := f.ReadAt(buffer[:length], at)
		if err != nil && !errors.Is(err, io.EOF) {
			return image{}, err
		}
		if block := buffer[:n]; bytes.Equal(block, m.blocks[at]) {
			next.blocks[at] = m.blocks[at]
		} else if !bytes.Equal(block, zeros[:]) {
			next.blocks[at] = bytes.Clone(block)
		}
		if int64(n) < length { // another thread has truncated the file meanwhile
			next.size = at + int64(n)
			break
		}
	}
	return next, nil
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

// prefix returns the image of a file that is truncated to a size.
func (m image) prefix(size int64) image {
	if size >= m.size {
		return m
	}
	short := image{size: size, blocks: map[int64][]byte{}}
	for at, block := range m.blocks {
		if at < size {
			short.blocks[at] = block[:min(int64(len(block)), size-at)]
		}
	}
	return short
}

// patched returns a later image, but with the contents of this one outside a range of offsets.
func (m image) patched(later image, from, to int64) image {
	blocks := map[int64][]byte{}
	maps.Copy(blocks, later.blocks)
	maps.Copy(blocks, m.blocks)
	for at := range blocks {
		block, newer := m.blocks[at], later.blocks[at]
		first, end := max(from-at, 0), min(to-at, blockSize)
		if first < end && !bytes.Equal(block, newer) {
			block = padded(block)
			copy(block[first:end], padded(newer)[first:])
			block = bytes.TrimRight(block, "\x00")
		}
		blocks[at] = block
	}
	later.blocks = blocks
	return later
}

// padded returns a copy of a block that has the full size.
func padded(block []byte) []byte { return slices.Concat(block, zeros[len(block):]) }

// dataEnd returns the offset after the last byte that is not zero.
func (m image) dataEnd() (end int64) {
	for at, block := range m.blocks {
		if length := len(bytes.TrimRight(block, "\x00")); length > 0 {
			end = max(end, at+int64(length))
		}
	}
	return end
}

// state is what a power cut leaves of a file: its present contents before one offset, its durable
// ones from there to another, and zeros from there to its size.
type state struct{ presentUntil, durableUntil, size int64 }

// whole returns the state that has only the image.
func (m image) whole() state { return state{durableUntil: m.size, size: m.size} }

// writeTo puts a file into a state. The image has its durable contents.
func (m image) writeTo(f *os.File, s state) error {
	if err := f.Truncate(s.presentUntil); err != nil {
		return err
	}
	for at, block := range m.blocks {
		from := max(s.presentUntil, at)
		until := min(s.durableUntil, at+int64(len(block)))
		if from >= until {
			continue
		}
		if _, err := f.WriteAt(block[from-at:until-at], from); err != nil {
			return err
		}
	}
	return f.Truncate(s.size)
}

// span counts some bytes of a file, which lie from first to end.
type span struct{ count, first, end int64 }

// difference returns the bytes that differ between two images, from an offset on. An image
// continues with zeros, so preallocated space does not count.
func difference(one, other *image, from int64) span {
	s := span{first: max(one.size, other.size)}
	compare := func(at int64, a, b []byte) {
		for i := range max(len(a), len(b)) {
			if offset := at + int64(i); offset >= from && byteAt(a, i) != byteAt(b, i) {
				s = span{s.count + 1, min(s.first, offset), max(s.end, offset+1)}
			}
		}
	}
	for at, block := range one.blocks {
		if !bytes.Equal(block, other.blocks[at]) {
			compare(at, block, other.blocks[at])
		}
	}
	for at, block := range other.blocks {
		if _, isCompared := one.blocks[at]; !isCompared {
			compare(at, block, nil)
		}
	}
	return s
}

func byteAt(block []byte, i int) byte {
	if i < len(block) {
		return block[i]
	}
	return 0
}
