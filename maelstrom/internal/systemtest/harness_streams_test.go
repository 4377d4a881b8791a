package systemtest

import (
	"bytes"
	"sync"
)

// syncBuffer is a writer that is safe for concurrent use.
type syncBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (n *syncBuffer) Write(p []byte) (int, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.text.Write(p)
}

// blockedWriter blocks every write until open is closed.
type blockedWriter struct {
	open   chan struct{}
	writes []string
}

func (w *blockedWriter) Write(p []byte) (int, error) {
	<-w.open
	w.writes = append(w.writes, string(p))
	return len(p), nil
}
