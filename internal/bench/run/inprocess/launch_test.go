package inprocess_test

import (
	"context"
	"io"
	"sync"

	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/maelstrom"
)

// launchOwnNode starts maelraft's own nodes. The last argument, if any, is their data directory.
func launchOwnNode(o options.Flags) process.Launcher {
	return func(dir string, args []string) (*process.Running, error) {
		node := maelstrom.Options{
			Workload: o.Workload, Seed: o.Seed, Thrifty: true, Copies: true,
		}
		if len(args) > 0 {
			node.DataDir = args[len(args)-1]
		}
		var p pauser
		serve := func(ctx context.Context, in io.Reader, out, log io.Writer) error {
			in, out = pausedInput{ctx, &p, in}, pausedOutput{ctx, &p, out}
			return maelstrom.ServeUntil(context.Background(), in, out, log, node)
		}
		r, err := process.Function(serve)(dir, args)
		if err == nil {
			r.Pause = p.pause
		}
		return r, err
	}
}

// pauser holds up the input and the output of a node that is a function. Its timers keep running.
type pauser struct {
	mu      sync.Mutex
	resumed chan struct{} // nil unless the node is paused
}

func (p *pauser) pause(paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if paused && p.resumed == nil {
		p.resumed = make(chan struct{})
	} else if !paused && p.resumed != nil {
		close(p.resumed)
		p.resumed = nil
	}
}

// wait returns when the node is not paused, or has been killed.
func (p *pauser) wait(alive context.Context) {
	p.mu.Lock()
	resumed := p.resumed
	p.mu.Unlock()
	if resumed != nil {
		select {
		case <-resumed:
		case <-alive.Done():
		}
	}
}

type pausedInput struct {
	alive context.Context
	*pauser
	in io.Reader
}

func (p pausedInput) Read(b []byte) (int, error) {
	defer p.wait(p.alive)
	return p.in.Read(b)
}

type pausedOutput struct {
	alive context.Context
	*pauser
	out io.Writer
}

func (p pausedOutput) Write(b []byte) (int, error) {
	p.wait(p.alive)
	return p.out.Write(b)
}
