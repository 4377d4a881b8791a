package history

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode/utf8"
)

var (
	// eventLine matches an event as Jepsen prints it: process, type, function, and the rest, which
	// is the value and an optional error. In a log, the line starts with a prefix that names one
	// of Jepsen's loggers.
	eventLine = regexp.MustCompile(`^(.*?\bjepsen\.[\w.-]+:?(?:\s+-)?\s)?\s*` +
		`:?([\w.-]+)\s+:(invoke|ok|fail|info)\s+:?(\S+)\s*(.*)$`)
	// damagedEvent matches a line that starts like an event, and so is not the text of an error.
	damagedEvent = regexp.MustCompile(
		`^(\d+|:nemesis)\s+(:|(invoke|ok|fail|info)\s)|^\S*\s*:(invoke|ok|fail|info)\s`)
	// bareError matches an error that is only a name, without a text.
	bareError = regexp.MustCompile(`^:[\w-]+$`)
	// namedError matches an error such as :timeout or [:abort some text]. Jepsen prints it without
	// quotes, so it is not EDN.
	namedError = regexp.MustCompile(`^(\[)?:([\w-]+)\s*(.*?)\]?$`)
	// color matches an escape sequence that colors a log in a terminal.
	color = regexp.MustCompile(`\x1b\[[\d;]*m`)
	// testStart matches the line with which a test starts in a log.
	testStart = regexp.MustCompile(`jepsen\.core\W+Running test`)

	errNoEventLine = errors.New("not an event: expected an EDN map, a JSON object, or a line " +
		"of Jepsen's such as \"0 :invoke :read nil\"")
)

// textLines reads Jepsen's history.txt, and the same lines among the other lines of its log.
type textLines struct {
	lines *bufio.Scanner
	line  int
	value *bufio.Reader // reused for the value of each line

	started  bool // an event has been read
	isLog    bool // the first event had a logger's prefix
	hadError bool // the previous event had an error with a text, which may have several lines
	// foreword is the first line before the first event, and the error that it is outside a log.
	foreword *FileError
	log      testLog // has seen the lines before the first event
}

func newTextLines(r io.Reader) *textLines {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, MaxEventBytes)
	lines.Split(wholeLines)
	return &textLines{lines: lines, value: bufio.NewReader(nil)}
}

func (t *textLines) next() ([]byte, int, error) {
	for t.lines.Scan() {
		t.line++
		text, hasEnd := bytes.CutSuffix(color.ReplaceAll(t.lines.Bytes(), nil), []byte("\n"))
		if !t.started {
			t.log.addLine(string(text))
		}
		text = bytes.TrimSpace(text)
		fields := eventLine.FindSubmatch(text)
		if !hasEnd && t.mayBeCut(text, fields) {
			return nil, t.line, cmp.Or(t.lines.Err(), io.ErrUnexpectedEOF)
		}
		if fields == nil {
			if err := t.skip(text); err != nil {
				return nil, t.line, err
			}
			continue
		}
		if !t.started {
			t.started, t.isLog = true, fields[1] != nil
			if !t.isLog && t.foreword != nil {
				return nil, t.foreword.Line, t.foreword.Err
			}
		}
		event, err := t.event(fields[2], fields[3], fields[4], fields[5])
		return event, t.line, err
	}
	switch err := t.lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, t.line + 1, errLineTooLong
	case err == nil && !t.started && t.foreword != nil:
		return nil, t.foreword.Line, t.foreword.Err
	default:
		return nil, t.line, cmp.Or(err, io.EOF)
	}
}

// mayBeCut reports whether a last line without a line end is only the start of an event. A line
// that is a whole event counts as one, because many editors omit the last line end.
func (t *textLines) mayBeCut(text []byte, fields [][]byte) bool {
	if !t.started || len(text) == 0 {
		return false
	}
	if fields == nil {
		return !t.isLog
	}
	_, _, err := t.cutValue(fields[5])
	return err != nil
}

// skip returns an error unless a line that is not an event may be ignored.
func (t *textLines) skip(text []byte) error {
	switch {
	case len(text) == 0:
	case !t.started && t.foreword == nil:
		t.foreword = &FileError{Line: t.line, Err: errNoEventLine}
		if !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0 {
			t.foreword.Err = errors.New("not text in UTF-8, or in UTF-16 with a byte order mark")
		}
	case t.isLog && testStart.Match(text):
		return errors.New("a second test starts here: check the log of each test separately")
	case t.started && !t.isLog && (!t.hadError || damagedEvent.Match(text)):
		return errNoEventLine
	}
	return nil
}

// event translates the fields of a line into a JSON object.
func (t *textLines) event(process, kind, f, rest []byte) ([]byte, error) {
	value, cause, err := t.cutValue(rest)
	if n, isClient := wholeNumber(process); isClient {
		process = marshal(n)
	} else {
		process = marshal(string(process))
		if err != nil { // a nemesis may print any Java object
			value, cause, err = []byte("null"), rest, nil
		}
	}
	if err != nil {
		return nil, err
	}
	t.hadError = len(cause) > 0 && !bareError.Match(cause)
	return fmt.Appendf(nil, `{"process":%s,"type":"%s","f":%s,"value":%s,"error":%s}`,
		process, kind, marshal(string(f)), value, errorField(cause)), nil
}

// cutValue translates the EDN form at the start of text, and returns the text after it.
func (t *textLines) cutValue(text []byte) (value, rest []byte, err error) {
	t.value.Reset(io.MultiReader(bytes.NewReader(text), bytes.NewReader([]byte("\n"))))
	d := newEDNReader(t.value)
	d.left = d.limit
	if _, err := d.item(noCloser, 0); err == io.EOF {
		return nil, nil, errors.New("the value is missing, or the line ends within it")
	} else if err != nil {
		return nil, nil, err
	}
	return d.json, bytes.TrimSpace(text[min(d.limit-d.left, len(text)):]), nil
}

// errorField translates a printed error into the form that it has in history.edn.
func errorField(text []byte) json.RawMessage {
	named := namedError.FindStringSubmatch(string(text))
	switch {
	case named == nil:
		return marshal(string(text))
	case named[1] == "":
		return marshal(named[2])
	case named[3] == "nil":
		return marshal(named[2:3])
	}
	return marshal(named[2:])
}
