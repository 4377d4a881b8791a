package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

const (
	// formatVersion stands in every record that is written. Open migrates the formats of earlier
	// releases (migrate.go) and refuses all others.
	formatVersion = 8
	// headerSize is the length in bytes of what stands before the body of a record: mark, version,
	// length of the body, how much of the file was durable, where the record begins, checksum of
	// the body, checksum of the header.
	headerSize = 32
	// chunk is the length in bytes from which a record takes no further entry: what does not fit
	// follows in another.
	chunk = 1 << 20
	// maxBody is the longest body in bytes that is believed.
	maxBody = 1<<31 - 1
)

var (
	mark       = [3]byte{'M', 'R', 'L'}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// composer builds records that are to stand in a file from some offset on.
type composer struct {
	generation uint64
	base       int64 // where the buffer will stand in the file
	synced     int64 // how much of the file is durable
	buffer     []byte
}

// begin leaves room for a header, and returns where the record begins in the buffer.
func (c *composer) begin() int {
	start := len(c.buffer)
	c.buffer = append(c.buffer, make([]byte, headerSize)...)
	return start
}

// end fills in the header of the record that ends with the buffer.
func (c *composer) end(start int) {
	h, body := c.buffer[start:start+headerSize], c.buffer[start+headerSize:]
	copy(h, mark[:])
	h[3] = formatVersion
	binary.LittleEndian.PutUint32(h[4:], uint32(len(body)))
	binary.LittleEndian.PutUint64(h[8:], uint64(c.synced))
	binary.LittleEndian.PutUint64(h[16:], uint64(c.base)+uint64(start))
	binary.LittleEndian.PutUint32(h[24:], crc32.Checksum(body, castagnoli))
	binary.LittleEndian.PutUint32(h[28:], headerSum(h, c.generation))
}

// headerSum is the checksum of a header in its generation: what a disk has kept of another file is
// no record.
func headerSum(h []byte, generation uint64) uint32 {
	var salt [8]byte
	binary.LittleEndian.PutUint64(salt[:], generation)
	return crc32.Update(crc32.Checksum(h[:28], castagnoli), castagnoli, salt[:])
}

// header is the header of a record, read.
type header struct {
	length int64
	synced int64
	sum    uint32
}

// errVersion says that a record is sound and not for us.
var errVersion = fmt.Errorf("this program reads versions %d, %d and %d; use the one that wrote it",
	format2, format7, formatVersion)

// layout says how the records of one file are read.
type layout struct {
	version    byte
	generation uint64
}

// headerSize returns the length of a header in bytes.
func (l layout) headerSize() int64 {
	if l.version == format2 {
		return headerSize2
	}
	return headerSize
}

// movedError says that a record does not stand where it was written. No crash does that: something
// has been cut out of the file, or put into it.
type movedError struct{ at, from int64 }

func (e movedError) Error() string {
	return fmt.Sprintf("the record at byte %d was written at byte %d: something was cut out of the file or put into it", e.at, e.from)
}

// parseHeader reads a header. The error says what is wrong with it.
func parseHeader(h []byte, l layout, offset int64) (header, error) {
	switch {
	case !bytes.Equal(h[:3], mark[:]):
		return header{}, errors.New("no record begins here")
	case l.version == format2:
		return parseHeader2(h, l.generation, offset)
	case h[3] != l.version && offset == 0: // whatever else stands where in it
		return header{}, fmt.Errorf("format version %d: %w", h[3], errVersion)
	case binary.LittleEndian.Uint32(h[28:]) != headerSum(h, l.generation):
		return header{}, errors.New("the checksum of a header is wrong")
	case h[3] != l.version:
		return header{}, fmt.Errorf("format version %d: %w", h[3], errVersion)
	}
	if from := int64(binary.LittleEndian.Uint64(h[16:])); from != offset {
		return header{}, movedError{offset, from}
	}
	return header{
		length: int64(binary.LittleEndian.Uint32(h[4:])), synced: int64(binary.LittleEndian.Uint64(h[8:])), sum: binary.LittleEndian.Uint32(h[24:]),
	}, nil
}

// readRecord reads the record at an offset of a file, into buffer if it fits. io.EOF says that the
// file ends there; any other error says why there is no record, or comes from the file
// (readFailure).
func readRecord(f io.ReaderAt, size int64, l layout, offset int64, buffer []byte) (header, []byte, error) {
	if offset == size {
		return header{}, buffer, io.EOF
	}
	if size-offset < l.headerSize() {
		return header{}, buffer, errors.New("the file ends within a header")
	}
	raw := make([]byte, l.headerSize())
	if _, err := f.ReadAt(raw, offset); err != nil {
		return header{}, buffer, readFailure{err}
	}
	h, err := parseHeader(raw, l, offset)
	if err != nil {
		return h, buffer, err
	}
	if h.length > maxBody || h.length > size-offset-l.headerSize() {
		return h, buffer, errors.New("the file ends within a record")
	}
	if int64(cap(buffer)) < h.length {
		buffer = make([]byte, h.length)
	}
	buffer = buffer[:h.length]
	if _, err := f.ReadAt(buffer, offset+l.headerSize()); err != nil {
		return h, buffer, readFailure{err}
	}
	if crc32.Checksum(buffer, castagnoli) != h.sum {
		return h, buffer, errors.New("the checksum of a record is wrong")
	}
	return h, buffer, nil
}

// readFailure is an error of the file system, which says nothing about what is in the file.
type readFailure struct{ error }

func (e readFailure) Unwrap() error { return e.error }

// window is how many bytes a search reads at a time.
const window = 1 << 16

// search calls found for every sound record behind a bad place, wherever it begins, until found
// returns false. The error is a movedError if a record does not stand where it belongs.
func search(f io.ReaderAt, size int64, l layout, from int64, found func(offset int64, h header, body []byte) bool) error {
	raw := make([]byte, window)
	for from < size {
		part := raw[:min(window, size-from)]
		if _, err := f.ReadAt(part, from); err != nil {
			return readFailure{err}
		}
		for i := 0; ; i++ {
			next := bytes.Index(part[i:], mark[:])
			if next < 0 {
				break
			}
			i += next
			h, body, err := readRecord(f, size, l, from+int64(i), nil)
			if err == nil && !found(from+int64(i), h, body) {
				return nil
			}
			if errors.As(err, &movedError{}) || errors.As(err, &readFailure{}) {
				return err
			}
		}
		if size-from <= window {
			return nil
		}
		from += window - int64(len(mark)-1) // a mark may stand across two windows
	}
	return nil
}
