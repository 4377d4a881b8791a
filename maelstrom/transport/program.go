package transport

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"sync"

	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/workbench/process"
)

// Program returns a node that is a program. It runs where we do, and with it ends whatever it has
// started, whether it ends by itself or we do, by whatever means. Control characters on its stderr
// are escaped, because the log may go to a terminal.
func Program(bin string, args []string) Node {
	return func(ctx context.Context, in io.Reader, out, logs io.Writer) error {
		path, err := filepath.Abs(bin) // a plain name would be looked for elsewhere
		if err != nil {
			return err
		}
		p, err := process.ProgramIn("", path)("", args)
		if err != nil {
			return err
		}
		stop := context.AfterFunc(ctx, p.Kill)
		defer stop()
		go func() { // ends with the program or with in
			_, _ = io.Copy(p.Stdin, in)
			_ = p.Stdin.Close()
		}()
		var streams sync.WaitGroup
		streams.Go(func() { _, _ = io.Copy(out, p.Stdout) })
		streams.Go(func() { _, _ = io.Copy(plain.NewWriter(logs), p.Stderr) })
		status := p.Wait()
		p.Kill() // what it has started, which may keep the streams open
		streams.Wait()
		for _, stream := range []io.Closer{p.Stdin, p.Stdout, p.Stderr} {
			_ = stream.Close()
		}
		return errors.New(status)
	}
}
