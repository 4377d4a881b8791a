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

// notation gives the events of a file, as objects of JSON that are good until the next call, each
// with its line. A file that is cut off ends with io.ErrUnexpectedEOF instead of io.EOF.
type notation interface {
	next() (text []byte, line int, err error)
}

// notationOf says how a history is written. What is inside decides, and not the name of a file.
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

// jsonLines are the lines that a Writer writes.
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

// wholeLines splits like bufio.ScanLines but leaves the line ends on, which tells a whole line from
// one that was cut off.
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

// events reads events, whoever wrote them.
type events struct {
	from notation
	line int    // the last one that was read
	last Moment // of the last event
	cut  bool   // whether the file ends in the middle
	// checksum covers the lines so far, and sealed says that a seal has confirmed it.
	checksum uint32
	sealed   bool
}

// placed is an event and the line where it begins.
type placed struct {
	Event
	line     int
	hasValue bool // whether the field is there, even if it is null
}

// next returns the next event, or io.EOF.
func (s *events) next() (placed, error) {
	if s.cut {
		return placed{line: s.line}, io.EOF
	}
	return s.read(s.from.next())
}

func (s *events) read(text []byte, line int, err error) (placed, error) {
	s.line = line
	if errors.Is(err, io.ErrUnexpectedEOF) {
		s.cut, err = true, io.EOF
	}
	e := placed{line: line}
	if err != nil {
		return e, err
	}
	if s.sealed {
		return e, errors.New("it follows the end of the history")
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

// parse reads one event. It understands more than we write today: Maelstrom marks final operations
// and puts words behind the name of an error, and lin-kv's lines once had the key beside the value.
func (s *events) parse(text []byte, e *placed) error {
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
		return errors.New("it is not an event: it has no process")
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

// cause is why an operation was not done: a name, or a list of a name and words about it.
type cause struct {
	code Code
	text string
}

// UnmarshalJSON takes everything else for an unknown error.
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

// value reads a value into its place. Maelstrom writes sets as they came, and we as ranges.
func (s *events) value(text json.RawMessage, place any) error {
	if _, foreign := s.from.(*ednReader); foreign {
		if set, ok := place.(*Compact); ok {
			place = (*Set)(set)
		}
	}
	return json.Unmarshal(text, place)
}

// notAnEvent says what is wrong with a line without the names of Go's types.
func notAnEvent(err error) error {
	wrong := (*json.UnmarshalTypeError)(nil)
	switch {
	case !errors.As(err, &wrong):
		return fmt.Errorf("it is not an event: %w", err)
	case wrong.Field == "":
		return fmt.Errorf("it is not an event of a history, as its type is %s", wrong.Value)
	}
	field := wrong.Field[strings.LastIndexByte(wrong.Field, '.')+1:]
	return fmt.Errorf("it is not an event: its %s has the type %s", field, wrong.Value)
}
