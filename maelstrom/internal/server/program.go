package server

import (
	"context"
	"io"
	"path/filepath"
	"sync"

	"maelraft/internal/base/printable"
	"maelraft/internal/base/proc"
)

// Program returns a Node that runs a program in the current directory. When the program or this
// process ends, by any means, so does every process that the program has started. Control
// characters on its stderr are escaped, because the log may go to a terminal.
func Program(bin string, args []string) Node { return programWithEnv(bin, args, nil) }

func programWithEnv(bin string, args, env []string) Node {
	return func(ctx context.Context, in io.Reader, out, logs io.Writer) error {
		path, err := filepath.Abs(bin) // a plain name would be looked up in PATH
		if err != nil {
			return err
		}
		p, err := proc.Start("", path, args, env)
		if err != nil {
			return err
		}
		defer context.AfterFunc(ctx, p.Kill)()
		go func() { // returns when the program exits or its input ends
			_, _ = io.Copy(p.Stdin, in)
			_ = p.Stdin.Close()
		}()
		var streams sync.WaitGroup
		streams.Go(func() { _, _ = io.Copy(out, p.Stdout) })
		streams.Go(func() { _, _ = io.Copy(printable.NewWriter(logs), p.Stderr) })
		status := p.Wait()
		p.Kill() // its descendants, which may keep the streams open
		streams.Wait()
		for _, stream := range []io.Closer{p.Stdin, p.Stdout, p.Stderr} {
			_ = stream.Close()
		}
		return &exitError{status, p.ExitCode()}
	}
}

// exitError is the result of a Program that has run, even if it has exited with code 0.
type exitError struct {
	status string
	code   int // -1 if a signal has ended the program
}

func (e *exitError) Error() string { return e.status }
