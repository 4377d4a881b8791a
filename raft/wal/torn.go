package wal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"
)

// After a crash, no later record says whether the last batch was synced, and so acknowledged. Its
// own bytes do: what a crash has kept from the disk reads as zeros, or lies beyond the end of the
// file. That is the start of a write, its end, or whole sectors. A bad record without such a gap is
// damaged.
//
// A record may have zeros of its own in those places. An end mark then follows it: a batch without
// entries, which shows that the write went on, and says how many sectors were zero.

// sector is the smallest unit that a disk writes as a whole, in bytes.
const sector = 512

var zeroSector [sector]byte

// zeroSectors counts the sectors that hold only zeros, within the bytes at an offset of a file.
func zeroSectors(b []byte, offset int64) (count uint64) {
	for at := int(-offset & (sector - 1)); at+sector <= len(b); at += sector {
		if bytes.Equal(b[at:at+sector], zeroSector[:]) {
			count++
		}
	}
	return count
}

// markEnd follows the buffer's last record with an end mark, if one flipped bit could make it look
// torn. A mark repeats the state, so the caller may also ask for one as a second copy of that.
func (c *composer) markEnd(start int, s state, always bool) {
	record := c.buffer[start:]
	zeros := zeroSectors(record, c.base+int64(start))
	if !always && zeros == 0 && bits.OnesCount8(record[len(record)-1]) > 1 {
		return
	}
	at := c.beginBatch(s)
	c.buffer = binary.AppendUvarint(c.buffer, zeros) // in place of the index of the first entry
	c.end(at)
}

// mayBeTorn reports whether a crash can have left the bad record that follows the intact ones.
func (c *contents) mayBeTorn(f io.ReaderAt) (bool, error) {
	start, err := c.readPadded(f, c.end, c.headerSize()+1)
	if err != nil {
		return false, err
	}
	if start[0] == 0 || start[c.headerSize()] == 0 { // neither the magic nor a kind is zero
		return true, nil
	}
	h, err := parseHeader(start, c.layout, c.end)
	if err != nil {
		return false, nil
	}
	length := c.headerSize() + h.length
	if c.end+length > c.size {
		return true, nil
	}
	record, err := c.readPadded(f, c.end, length+1)
	if err != nil {
		return false, err
	}
	written, err := c.markedZeros(f, c.end+length)
	lacksSector := zeroSectors(record[:length], c.end) > written
	lacksEnd := record[length-1] == 0 && record[length] == 0
	return lacksSector || lacksEnd, err
}

// markedZeros returns the number in the end mark at an offset, or zero if there is none.
func (c *contents) markedZeros(f io.ReaderAt, offset int64) (uint64, error) {
	_, body, err := readRecord(f, c.size, c.layout, offset, nil)
	if errors.As(err, &readFailure{}) {
		return 0, err
	}
	if err != nil {
		return 0, nil
	}
	p := newParser(body)
	p.kind()
	p.state(c.version)
	if zeros := p.uvarint(); len(p.rest) == 0 {
		return zeros, nil
	}
	return 0, nil
}

// readPadded reads a range of the file. What lies beyond its end reads as zeros.
func (c *contents) readPadded(f io.ReaderAt, offset, length int64) ([]byte, error) {
	b := make([]byte, length)
	_, err := f.ReadAt(b[:min(length, c.size-offset)], offset)
	return b, err
}
