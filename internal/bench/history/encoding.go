package history

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// plainText returns the content of a file as UTF-8 whose lines end with LF. It undoes gzip, UTF-16
// with a byte order mark, the mark of UTF-8, and the line ends CRLF and CR.
func plainText(r io.Reader, maxBytes int64) (*bufio.Reader, error) {
	in := bufio.NewReader(&boundedReader{r, maxBytes})
	var content io.Reader = in
	if magic, _ := in.Peek(2); string(magic) == "\x1f\x8b" {
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		content = &boundedReader{z, maxBytes}
	}
	text := transform.NewReader(content, unicode.BOMOverride(transform.Nop))
	return bufio.NewReader(&lineEnds{from: text}), nil
}

// lineEnds replaces CRLF and CR with LF.
type lineEnds struct {
	from    io.Reader
	afterCR bool // the previous byte was CR
}

// Read fills p. With the decoder's small pieces, bufio.Scanner would search a long line for its end
// in quadratic time.
func (l *lineEnds) Read(p []byte) (n int, err error) {
	for n < len(p) && err == nil {
		var more int
		more, err = l.from.Read(p[n:])
		n += more
	}
	if !l.afterCR && bytes.IndexByte(p[:n], '\r') < 0 {
		return n, err
	}
	out := p[:0]
	for _, c := range p[:n] {
		if c == '\r' {
			out = append(out, '\n')
		} else if c != '\n' || !l.afterCR {
			out = append(out, c)
		}
		l.afterCR = c == '\r'
	}
	return len(out), err
}
