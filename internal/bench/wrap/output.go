package wrap

import (
	"bufio"
	"io"
	"sync"
	"time"
)

// maxDelay is how long a line may wait for another. TCP itself delays acknowledgements for longer.
const maxDelay = 5 * time.Millisecond

// output is the node's stdout. Several goroutines write whole lines to it.
type output struct {
	mu     sync.Mutex
	buffer *bufio.Writer
	timer  *time.Timer // flushes the buffer
}

func newOutput(w io.Writer) *output {
	o := &output{buffer: bufio.NewWriterSize(w, 64<<10)}
	o.mu.Lock() // the timer may fire before it is stored
	defer o.mu.Unlock()
	o.timer = time.AfterFunc(maxDelay, func() {
		_, _ = o.Write(nil) // the next call repeats the error
	})
	return o
}

// Write writes a line now, after those that wait.
func (o *output) Write(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.timer.Stop()
	n, _ := o.buffer.Write(line) // Flush repeats the error
	return n, o.buffer.Flush()
}

// writeSoon writes a line together with the next one, which saves waking the bench and the peer.
func (o *output) writeSoon(line []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.buffer.Buffered() == 0 {
		o.timer.Reset(maxDelay)
	}
	return o.buffer.Write(line)
}
