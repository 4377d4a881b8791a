package testcluster

import (
	"context"
	"io"
	"sync"

	"maelraft/internal/bench/cluster/process"
)

// Gate pauses a node that is a function, by blocking its input and its output. Unlike the pause of
// a process, that stops no timer.
type Gate struct {
	life context.Context // canceled by a kill

	mu      sync.Mutex
	resumed chan struct{} // nil unless the node is paused
}

// Pause pauses the node, or resumes it.
func (g *Gate) Pause(isPaused bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	switch {
	case isPaused && g.resumed == nil:
		g.resumed = make(chan struct{})
	case !isPaused && g.resumed != nil:
		close(g.resumed)
		g.resumed = nil
	}
}

// WaitWhilePaused returns when the node is not paused, or has been killed.
func (g *Gate) WaitWhilePaused() {
	g.mu.Lock()
	resumed := g.resumed
	g.mu.Unlock()
	if resumed != nil {
		select {
		case <-resumed:
		case <-g.life.Done():
		}
	}
}

type gatedReader struct {
	gate *Gate
	in   io.Reader
}

// Read waits after it has read, because the pause may have begun while it was blocked.
func (r gatedReader) Read(b []byte) (int, error) {
	defer r.gate.WaitWhilePaused()
	return r.in.Read(b)
}

type gatedWriter struct {
	gate *Gate
	out  io.Writer
}

func (w gatedWriter) Write(b []byte) (int, error) {
	w.gate.WaitWhilePaused()
	return w.out.Write(b)
}

// Pausable is process.Function for nodes that the bench's nemesis may pause.
func Pausable(
	run func(ctx context.Context, in io.Reader, out, errs io.Writer) error,
) process.Launcher {
	return func(id string, args []string) (*process.Running, error) {
		gate := &Gate{}
		gated := func(ctx context.Context, in io.Reader, out, errs io.Writer) error {
			gate.life = ctx
			return run(ctx, gatedReader{gate, in}, gatedWriter{gate, out}, errs)
		}
		running, err := process.Function(gated)(id, args)
		if err == nil {
			running.Pause = gate.Pause
		}
		return running, err
	}
}
