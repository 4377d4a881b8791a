package turns

import (
	"bytes"
	"io"
	"sync/atomic"

	"maelraft/internal/base/jsonl"
)

// Detector passes on the input of a node on the wall clock. If the first line is an init in virtual
// time, it reports the end of the input instead, and keeps all of it for Run.
type Detector struct {
	in      io.Reader
	started bool
	first   atomic.Pointer[[]byte] // a node that gets a signal does not wait for its reader
}

// NewDetector returns a Detector that reads in.
func NewDetector(in io.Reader) *Detector { return &Detector{in: in} }

// Read implements io.Reader. It judges by the first read, because the bench writes init at once.
func (d *Detector) Read(p []byte) (int, error) {
	if d.first.Load() != nil {
		return 0, io.EOF
	}
	n, err := d.in.Read(p)
	if d.started || n == 0 {
		return n, err
	}
	d.started = true
	if jsonl.Peek(p[:n], "now") == nil || !bytes.Contains(p[:n], []byte(`"virtual_time"`)) {
		return n, err
	}
	first := bytes.Clone(p[:n])
	d.first.Store(&first)
	return 0, io.EOF
}

// Virtual returns the whole input if it is in virtual time, and otherwise nil.
func (d *Detector) Virtual() io.Reader {
	first := d.first.Load()
	if first == nil {
		return nil
	}
	return io.MultiReader(bytes.NewReader(*first), d.in)
}
