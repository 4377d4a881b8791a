package session

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
)

var (
	errMalformed = errors.New("truncated or malformed")
	errForm      = errors.New("not in the form that Snapshot writes")
)

// source is where a snapshot is read from.
type source interface {
	io.Reader
	io.ByteReader
}

// reader reads varints and byte strings. After an error, all reads return zero values. It allocates
// only for bytes that have arrived, so a corrupt count or length cannot cause a huge allocation.
type reader struct {
	from source
	read []byte // everything so far
	err  error
}

func readerOf(b []byte) *reader { return &reader{from: bytes.NewReader(b)} }

// again returns a reader of what this one has read after the version.
func (r *reader) again() *reader { return readerOf(r.read[1:]) }

func (r *reader) fail(err error) {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = errMalformed
	}
	if r.err == nil {
		r.err = err
	}
}

func (r *reader) byte() byte {
	if r.err != nil {
		return 0
	}
	b, err := r.from.ReadByte()
	if err != nil {
		r.fail(err)
		return 0
	}
	r.read = append(r.read, b)
	return b
}

// number reads a varint in its shortest form.
func (r *reader) number() uint64 {
	start := len(r.read)
	last := r.byte()
	for last >= 0x80 && len(r.read)-start < binary.MaxVarintLen64 {
		last = r.byte()
	}
	n, size := binary.Uvarint(r.read[start:])
	isPadded := size > 1 && last == 0
	if size <= 0 || isPadded {
		r.fail(errMalformed)
		return 0
	}
	return n
}

// items reads a count, and yields that many times, or until an error.
func (r *reader) items(yield func() bool) {
	for n := r.number(); n > 0 && r.err == nil; n-- {
		if !yield() {
			return
		}
	}
}

func (r *reader) bytes(n uint64) []byte {
	const piece = 64 << 10
	start := len(r.read)
	for ; n > 0 && r.err == nil; n -= min(n, piece) {
		at := len(r.read)
		r.read = append(r.read, make([]byte, min(n, piece))...)
		if _, err := io.ReadFull(r.from, r.read[at:]); err != nil {
			r.fail(err)
		}
	}
	if r.err != nil {
		return nil
	}
	return r.read[start:]
}

func (r *reader) digest() uint64 {
	b := r.bytes(digestBytes)
	if r.err != nil {
		return 0
	}
	return binary.LittleEndian.Uint64(b)
}
