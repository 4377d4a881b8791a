package history

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
)

// notation is a file format. next returns each event as a JSON object, valid until the next call,
// with its line number. A truncated file ends with io.ErrUnexpectedEOF instead of io.EOF.
type notation interface {
	next() (text []byte, line int, err error)
}

// The starts of the notations. A file that has none of them consists of text lines.
var (
	jsonLinesStart  = regexp.MustCompile(`^\s*\{[ \t]*"`)
	jsonValuesStart = regexp.MustCompile(`^\s*(\[\s*)?\{\s*"[^"]*"\s*:`)
	ednStart        = regexp.MustCompile(`^[\s,]*([{(#;]|\[\s*([^\w\s]|$)|$)`)
)

// notationOf detects the encoding and the format of a history from its content.
func notationOf(r io.Reader, maxBytes int64) (notation, error) {
	in, err := plainText(r, maxBytes)
	if err != nil {
		return nil, err
	}
	head, err := in.Peek(in.Size())
	switch {
	case len(head) == 0 && err != io.EOF:
		return nil, err
	case jsonLinesStart.Match(head) && !ignoresLines(head):
		return newJSONLines(in), nil
	case jsonValuesStart.Match(head):
		return newJSONValues(in), nil
	case ednStart.Match(head):
		return newEDNReader(in), nil
	}
	return newTextLines(in), nil
}

// ignoresLines reports whether the start of a JSON file has an intact object that spans lines, or
// shares its line with a comma or another object. A damaged line does not count: jsonLines reports
// it more precisely than jsonValues.
func ignoresLines(head []byte) bool {
	for line := range bytes.Lines(head) {
		if len(bytes.TrimSpace(line)) > 0 && !json.Valid(line) {
			var object struct{}
			return json.NewDecoder(bytes.NewReader(head)).Decode(&object) == nil
		}
		head = head[len(line):]
	}
	return false
}

// jsonLines reads the format that Writer writes.
type jsonLines struct {
	*bufio.Scanner
	line int
}

func newJSONLines(r io.Reader) *jsonLines {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxEventBytes)
	lines.Split(wholeLines)
	return &jsonLines{Scanner: lines}
}

// wholeLines splits like bufio.ScanLines but keeps the line endings, so that the caller can detect
// a truncated line.
func wholeLines(data []byte, atEOF bool) (advance int, token []byte, err error) {
	if i := bytes.IndexByte(data, '\n'); i >= 0 {
		return i + 1, data[:i+1], nil
	}
	if atEOF && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}

func (l *jsonLines) next() ([]byte, int, error) {
	for size := 0; l.Scan(); {
		l.line++
		text := l.Bytes()
		if size += len(text); size > MaxEventBytes {
			return nil, l.line, errLineTooLong
		}
		if len(bytes.TrimSpace(text)) == 0 {
			continue
		}
		if text[len(text)-1] != '\n' && !json.Valid(text) {
			return nil, l.line, cmp.Or(l.Err(), io.ErrUnexpectedEOF)
		}
		return text, l.line, nil
	}
	switch err := l.Err(); {
	case err == nil:
		return nil, l.line, io.EOF
	case errors.Is(err, bufio.ErrTooLong):
		return nil, l.line + 1, errLineTooLong
	default:
		return nil, l.line + 1, err
	}
}
