package cli

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"maelraft/internal/base/proc"
)

// duplicateWindow is how long after a signal another one counts as its duplicate. timeout signals
// its child and then their group, and wrappers such as npm forward the terminal's own SIGINT.
const duplicateWindow = 500 * time.Millisecond

// SignalContext returns a context that ends at SIGINT or SIGTERM. A second signal ends the process.
func SignalContext() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.Background())
	received := make(chan os.Signal, 1)
	signal.Notify(received, os.Interrupt, syscall.SIGTERM)
	go func() {
		defer signal.Stop(received)
		catch(ctx, received, cancel)
	}()
	return ctx, func() { cancel(nil) }
}

// catch cancels ctx at the first signal. It returns when a signal may end the process again.
func catch(ctx context.Context, received <-chan os.Signal, cancel context.CancelCauseFunc) {
	select {
	case <-ctx.Done():
	case s := <-received:
		cancel(cause("stopped by a signal: " + s.String()))
		time.Sleep(duplicateWindow)
	}
}

// AttendedContext is SignalContext for a command that has results to store when its user has left.
// The context also ends when the terminal closes, or when a write finds that stdout or stderr has
// no reader. Neither ends the process from then on, because both repeat until it exits.
func AttendedContext() (context.Context, context.CancelFunc) {
	interrupt, stop := SignalContext()
	ctx, cancel := context.WithCancelCause(interrupt)
	hangups, brokenPipes := make(chan os.Signal, 1), make(chan os.Signal, 1)
	if !signal.Ignored(syscall.SIGHUP) { // by nohup
		signal.Notify(hangups, syscall.SIGHUP)
	}
	signal.Notify(brokenPipes, syscall.SIGPIPE) // unlike Ignore, this is not inherited by nodes
	go func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-hangups:
				cancel(cause("stopped by a signal: hangup"))
			case <-brokenPipes: // the pipe may also be the stdin of a node that has been killed
				if proc.LostReader(os.Stdout) || proc.LostReader(os.Stderr) {
					cancel(cause("stopped, because the reader of the output has exited"))
				}
			}
		}
	}()
	return ctx, stop
}

// cause says why a context has been canceled.
type cause string

func (c cause) Error() string { return string(c) }

func (c cause) Unwrap() error { return context.Canceled }
