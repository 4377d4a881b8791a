package availability

import (
	"context"
	"io"
	"sync"

	"maelraft/internal/bench/cluster/process"
)

// nodeFunc is a node that runs in this process.
type nodeFunc = func(ctx context.Context, in io.Reader, out, errs io.Writer) error

// pausable is process.Function for a node that the nemesis may pause. The pause blocks the node's
// input and output. Unlike the pause of a process, it stops no timer.
func pausable(run nodeFunc) process.Launcher {
	return func(id string, args []string) (*process.Running, error) {
		g := &gate{}
		launch := process.Function(func(ctx context.Context, in io.Reader, out, errs io.Writer) error {
			return run(ctx, gatedReader{in, g, ctx}, gatedWriter{out, g, ctx}, errs)
		})
		running, err := launch(id, args)
		if err == nil {
			running.Pause = g.setPaused
		}
		return running, err
	}
}

// gate blocks its callers while a node is paused.
type gate struct {
	mu      sync.Mutex
	resumed chan struct{} // nil unless the node is paused
}

func (g *gate) setPaused(paused bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case paused && g.resumed == nil:
		g.resumed = make(chan struct{})
	case !paused && g.resumed != nil:
		close(g.resumed)
		g.resumed = nil
	}
}

// wait returns once the node runs, or has been killed.
func (g *gate) wait(alive context.Context) {
	g.mu.Lock()
	resumed := g.resumed
	g.mu.Unlock()
	if resumed != nil {
		select {
		case <-resumed:
		case <-alive.Done():
		}
	}
}

type gatedReader struct {
	in    io.Reader
	gate  *gate
	alive context.Context
}

// Read waits after it has read, because the pause may have begun while it was blocked.
func (r gatedReader) Read(b []byte) (int, error) {
	defer r.gate.wait(r.alive)
	return r.in.Read(b)
}

type gatedWriter struct {
	out   io.Writer
	gate  *gate
	alive context.Context
}

func (w gatedWriter) Write(b []byte) (int, error) {
	w.gate.wait(w.alive)
	return w.out.Write(b)
}
