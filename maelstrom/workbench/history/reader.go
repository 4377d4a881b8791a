package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
)

// Reader reads what a Writer wrote, and Maelstrom's history.edn, compressed with gzip or not.
type Reader struct {
	// Header is the first line of the file. Of a file without one it has only the workload, if the
	// operations tell.
	Header

	file   *os.File // nil if it was not opened here
	events events
	ahead  []placed // events that had to be read to find out the workload
	open   map[Process]opened
	ops    []*Op
	notes  []Note
}

// opened is an operation that has not ended yet.
type opened struct {
	*Op
	line     int
	hasValue bool
}

// FileError is something in a file that keeps it from being read as a history.
type FileError struct {
	File string // its path, if it has one
	Line int    // counted from 1, or 0 if no line is to blame
	Err  error
}

// Error says it all in one line.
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

// fail says where an error is.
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

// Open opens a file for NewReader. Its errors are of type *FileError.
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
	if err := r.begin(file); err != nil {
		_ = r.Close()
		return nil, err
	}
	return r, nil
}

// Close closes a file that Open has opened.
func (r *Reader) Close() error { return r.file.Close() }

// NewReader reads as much as it takes to know the workload. Its errors are of type *FileError.
func NewReader(from io.Reader) (*Reader, error) {
	r := &Reader{}
	if err := r.begin(from); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Reader) begin(from io.Reader) error {
	r.open = map[Process]opened{}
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
	// There is no header. The first event may tell, or the second, ...
	var told clues
	e, err := r.events.read(text, line, err)
	for err == nil {
		r.ahead = append(r.ahead, e)
		if r.Workload = told.workload(e.Event); r.Workload != "" {
			return nil
		}
		e, err = r.events.next()
	}
	if err != io.EOF {
		return r.fail(e.line, err)
	}
	r.Workload = told.whole()
	return nil
}

// Read returns the whole history. Empty returns an operation of a function, to be filled in, or nil
// if the workload has none of that name. What never ended has the outcome Info. A history whose end
// is missing is returned with Incomplete set; any other damage is an error.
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

func (r *Reader) next() (placed, error) {
	if len(r.ahead) == 0 {
		return r.events.next()
	}
	e := r.ahead[0]
	r.ahead = r.ahead[1:]
	return e, nil
}

// add makes operations of events. An operation whose process never says how it ended, or says that
// it does not know, has an unknown outcome for good: whatever that process does later is another
// operation.
func (r *Reader) add(e placed, empty func(f string) Operation) error {
	at := Moment{e.Index, e.Time}
	if e.Process == Nemesis {
		r.notes = append(r.notes, Note{at, e.F, e.Value})
		return nil
	}
	o, busy := r.open[e.Process]
	switch {
	case r.lacksHeader(e.Event):
		return errors.New("it is an event of the bench, but the file's header line is missing")
	case e.Type == Invocation && busy:
		return fmt.Errorf("process %d starts an operation, but the one that it started on line %d "+
			"has not ended", e.Process, o.line)
	case e.Type == Invocation:
		o = opened{&Op{Operation: empty(e.F)}, e.line, e.hasValue}
		if o.Operation == nil {
			return fmt.Errorf("its f is %q: that is no function of %s", e.F, r.Workload)
		}
		o.Process, o.Node, o.Phase, o.Invoked = int(e.Process), e.Node, e.Phase, at
		o.Outcome = Info
		r.open[e.Process], r.ops = o, append(r.ops, o.Op)
	case !slices.Contains([]Outcome{OK, Fail, Info}, Outcome(e.Type)):
		return fmt.Errorf("its type is %q and none of invoke, ok, fail and info", e.Type)
	case !busy:
		return fmt.Errorf("process %d ends an operation that it has not started", e.Process)
	case o.Operation.Entry().F != e.F:
		return fmt.Errorf("process %d ends %q, but started %q on line %d",
			e.Process, e.F, o.Operation.Entry().F, o.line)
	case Outcome(e.Type) == OK && o.hasValue && !e.hasValue:
		return fmt.Errorf("it has no value, unlike its invocation on line %d", o.line)
	default:
		o.Outcome, o.Code, o.Text, o.Returned = Outcome(e.Type), e.Code, e.Text, at
		delete(r.open, e.Process)
	}
	if err := r.events.value(e.Value, o.Operation.Entry().Value); err != nil {
		return fmt.Errorf("its value is wrong: %w", err)
	}
	return nil
}

// finish closes what is open, which may have happened at any time, and adds what the file did not
// say in so many words.
func (r *Reader) finish() *History {
	h := &History{Header: r.Header, Ops: r.ops, Notes: r.notes, Incomplete: r.missingEnd()}
	if r.events.cut {
		h.Remarks = append(h.Remarks, fmt.Sprintf(
			"the file is cut off in line %d: the history is read up to there", r.events.line))
	}
	if n := len(r.open); n > 0 {
		h.Remarks = append(h.Remarks, fmt.Sprintf(
			"%d operations never ended; whether they happened is taken to be unknown", n))
	}
	end := Moment{r.events.last.Index + 1, r.events.last.Time}
	for _, o := range r.open {
		o.Returned = end
	}
	h.complete()
	return h
}
