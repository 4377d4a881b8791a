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
	// formatVersion is the version of every record that is written. Open migrates the formats of
	// earlier releases (migrate.go) and refuses all others.
	formatVersion = 9
	// headerSize is the length of a record's header in bytes: magic, version, body length, durable
	// length of the file, offset of the record, body checksum and header checksum.
	headerSize = 32
	// chunk is the size in bytes at which a record is full. Further entries go into another record.
	chunk = 1 << 20
	// maxBody is the longest valid body, in bytes.
	maxBody = 1<<31 - 1
)

var (
	magic      = [3]byte{'M', 'R', 'L'}
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// composer encodes records in a buffer that will be written at a known offset of a file.
type composer struct {
	generation uint64
	base       int64 // the file offset of the buffer
	synced     int64 // how much of the file is durable
	buffer     []byte
}

// begin reserves space for a header, and returns the record's offset in the buffer.
func (c *composer) begin() int {
	start := len(c.buffer)
	c.buffer = append(c.buffer, make([]byte, headerSize)...)
	return start
}

// end fills in the header of the last record in the buffer.
func (c *composer) end(start int) {
	h, body := c.buffer[start:start+headerSize], c.buffer[start+headerSize:]
	copy(h, magic[:])
	h[3] = formatVersion
	binary.LittleEndian.PutUint32(h[4:], uint32(len(body)))
	binary.LittleEndian.PutUint64(h[8:], uint64(c.synced))
	binary.LittleEndian.PutUint64(h[16:], uint64(c.base)+uint64(start))
	binary.LittleEndian.PutUint32(h[24:], crc32.Checksum(body, castagnoli))
	binary.LittleEndian.PutUint32(h[28:], headerSum(h, c.generation))
}

// headerSum returns the checksum of a header. It covers the generation number, so that stale disk
// blocks of another file are not mistaken for records.
func headerSum(h []byte, generation uint64) uint32 {
	var salt [8]byte
	binary.LittleEndian.PutUint64(salt[:], generation)
	return crc32.Update(crc32.Checksum(h[:28], castagnoli), castagnoli, salt[:])
}

// header is a decoded record header.
type header struct {
	length int64
	synced int64
	sum    uint32
}

// errVersion means that a record has an unsupported format version.
var errVersion = fmt.Errorf(
	"this program reads versions %d, %d, %d and %d; use the one that wrote it",
	format2, format7, format8, formatVersion)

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

// movedError means that a record is not at the offset where it was written. No crash causes that:
// bytes have been removed from the file, or inserted.
type movedError struct{ at, from int64 }

func (e movedError) Error() string {
	return fmt.Sprintf("the record at byte %d was written at byte %d: bytes were removed from the file or inserted",
		e.at, e.from)
}

// parseHeader reads a header. The error says what is wrong with it.
func parseHeader(h []byte, l layout, offset int64) (header, error) {
	switch {
	case !bytes.Equal(h[:3], magic[:]):
		return header{}, errors.New("no record begins here")
	case l.version == format2:
		return parseHeader2(h, l.generation, offset)
	case h[3] != l.version && offset == 0: // checked first: its header layout may differ
		return header{}, unknownVersion(h, l.generation)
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

// unknownVersion returns the error for a first header with an unsupported version. If its checksum
// fits a supported one, the version is damaged.
func unknownVersion(h []byte, generation uint64) error {
	repaired := bytes.Clone(h)
	for _, version := range []byte{format7, format8, formatVersion} {
		repaired[3] = version
		if binary.LittleEndian.Uint32(h[28:]) == headerSum(repaired, generation) {
			return fmt.Errorf("the format version has changed from %d to %d", version, h[3])
		}
	}
	return fmt.Errorf("format version %d: %w", h[3], errVersion)
}

// readRecord reads the record at an offset of a file, into buffer if it fits. It returns io.EOF at
// the end of the file, and a readFailure for an I/O error. Any other error says why the bytes are
// not a valid record.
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

// readFailure is an I/O error. It is no evidence about the contents of the file.
type readFailure struct{ error }

func (e readFailure) Unwrap() error { return e.error }

// window is how many bytes a search reads at a time.
const window = 1 << 16

// search calls found for every intact record that starts at or after from, at any offset, until
// found returns false. It returns a movedError if a record is not at its own offset.
func search(f io.ReaderAt, size int64, l layout, from int64, found func(offset int64, h header, body []byte) bool) error {
	raw := make([]byte, window)
	for from < size {
		part := raw[:min(window, size-from)]
		if _, err := f.ReadAt(part, from); err != nil {
			return readFailure{err}
		}
		for i := 0; ; i++ {
			next := bytes.Index(part[i:], magic[:])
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
		from += window - int64(len(magic)-1) // the magic may span two windows
	}
	return nil
}
