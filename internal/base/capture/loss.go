package capture

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"sync/atomic"

	"maelraft/internal/base/jsontype"
	"maelraft/internal/base/optional"
)

// A snapshot replaces the log, so what it leaves out is lost. Two rules apply to a machine with its
// own methods. They use only its type and the bytes of a real snapshot.

// ErrLoss means that a snapshot would not restore the machine's state.
var ErrLoss = errors.New("the snapshot would lose state")

// errNil is the first rule: a stub returns nil, and so does a method that has dropped an error.
var errNil = fmt.Errorf("%w: it is nil; return []byte{} for an empty state, and report an error "+
	"with panic(err)", ErrLoss)

// omission is the second rule: json.Marshal of the machine silently omits its unexported fields.
// The rule holds until a snapshot shows that the machine has another encoding.
type omission struct {
	fields  []string                  // unexported, and neither tagged nor tools
	members map[string]jsontext.Value // that json.Marshal would write

	hasOwnEncoding   atomic.Bool
	hasRestoredOther atomic.Bool // a restored snapshot was no such JSON
}

// omissionOf returns the rule for a machine, or nil if json.Marshal would omit nothing.
func omissionOf(machine any) *omission {
	t := jsontype.Pointee(reflect.TypeOf(machine))
	fields := omittedFields(t)
	if len(fields) == 0 {
		return nil
	}
	return &omission{fields: fields, members: jsontype.StructOf(t).Members}
}

// omittedFields looks only at a struct's own fields, and at those of the machine whose Snapshot it
// inherits, because a user cannot tag the fields of other packages.
func omittedFields(t reflect.Type) (names []string) {
	if t.Kind() != reflect.Struct {
		return nil
	}
	if from, _ := optional.PromotedFrom(t, "Snapshot", nil); from >= 0 {
		names = omittedFields(jsontype.Pointee(t.Field(from).Type))
	}
	for f := range t.Fields() {
		isEmbeddedStruct := f.Anonymous && jsontype.Pointee(f.Type).Kind() == reflect.Struct
		if !f.IsExported() && !isEmbeddedStruct && mayBeState(f) {
			names = append(names, f.Name)
		}
	}
	return names
}

func (o *omission) isActive() bool { return o != nil && !o.hasOwnEncoding.Load() }

// form is what a snapshot looks like.
type form int

const (
	otherForm   form = iota
	emptyObject      // which is also the JSON of an empty map
	onlyFields       // an object whose members are all stored fields
)

// formOf reads a snapshot up to the first member that json.Marshal would not have written.
func (o *omission) formOf(snapshot io.Reader) form {
	d := jsontext.NewDecoder(snapshot, json.DefaultOptionsV1())
	if d.PeekKind() != '{' {
		return otherForm
	}
	_, _ = d.ReadToken()
	found := emptyObject
	for d.PeekKind() != '}' {
		name, err := d.ReadToken()
		if err != nil || o.members[name.String()] == nil || d.SkipValue() != nil {
			return otherForm
		}
		found = onlyFields
	}
	_, _ = d.ReadToken()
	if _, err := d.ReadToken(); err != io.EOF {
		return otherForm // the object is only a header
	}
	return found
}

// formOfStream is formOf for the bytes that a call passes on.
func (o *omission) formOfStream(call func(copyTo io.Writer) error) (form, error) {
	r, w := io.Pipe()
	defer w.Close() // the call may panic
	found := make(chan form, 1)
	go func() {
		defer r.Close()
		found <- o.formOf(r)
	}()
	err := call(unfailing{w})
	_ = w.Close()
	return <-found, err
}

// unfailing is a writer whose reader may leave early.
type unfailing struct{ to io.Writer }

func (w unfailing) Write(b []byte) (int, error) {
	_, _ = w.to.Write(b)
	return len(b), nil
}

// judge returns the error for a snapshot of a form. An empty object may be right before the first
// command. It may also be an empty map, if the machine has restored a snapshot in another form.
func (o *omission) judge(f form, hasApplied bool) error {
	if f == otherForm {
		o.hasOwnEncoding.Store(true)
		return nil
	}
	if f == emptyObject && (!hasApplied || o.hasRestoredOther.Load()) {
		return nil
	}
	return fmt.Errorf("%w: it is the JSON of the machine, without the unexported %s; export a "+
		`field that is state, and tag any other json:"-"`, ErrLoss, strings.Join(o.fields, ", "))
}

// check applies the second rule to a snapshot in memory.
func (o *omission) check(snapshot []byte, hasApplied bool) error {
	if !o.isActive() {
		return nil
	}
	return o.judge(o.formOf(bytes.NewBuffer(snapshot)), hasApplied)
}

// checking returns a stream that fails at its end if it breaks the second rule.
func (o *omission) checking(stream func(io.Writer) error, hasApplied bool) func(io.Writer) error {
	if !o.isActive() {
		return stream
	}
	return func(w io.Writer) error {
		f, err := o.formOfStream(func(copyTo io.Writer) error {
			return stream(io.MultiWriter(w, copyTo))
		})
		if err != nil {
			return err
		}
		return o.judge(f, hasApplied)
	}
}

// Restore calls the Restore of the machine.
func (s *Source) Restore(state []byte) error {
	if o := s.omission; o.isActive() && o.formOf(bytes.NewBuffer(state)) == otherForm {
		o.hasRestoredOther.Store(true)
	}
	return s.machine.Restore(state)
}

// RestoreStream calls the RestoreStream of the machine, which must be a Streamer.
func (s *Source) RestoreStream(r io.Reader) error {
	o := s.omission
	if !o.isActive() {
		return s.streamer.RestoreStream(r)
	}
	f, err := o.formOfStream(func(copyTo io.Writer) error {
		return s.streamer.RestoreStream(io.TeeReader(r, copyTo))
	})
	if f == otherForm {
		o.hasRestoredOther.Store(true)
	}
	return err
}
