package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// events decodes and validates the events of any notation.
type events struct {
	from  notation
	line  int  // the last one that was read
	ended bool // there are no more events
	cut   bool // the file ends in the middle of an event
	// checksum covers the lines read so far. sealed is set once a seal has confirmed it.
	checksum uint32
	sealed   bool
	// keepsFields leaves the other fields, the key among them, to the Reader (see fields.go).
	keepsFields bool
}

// lineEvent is an event and the line on which it starts. The Reader keeps all events of a file
// without a header, so lineEvent is smaller than Event.
type lineEvent struct {
	Index   int
	Time    time.Duration
	Process Process
	Type, F string
	Value   json.RawMessage
	Code    Code
	*details

	line     int
	hasValue bool // the value field is present, even if it is null
	hasTime  bool
	hasIndex bool
	// maelstromError is set if the error is one that Maelstrom or the bench records.
	maelstromError bool
}

// details are the fields of an Event that most events of other tools lack.
type details struct {
	Node, Text, Client string
	Rule               string
	Phase              Phase
	NullReply          *NullReply
	fields             string // see otherFields
}

// noDetails is shared by all events without details, and never changes.
var noDetails = &details{}

// next returns the next event, or io.EOF.
func (s *events) next() (lineEvent, error) {
	if s.ended {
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
		s.ended = err == io.EOF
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
		Event
		Index   json.RawMessage `json:"index"`
		Time    json.RawMessage `json:"time"`
		Process json.RawMessage `json:"process"`
		Key     json.RawMessage `json:"key"`
		Node    label           `json:"node"`
		Client  label           `json:"client"`
		Phase   label           `json:"phase"`
		MsgID   json.RawMessage `json:"msg_id"`
		Error   cause           `json:"error"`
		Number  json.RawMessage `json:"code"`
		Final   bool            `json:"final?"`
	}
	if err := json.Unmarshal(text, &given); err != nil {
		return notAnEvent(err)
	}
	e.Type, e.F, e.Value = plainName(given.Type), given.F, given.Value
	if e.hasValue = e.Value != nil; !e.hasValue {
		e.Value = json.RawMessage("null")
	}
	if err := e.setProcess(given.Process); err != nil {
		return err
	}
	if err := e.setMoment(given.Index, given.Time); err != nil {
		return err
	}
	d := details{
		Node: string(given.Node), Text: cmp.Or(given.Error.text, given.Text),
		Client: string(given.Client), Phase: Phase(given.Phase), NullReply: given.NullReply,
		Rule: given.Rule,
	}
	if given.Final {
		d.Phase = Final
	}
	if s.keepsFields {
		d.fields = otherFields(text)
	} else if given.Key != nil {
		e.Value = fmt.Appendf(nil, "[%s,%s]", given.Key, e.Value)
	}
	e.setDetails(d)
	// The bench's format without a header has a key, and gives the number of a node's error.
	fromBench := given.Key != nil && given.Number != nil
	e.Code, e.maelstromError = given.Error.code, given.Error.maelstrom || fromBench
	return nil
}

// plainName returns a name in lower case, without the colon of a keyword.
func plainName(name string) string { return strings.ToLower(strings.TrimPrefix(name, ":")) }

// label is a name, which a file may also give as a number.
type label string

// UnmarshalJSON takes the text of any value that is not a string.
func (l *label) UnmarshalJSON(text []byte) error {
	*l = label(gjson.ParseBytes(text).String())
	return nil
}

func (e *lineEvent) setDetails(d details) {
	e.details = noDetails
	if d != *noDetails {
		e.details = new(details)
		*e.details = d
	}
}

// setProcess decodes the process. As in Jepsen, a process with a name is not a client.
func (e *lineEvent) setProcess(text json.RawMessage) error {
	if quoted := bytes.Trim(text, `"`); !isName(quoted) {
		text = quoted
	}
	if len(text) > 0 && text[0] == '"' {
		if e.Type == string(Info) || string(text) == `"nemesis"` {
			e.Process = Nemesis
			return nil
		}
		return fmt.Errorf("the process of a client must be a number, got %.40s", text)
	}
	n, isWhole := wholeNumber(text)
	if !isWhole {
		return errors.New("not an event: it has no process")
	}
	e.Process = Process(n)
	if isFault := e.Process == Nemesis && e.Type == string(Info); n < 0 && !isFault {
		return fmt.Errorf("the process of a client must not be negative, got %d", n)
	}
	return nil
}

// setMoment decodes the index and the time. Both are optional.
func (e *lineEvent) setMoment(index, at json.RawMessage) error {
	n, hasIndex, err := optionalNumber("index", index)
	if err != nil {
		return err
	}
	t, hasTime, err := optionalNumber("time", at)
	e.Index, e.hasIndex, e.Time, e.hasTime = int(n), hasIndex, time.Duration(t), hasTime
	return err
}

func optionalNumber(field string, text json.RawMessage) (n int64, present bool, err error) {
	if text == nil || string(text) == "null" {
		return 0, false, nil
	}
	if n, present = wholeNumber(bytes.Trim(text, `"`)); !present {
		err = fmt.Errorf("not an event: its %s must be a whole number, got %.40s", field, text)
	}
	return n, present, err
}

// wholeNumber parses an integer, also if another tool saved it as 100.0 or 1e2.
func wholeNumber(text []byte) (int64, bool) {
	if n, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		return n, true
	}
	if len(text) == 0 || !isDigit(text[len(text)-1]) || !json.Valid(text) {
		return 0, false
	}
	n, err := strconv.ParseInt(strings.TrimSuffix(canonicalNumber(string(text)), ".0"), 10, 64)
	return n, err == nil
}

// cause is the error field of an event: a name, a list of a name and a text, or an exception.
type cause struct {
	code      Code
	text      string
	maelstrom bool // see lineEvent.maelstromError
}

// UnmarshalJSON treats any other value as an unknown error.
func (c *cause) UnmarshalJSON(text []byte) error {
	parts := []string{""}
	if json.Unmarshal(text, &parts[0]) != nil && json.Unmarshal(text, &parts) != nil {
		parts = []string{"?"}
	}
	if len(parts) == 1 && strings.HasPrefix(parts[0], uncaught) {
		*c = causeOfException(parts[0][len(uncaught):])
		return nil
	}
	if len(parts) > 0 {
		c.code = CodeOf(parts[0])
		// Many Jepsen tests use single words such as timeout, abort and crash as bare names.
		// Maelstrom puts them in a list.
		common := text[0] != '[' && !strings.Contains(parts[0], "-")
		c.maelstrom = c.code != 0 && c.code.String() == parts[0] && !common
	}
	if len(parts) > 1 {
		c.text = parts[1]
	}
	return nil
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
