package history

import (
	"bufio"
	"fmt"
)

// byteSource reads bytes, counts lines, and limits the size of one unit of the input.
type byteSource struct {
	r     *bufio.Reader
	line  int    // of the next byte
	unit  string // what is limited, for the error: "a form"
	limit int    // maximum size of a unit, in bytes
	left  int    // bytes left for the current unit
}

func newByteSource(r *bufio.Reader, unit string) byteSource {
	return byteSource{r: r, line: 1, unit: unit, limit: MaxEventBytes}
}

func (s *byteSource) byte() (byte, error) {
	c, err := s.r.ReadByte()
	if err != nil {
		return 0, err
	}
	if c == '\n' {
		s.line++
	}
	if s.left--; s.left < 0 {
		return 0, fmt.Errorf("%s is longer than %d bytes", s.unit, s.limit)
	}
	return c, nil
}
