package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
)

// jsonValues reads JSON events regardless of line breaks: the elements of an array, or indented
// objects one after another. Unlike json.Decoder, it counts lines and limits the size of an event.
type jsonValues struct {
	byteSource
	inArray bool
	raw     []byte
	compact bytes.Buffer
}

func newJSONValues(r *bufio.Reader) *jsonValues {
	return &jsonValues{byteSource: newByteSource(r, "an event")}
}

func (d *jsonValues) next() ([]byte, int, error) {
	for d.left = d.limit; ; {
		c, err := d.byte()
		switch {
		case err == io.EOF && d.inArray:
			return nil, d.line, io.ErrUnexpectedEOF
		case err != nil:
			return nil, d.line, err
		case c == '{':
			start := d.line
			err := d.object()
			return d.compact.Bytes(), start, err
		case c == '[' && !d.inArray, c == ']' && d.inArray:
			d.inArray = !d.inArray
		case !isEDNBlank(c): // white space or a comma
			return nil, d.line, fmt.Errorf("not an event: expected a JSON object, got %q", c)
		}
	}
}

// object reads the rest of an object into d.compact.
func (d *jsonValues) object() error {
	d.raw = append(d.raw[:0], '{')
	inString, escaped := false, false
	for depth := 1; depth > 0; {
		c, err := d.byte()
		if err == io.EOF {
			return io.ErrUnexpectedEOF
		} else if err != nil {
			return err
		}
		d.raw = append(d.raw, c)
		switch {
		case inString:
			inString, escaped = c != '"' || escaped, c == '\\' && !escaped
		case c == '"':
			inString = true
		case c == '{', c == '[':
			depth++
		case c == '}', c == ']':
			depth--
		}
	}
	d.compact.Reset()
	if err := json.Compact(&d.compact, d.raw); err != nil {
		return notAnEvent(err)
	}
	return nil
}
