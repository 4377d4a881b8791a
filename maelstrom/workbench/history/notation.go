package history

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// notation is a file format. next returns each event as a JSON object, valid until the next call,
// with its line number. A truncated file ends with io.ErrUnexpectedEOF instead of io.EOF.
type notation interface {
	next() (text []byte, line int, err error)
}

// notationOf detects the compression and format of a history from its content.
func notationOf(r io.Reader, maxBytes int64) (notation, error) {
	in := bufio.NewReader(&boundedReader{r, maxBytes})
	if magic, _ := in.Peek(2); string(magic) == "\x1f\x8b" {
		z, err := gzip.NewReader(in)
		if err != nil {
			return nil, err
		}
		in = bufio.NewReader(&boundedReader{z, maxBytes})
	}
	head, err := in.Peek(in.Size())
	if len(head) == 0 && err != io.EOF {
		return nil, err
	}
	object, isObject := bytes.CutPrefix(bytes.TrimSpace(head), []byte("{"))
	if isObject && bytes.HasPrefix(bytes.TrimSpace(object), []byte(`"`)) {
		return newJSONLines(in), nil
	}
	return newEDNReader(in), nil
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

// events decodes and validates the events of any notation.
type events struct {
	from notation
	line int    // the last one that was read
	last Moment // of the last event
	cut  bool   // the file ends in the middle of an event
	// checksum covers the lines read so far. sealed is set once a seal has confirmed it.
	checksum uint32
	sealed   bool
}

// lineEvent is an event and the line on which it starts.
type lineEvent struct {
	Event
	line     int
	hasValue bool // the value field is present, even if it is null
}

// next returns the next event, or io.EOF.
func (s *events) next() (lineEvent, error) {
	if s.cut {
		return lineEvent{line: s.line}, io.EOF
	}
	return s.read(s.from.next())
}

func (s *events) read(text []byte, line int, err error) (lineEvent, error) {
	s.line = line
	if errors.Is(err, io.ErrUnexpectedEOF) {
		s.cut, err = true, io.EOF
	}
	e := lineEvent{line: line}
	if err != nil {
		return e, err
	}
	if s.sealed {
		return e, errors.New("an event follows the end-of-history line")
	}
	if err := s.parse(text, &e); err != nil {
		return e, err
	}
	if e.Process == Nemesis && e.F == sealNote {
		if err := checkSeal(e.Value, s.checksum); err != nil {
			return e, err
		}
		s.sealed = true
		return s.next()
	}
	s.checksum = addLine(s.checksum, text)
	return e, nil
}

// parse decodes one event. Besides the current format it accepts Maelstrom's "final?" mark,
// Maelstrom's errors of the form [name, text], and older lin-kv events with a separate "key" field.
func (s *events) parse(text []byte, e *lineEvent) error {
	var given struct {
		*Event
		Index   *int            `json:"index"`
		Process *Process        `json:"process"`
		Key     json.RawMessage `json:"key"`
		Error   cause           `json:"error"`
		Final   bool            `json:"final?"`
	}
	given.Event = &e.Event
	if err := json.Unmarshal(text, &given); err != nil {
		return notAnEvent(err)
	}
	if e.hasValue = e.Value != nil; !e.hasValue {
		e.Value = json.RawMessage("null")
	}
	if given.Process == nil || *given.Process < Nemesis {
		return errors.New("not an event: it has no process")
	}
	e.Process, e.Index = *given.Process, s.last.Index+1
	if given.Index != nil {
		e.Index = *given.Index
	}
	if err := checkIndex(e.Index, s.last.Index); err != nil {
		return err
	}
	s.last = Moment{e.Index, e.Time}
	if given.Key != nil {
		e.Value = fmt.Appendf(nil, "[%s,%s]", given.Key, e.Value)
	}
	if given.Final {
		e.Phase = Final
	}
	if given.Error.text != "" {
		e.Text = given.Error.text
	}
	e.Code = given.Error.code
	return nil
}

// cause is the error field of an event: a name, or a list of a name and a text.
type cause struct {
	code Code
	text string
}

// UnmarshalJSON treats any other value as an unknown error.
func (c *cause) UnmarshalJSON(text []byte) error {
	parts := []string{""}
	if json.Unmarshal(text, &parts[0]) != nil && json.Unmarshal(text, &parts) != nil {
		parts = []string{"?"}
	}
	if len(parts) > 0 {
		c.code = CodeOf(parts[0])
	}
	if len(parts) > 1 {
		c.text = parts[1]
	}
	return nil
}

// value decodes an event's value into target. Maelstrom writes sets as plain lists, whereas the
// bench writes them as ranges.
func (s *events) value(text json.RawMessage, target any) error {
	if _, isEDN := s.from.(*ednReader); isEDN {
		if set, ok := target.(*Compact); ok {
			target = (*Set)(set)
		}
	}
	return json.Unmarshal(text, target)
}

// notAnEvent rephrases a decoding error without the names of Go types.
func notAnEvent(err error) error {
	wrong := (*json.UnmarshalTypeError)(nil)
	switch {
	case !errors.As(err, &wrong):
		return fmt.Errorf("not an event: %w", err)
	case wrong.Field == "":
		return fmt.Errorf("not an event: expected a map, got a value of type %s", wrong.Value)
	}
	field := wrong.Field[strings.LastIndexByte(wrong.Field, '.')+1:]
	return fmt.Errorf("not an event: its %s has the wrong type, %s", field, wrong.Value)
}
