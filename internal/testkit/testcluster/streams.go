package testcluster

import (
	"bytes"
	"sync"
)

// pipe has no limit on its capacity. Its reader waits in a way that testing/synctest understands.
type pipe struct {
	mu       sync.Mutex
	changed  sync.Cond
	unread   bytes.Buffer
	isClosed bool
}

func newPipe() *pipe {
	p := &pipe{}
	p.changed.L = &p.mu
	return p
}

// add appends to the pipe, unless it is closed.
func (p *pipe) add(parts ...[]byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isClosed {
		return
	}
	for _, part := range parts {
		p.unread.Write(part)
	}
	p.changed.Signal()
}

func (p *pipe) Read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.unread.Len() == 0 && !p.isClosed {
		p.changed.Wait()
	}
	return p.unread.Read(b) // io.EOF if it is empty
}

func (p *pipe) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isClosed = true
	p.changed.Signal()
}

// discard closes the pipe, and drops what has not been read.
func (p *pipe) discard() {
	p.close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unread = bytes.Buffer{}
}

// lineWriter cuts what is written into lines, which take may keep.
type lineWriter struct {
	take func(line []byte)
	part []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for text := range bytes.Lines(p) {
		w.part = append(w.part, text...)
		if line, isWhole := bytes.CutSuffix(w.part, []byte("\n")); isWhole {
			w.take(line)
			w.part = nil
		}
	}
	return len(p), nil
}
