package capture

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
)

// This file tells the failures of a machine from those of the destination of its state.

// ErrPanic is driver.ErrPanic.
var ErrPanic = errors.New("driver: panic")

// Panic is a panic in a capture. Snapshot has no other way to report an error.
type Panic struct {
	Value any
	Stack []byte
}

// Error implements error.
func (p *Panic) Error() string { return fmt.Sprintf("panic: %v", p.Value) }

// Unwrap returns ErrPanic, and the value if that is an error.
func (p *Panic) Unwrap() []error {
	if cause, ok := p.Value.(error); ok {
		return []error{ErrPanic, cause}
	}
	return []error{ErrPanic}
}

// recovered returns a panic as an error. It must be called while the stack still shows the origin.
func recovered(value any) error {
	if passedOn, ok := value.(*Panic); ok {
		return passedOn // by a wrapper, with the stack of the wrapped machine
	}
	if err, ok := value.(error); ok && errors.Is(err, ErrLoss) {
		return err // the machine has not panicked
	}
	return &Panic{value, debug.Stack()}
}

// try makes a call of the machine, and returns a panic there as an error.
func try(call func()) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = recovered(p)
		}
	}()
	call()
	return nil
}

// Writer is the destination of a state. It counts the bytes, and keeps the first error of To.
type Writer struct {
	To    io.Writer
	Bytes int64
	Err   error

	writing bool // stays set if To panics
}

// Write implements io.Writer.
func (w *Writer) Write(b []byte) (int, error) {
	if w.Err != nil {
		return 0, w.Err
	}
	w.writing = true
	n, err := w.To.Write(b)
	w.Bytes, w.Err, w.writing = w.Bytes+int64(n), err, false
	return n, err
}

// receive calls the function of a capture, and returns its error or its panic, unless To has
// failed: the function may drop that error. It does not recover from a panic of To.
func (w *Writer) receive(stream func(io.Writer) error) (err error) {
	defer func() {
		if w.writing {
			return
		}
		if p := recover(); p != nil {
			err = recovered(p)
		}
		if w.Err != nil {
			err = w.Err
		}
	}()
	return stream(w)
}
