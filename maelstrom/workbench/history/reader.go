package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// Reader reads the files of a Writer and Maelstrom's history.edn, plain or compressed with gzip.
type Reader struct {
	// Header is the first line of the file. If the file has no header, only Workload is set, and
	// only if it can be inferred from the operations.
	Header

	file   *os.File // nil unless Open created the Reader
	events events
	ahead  []lineEvent // events that were read ahead to infer the workload
	open   map[Process]pendingOp
	ops    []*Op
	notes  []Note
}

// pendingOp is an operation that has been invoked but has not completed.
type pendingOp struct {
	*Op
	line     int
	hasValue bool
}

// FileError reports why a file cannot be read as a history.
type FileError struct {
	File string // the path, if known
	Line int    // counted from 1, or 0 if the error concerns no single line
	Err  error
}

// Error formats the error as "file: line N: cause".
func (e *FileError) Error() string {
	text := e.Err.Error()
	if e.Line > 0 {
		text = fmt.Sprintf("line %d: %s", e.Line, text)
	}
	if e.File != "" {
		text = e.File + ": " + text
	}
	return text
}

// Unwrap returns Err.
func (e *FileError) Unwrap() error { return e.Err }

// fail wraps err in a FileError for the given line.
func (r *Reader) fail(line int, err error) error {
	e := &FileError{Line: line, Err: err}
	if r.file != nil {
		e.File = r.file.Name()
	}
	if known := (*os.PathError)(nil); errors.As(err, &known) {
		e.File, e.Line, e.Err = known.Path, 0, known.Err
	}
	return e
}

// Open is like NewReader for the file at path. Its errors are of type *FileError.
func Open(path string) (*Reader, error) {
	file, err := os.Open(path)
	r := &Reader{file: file}
	if err != nil {
		return nil, r.fail(0, err)
	}
	if info, err := file.Stat(); err == nil && info.Size() > MaxBytes {
		_ = r.Close()
		return nil, r.fail(0, errTooLarge)
	}
	if err := r.readHeader(file); err != nil {
		_ = r.Close()
		return nil, err
	}
	return r, nil
}

// Close closes a file that Open has opened.
func (r *Reader) Close() error { return r.file.Close() }

// NewReader reads the header, or as many events as it needs to infer the workload. Its errors are
// of type *FileError.
func NewReader(from io.Reader) (*Reader, error) {
	r := &Reader{}
	if err := r.readHeader(from); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Reader) readHeader(from io.Reader) error {
	r.open = map[Process]pendingOp{}
	notation, err := notationOf(from, MaxBytes)
	if err != nil {
		return r.fail(0, err)
	}
	r.events = events{from: notation, last: Moment{Index: -1}}
	text, line, err := notation.next()
	if err == nil && json.Unmarshal(text, &r.Header) == nil && r.Nodes != nil {
		r.events.checksum = addLine(0, text)
		return nil
	}
	// There is no header, so read events until they identify the workload.
	var evidence clues
	e, err := r.events.read(text, line, err)
	for err == nil {
		r.ahead = append(r.ahead, e)
		if r.Workload = evidence.workload(e.Event); r.Workload != "" {
			return nil
		}
		e, err = r.events.next()
	}
	if err != io.EOF {
		return r.fail(e.line, err)
	}
	r.Workload = evidence.bestGuess()
	return nil
}

// Read returns the whole history. The function empty must return a new operation for the function
// name f, or nil if the workload has no such function. Operations that never completed get the
// outcome Info. A history whose end is missing is returned with Incomplete set; any other damage is
// an error.
func (r *Reader) Read(empty func(f string) Operation) (*History, error) {
	for {
		e, err := r.next()
		if err == io.EOF {
			return r.finish(), nil
		}
		if err == nil {
			err = r.add(e, empty)
		}
		if err != nil {
			return nil, r.fail(e.line, err)
		}
	}
}

func (r *Reader) next() (lineEvent, error) {
	if len(r.ahead) == 0 {
		return r.events.next()
	}
	e := r.ahead[0]
	r.ahead = r.ahead[1:]
	return e, nil
}

// add records a note or an invocation, or pairs a completion with its invocation. An Info outcome
// is final: later events of the same process belong to other operations.
func (r *Reader) add(e lineEvent, empty func(f string) Operation) error {
	at := Moment{e.Index, e.Time}
	if e.Process == Nemesis {
		r.notes = append(r.notes, Note{at, e.F, e.Value})
		return nil
	}
	o, busy := r.open[e.Process]
	switch {
	case r.lacksHeader(e.Event):
		return errors.New("the bench wrote this event, but the file's header line is missing")
	case e.Type == Invocation && busy:
		return fmt.Errorf("process %d invokes an operation, but its operation on line %d has not "+
			"completed", e.Process, o.line)
	case e.Type == Invocation:
		o = pendingOp{&Op{Operation: empty(e.F)}, e.line, e.hasValue}
		if o.Operation == nil {
			return fmt.Errorf("f is %q, which is not a function of the workload %s",
				e.F, r.Workload)
		}
		o.Process, o.Node, o.Phase, o.Invoked = int(e.Process), e.Node, e.Phase, at
		o.Outcome = Info
		r.open[e.Process], r.ops = o, append(r.ops, o.Op)
	case !slices.Contains([]Outcome{OK, Fail, Info}, Outcome(e.Type)):
		return fmt.Errorf("type must be invoke, ok, fail or info, got %q", e.Type)
	case !busy:
		return fmt.Errorf("process %d completes an operation that it has not invoked", e.Process)
	case o.Operation.Entry().F != e.F:
		return fmt.Errorf("process %d completes %q, but invoked %q on line %d",
			e.Process, e.F, o.Operation.Entry().F, o.line)
	case Outcome(e.Type) == OK && o.hasValue && !e.hasValue:
		return fmt.Errorf("the completion has no value, unlike its invocation on line %d", o.line)
	default:
		o.Outcome, o.Code, o.Text, o.Returned = Outcome(e.Type), e.Code, e.Text, at
		delete(r.open, e.Process)
	}
	if err := r.events.value(e.Value, o.Operation.Entry().Value); err != nil {
		return fmt.Errorf("invalid value: %w", err)
	}
	return nil
}

// finish builds the history. Pending operations complete after the last event, with an unknown
// outcome. Fields that the file omits are inferred.
func (r *Reader) finish() *History {
	h := &History{Header: r.Header, Ops: r.ops, Notes: r.notes, Incomplete: r.missingEnd()}
	if r.events.cut {
		h.Remarks = append(h.Remarks, fmt.Sprintf(
			"the file is cut off in line %d: only the events before it are checked", r.events.line))
	}
	if n := len(r.open); n > 0 {
		h.Remarks = append(h.Remarks, neverCompleted(n)+"; the outcome counts as unknown")
	}
	end := Moment{r.events.last.Index + 1, r.events.last.Time}
	for _, o := range r.open {
		o.Returned = end
	}
	h.inferMissing()
	return h
}
