package process

import (
	"context"
	"fmt"
	"io"
	"time"
)

// Function returns a Launcher for nodes that are functions in this process. The function must
// return soon after its context is canceled or its stdin is closed. Such nodes cannot be paused.
func Function(node func(ctx context.Context, in io.Reader, out, errs io.Writer) error) Launcher {
	return func(string, []string) (*Running, error) {
		in, stdin := io.Pipe()
		stdout, out := io.Pipe()
		stderr, errs := io.Pipe()
		ctx, end := context.WithCancel(context.Background())
		kill := func() {
			end()
			for _, f := range []io.Closer{in, out, errs} {
				_ = f.Close()
			}
		}
		status := make(chan string, 1)
		go func() {
			defer kill()
			status <- fmt.Sprint("it returned ", node(ctx, in, out, errs))
		}()
		return &Running{
			Stdin: stdin, Stdout: stdout, Stderr: stderr, Wait: func() string { return <-status },
			Kill: kill, Pause: func(bool) {},
			Memory: func(int64) int64 { return 0 }, Processor: func() time.Duration { return 0 },
		}, nil
	}
}
