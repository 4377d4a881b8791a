package jsonl

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
)

const (
	// readBuffer is the most bytes that one read brings. Shorter lines are not copied.
	readBuffer = 16 << 10
	// keepBuffer is the largest buffer, in bytes, that a Reader keeps for the next long line.
	keepBuffer = 1 << 20
)

// TooLongError says that a Reader has skipped a line.
type TooLongError struct {
	Limit int
	Origin
}

func (e *TooLongError) Error() string {
	return fmt.Sprintf("the line is longer than %d bytes", e.Limit)
}

// ErrRefused says that a Reader has skipped a line because Reserve returned false.
var ErrRefused = errors.New("there is no memory for the line")

// Reader reads lines, and never holds more of one than its limit.
type Reader struct {
	// Reserve is optional. It is asked for each piece of a line that is longer than the read buffer,
	// before the Reader stores the piece. The Reader then keeps no such memory between lines.
	Reserve func(size int) bool

	in    *bufio.Reader
	limit int
	long  []byte // the current line, if it is longer than the buffer of in
	err   error  // of in; reported after the last line
}

// NewReader returns a Reader for lines of at most limit bytes, without the newline.
func NewReader(in io.Reader, limit int) *Reader {
	return &Reader{in: bufio.NewReaderSize(in, readBuffer), limit: limit}
}

// Next returns the next line without its newline. The line is valid until the next call. The last
// line before io.EOF needs no newline, but a line that another error interrupts is dropped. After a
// *TooLongError or ErrRefused the caller can go on reading; any other error is final.
func (r *Reader) Next() ([]byte, error) {
	if r.err != nil {
		return nil, r.err
	}
	if cap(r.long) > keepBuffer || r.Reserve != nil {
		r.long = nil
	}
	line, more := r.nextPart()
	if more {
		part := line
		for line = r.long[:0]; ; part, more = r.nextPart() {
			if r.Reserve != nil && !r.Reserve(len(part)) {
				_ = r.skip(nil, more)
				return nil, ErrRefused
			}
			if line = append(grow(line, len(part)), part...); !more || len(line) > r.limit {
				break
			}
		}
		r.long = line
	}
	switch {
	case len(line) > r.limit:
		return nil, r.skip(line, more)
	case r.err == nil, errors.Is(r.err, io.EOF) && len(line) > 0:
		return line, nil
	}
	return nil, r.err
}

// HasLine reports whether the next line has been read already, so that Next will not wait.
func (r *Reader) HasLine() bool {
	buffered, _ := r.in.Peek(r.in.Buffered())
	return bytes.IndexByte(buffered, '\n') >= 0
}

// nextPart reads up to the end of the line or of the buffer, and reports whether the line goes on.
func (r *Reader) nextPart() (part []byte, more bool) {
	part, err := r.in.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		return part, true
	}
	r.err = err
	return bytes.TrimSuffix(part, []byte{'\n'}), false
}

// grow doubles a buffer that lacks room for n bytes. append would copy a long line more often.
func grow(buffer []byte, n int) []byte {
	if len(buffer)+n <= cap(buffer) {
		return buffer
	}
	return slices.Grow(buffer, max(n, len(buffer)))
}

// skip reads the rest of a line that is too long, and looks for its origin on the way.
func (r *Reader) skip(start []byte, more bool) error {
	var s scanner
	s.scan(start)
	r.long = nil
	for more {
		var part []byte
		part, more = r.nextPart()
		s.scan(part)
	}
	return &TooLongError{Limit: r.limit, Origin: s.Origin}
}

// IsTooLong reports whether an error of Next is a *TooLongError.
func IsTooLong(err error) bool {
	_, is := err.(*TooLongError)
	return is
}
