package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"
)

// Reader reads the files of a Writer, and the histories of Maelstrom and other Jepsen tests in EDN,
// JSON or text lines. It decodes the text into events (notation.go, events.go), recognizes the
// workload and the origin of a file without a header (infer.go, recognize.go), translates its
// values (fields.go, accesses.go, translate.go), sorts the events by time (order.go), and pairs
// them into operations (values.go, shapes.go).
type Reader struct {
	// Header is the first line of the file. If the file has no header, only Workload is set, and
	// only if it can be inferred from the operations.
	Header
	// Foreign is the recognized value of History.Foreign. The caller may change it before Read.
	Foreign bool
	// Test has the options that the file records, if it is Jepsen's log. The caller may change it
	// before Read, which uses the nodes and the concurrency.
	Test TestOptions
	// KeyField names the field that holds the key of a register, or is "none" if no field does. By
	// default that is key or k, and a remark names other fields that may be the key. The caller may
	// set it before Read.
	KeyField string

	file       *os.File // nil unless Open created the Reader
	events     events
	hasHeader  bool
	ahead      []*lineEvent // all events of a file without a header
	dialect    dialect
	guess      guess
	last       Moment // of the last event that was added
	index      int    // the index that the file gives to that event
	open       map[Process]pendingOp
	ops        []*Op
	notes      []Note
	remarks    []string
	keyRemarks []string // see History.KeyRemarks

	lacksTime        bool   // an event has no time
	clientLacksTime  bool   // that event is not a note
	deltas           uint64 // the sum of the magnitudes of a counter's deltas
	hasOtherMessages bool   // a kafka message is not a plain integer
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
	if known, ok := errors.AsType[*os.PathError](err); ok {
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

// NewReader reads the header. Without one, it decodes all events to recognize the history. Its
// errors are of type *FileError.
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
	r.events, r.last, r.index = events{from: notation}, Moment{Index: -1}, -1
	text, line, err := notation.next()
	if err == nil && json.Unmarshal(text, &r.Header) == nil && r.Nodes != nil {
		r.hasHeader, r.events.checksum = true, addLine(0, text)
		return nil
	}
	r.events.keepsFields = true
	e, err := r.events.read(text, line, err)
	for ; err == nil; e, err = r.events.next() {
		e.Value = compact(e.Value)
		kept := e // allocated separately, so that it is freed as soon as Read has used it
		r.ahead = append(r.ahead, &kept)
	}
	if err != io.EOF {
		return r.fail(e.line, err)
	}
	switch from := notation.(type) {
	case *textLines:
		r.Test, r.dialect.edn = from.log.options, true
	case *ednReader:
		r.dialect.edn = true
	}
	return r.recognize()
}

// recognize finds the workload and the dialect of a file without a header.
func (r *Reader) recognize() error {
	takeShortValues(r.ahead)
	r.dialect.renameFunctions(r.ahead)
	if err := takeKeys(r.ahead, "key"); err != nil {
		return r.fail(err.Line, err.Err)
	}
	r.guess = r.dialect.inferWorkload(r.ahead)
	r.Workload = r.guess.workload
	r.dialect.recognize(r.Workload, r.ahead, r.isText())
	r.Foreign = r.dialect.foreign != ""
	return nil
}

func (r *Reader) isText() bool {
	_, isText := r.events.from.(*textLines)
	return isText
}

// Read returns the whole history. The function empty must return a new operation for the function
// name f, or nil if the workload has no such function. Operations that never completed get the
// outcome Info. A history whose end is missing is returned with Incomplete set; any other damage is
// an error.
func (r *Reader) Read(empty func(f string) Operation) (*History, error) {
	r.Foreign = r.Foreign && (r.Workload == registers || isTransactional(r.Workload))
	if err := r.prepare(empty); err != nil {
		return nil, r.fail(err.Line, err.Err)
	}
	for {
		e, err := r.next()
		if err == io.EOF {
			return r.finish(), nil
		}
		if err == nil {
			err = r.advance(e)
		}
		if err == nil {
			err = r.add(e, empty)
		}
		if err != nil {
			return nil, r.fail(e.line, err)
		}
	}
}

// prepare brings the events of a file without a header into the order and the form of the bench's.
func (r *Reader) prepare(empty func(f string) Operation) *FileError {
	if r.hasHeader {
		return nil
	}
	if err := r.checkFunctions(empty); err != nil {
		return err
	}
	if err := r.requireValues(); err != nil {
		return err
	}
	if err := r.applyKeyField(); err != nil {
		return err
	}
	if r.dialect.mixed != nil {
		return r.dialect.mixed
	}
	if err := r.orderByTime(); err != nil {
		return err
	}
	keys, err := r.dialect.translate(r.Workload, r.ahead)
	if keys != "" {
		r.remarks = append(r.remarks, keys)
	}
	return err
}

func (r *Reader) next() (lineEvent, error) {
	if len(r.ahead) == 0 {
		return r.events.next()
	}
	e := *r.ahead[0]
	r.ahead[0], r.ahead = nil, r.ahead[1:]
	return e, nil
}

// advance checks the index of an event, and makes r.last its moment.
func (r *Reader) advance(e lineEvent) error {
	if !e.hasIndex {
		e.Index = r.index + 1
	}
	if err := checkIndex(e.Index, r.index, r.Foreign); err != nil {
		return err
	}
	// A file with a header is not sorted, and an edited one may have no indexes to reveal disorder.
	if r.hasHeader && !e.hasIndex && e.hasTime && e.Time < r.last.Time {
		return errors.New("the time is earlier than that of the previous event: sort the events " +
			"by time")
	}
	if !e.hasTime {
		r.lacksTime, r.clientLacksTime = true, r.clientLacksTime || e.Process != Nemesis
	}
	r.index, r.last = e.Index, Moment{r.last.Index + 1, e.Time}
	if r.inventsTimes() {
		r.last.Time = time.Duration(r.last.Index+1) * time.Second
	}
	return nil
}

// inventsTimes reports whether positions stand in for missing times, so that explanations show the
// order of events. The checkers of other workloads would compute latencies from them.
func (r *Reader) inventsTimes() bool {
	return r.dialect.untimed && (r.Workload == registers || isTransactional(r.Workload))
}

// add records a note or an invocation, or pairs a completion with its invocation.
func (r *Reader) add(e lineEvent, empty func(f string) Operation) error {
	switch {
	case e.Process == Nemesis:
		r.notes = append(r.notes, Note{r.last, e.F, e.Value})
		return nil
	case r.lacksHeader(e):
		return errors.New("the bench wrote this event, but the file's header line is missing")
	case !r.hasHeader && lacksPollResult(e):
		return ErrPollWithoutResult
	case e.Type == Invocation:
		return r.invoke(e, empty(e.F), r.last)
	case !slices.Contains([]Outcome{OK, Fail, Info}, Outcome(e.Type)):
		return fmt.Errorf("type must be invoke, ok, fail or info, got %q", e.Type)
	case r.dialect.completionsOnly && r.Foreign:
		call := impliedInvocation(e, empty)
		if err := r.invoke(call, empty(e.F), Moment{Index: -1}); err != nil {
			return err
		}
	}
	return r.complete(e)
}

func (r *Reader) invoke(e lineEvent, operation Operation, at Moment) error {
	if o, busy := r.open[e.Process]; busy {
		return fmt.Errorf("process %d invokes an operation, but its operation on line %d has not "+
			"completed", e.Process, o.line)
	}
	if operation == nil {
		return r.unknownFunction(e.F)
	}
	o := &Op{
		Operation: operation, Process: int(e.Process), Node: e.Node, Phase: e.Phase,
		Outcome: Info, Invoked: at,
	}
	r.open[e.Process], r.ops = pendingOp{o, e.line, e.hasValue}, append(r.ops, o)
	return r.setValue(o, e)
}

// complete records an outcome. Info is final too: later events of the same process belong to other
// operations.
func (r *Reader) complete(e lineEvent) error {
	o, busy := r.open[e.Process]
	switch {
	case !busy:
		return fmt.Errorf("process %d completes an operation that it has not invoked", e.Process)
	case r.Foreign && Outcome(e.Type) != OK: // only its outcome counts
	case o.Operation.Entry().F != e.F:
		return fmt.Errorf("process %d completes %q, but invoked %q on line %d",
			e.Process, e.F, o.Operation.Entry().F, o.line)
	case Outcome(e.Type) == OK && o.hasValue && !e.hasValue:
		return fmt.Errorf("the completion has no value, unlike its invocation on line %d", o.line)
	}
	o.Outcome, o.Code, o.Text, o.Returned = Outcome(e.Type), e.Code, e.Text, r.last
	o.NullReply = e.NullReply
	o.Rule = e.Rule
	delete(r.open, e.Process)
	return r.setValue(o.Op, e)
}

// finish builds the history. Pending operations complete after the last event, with an unknown
// outcome. Fields that the file omits are inferred.
func (r *Reader) finish() *History {
	h := &History{
		Header: r.Header, Ops: r.ops, Notes: r.notes, Foreign: r.Foreign,
		Remarks: append(r.dialectRemarks(), r.remarks...), Incomplete: r.missingEnd(),
		KeyRemarks: r.keyRemarks,
	}
	h.splitFinalWrites()
	if r.events.cut {
		h.Remarks = append(h.Remarks, fmt.Sprintf(
			"the file is cut off in line %d: only the events before it are checked", r.events.line))
	}
	if n := len(r.open); n > 0 {
		h.Remarks = append(h.Remarks, neverCompleted(n)+"; the outcome counts as unknown")
	}
	for _, o := range r.open {
		o.Returned = Moment{r.last.Index + 1, r.last.Time}
	}
	for _, o := range h.Ops {
		o.Untimed = r.clientLacksTime
	}
	test := r.Test
	if nodes := h.translateProcessFaults(); len(test.Nodes) == 0 {
		test.Nodes = nodes
	}
	h.inferMissing(test, !r.lacksTime)
	return h
}

// dialectRemarks tells the user how the file was recognized.
func (r *Reader) dialectRemarks() (remarks []string) {
	d := r.dialect
	if r.Foreign && d.foreign != "" {
		remarks = append(remarks, "the history is not Maelstrom's: "+d.foreign)
	}
	if !r.Foreign && d.foreign == "" && d.ambiguity != "" {
		remarks = append(remarks, d.ambiguity)
	}
	if r.Foreign && d.completionsOnly {
		remarks = append(remarks, "the file has no invocations: all transactions are concurrent")
	}
	if r.inventsTimes() {
		remarks = append(remarks, "the file has no times: its Nth event is shown at N seconds")
	}
	return remarks
}
