package driver

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
)

// A panic never ends the process. Its effect depends on what it can have damaged.

// guard runs a step of the loop or the state machine. A panic there may have left either of them
// inconsistent, so the node leaves the cluster, which its peers tolerate like a crash.
func (d *Driver[C, R]) guard(step func()) {
	defer func() {
		if p := recover(); p != nil {
			d.failNode(panicError(p))
			d.logPanic(p)
		}
	}()
	step()
}

// failNode takes the node out of the cluster. Any of the driver's goroutines may call it.
func (d *Driver[C, R]) failNode(cause error) {
	d.replica.halt(cause)
	d.inbox.wake() // the loop collects the outcomes of the node's requests
	d.failAll(unknownOutcome(cause))
}

// logPanic logs a panic that fails the node. It must be called by the function that recovers, while
// the stack still shows the origin.
func (d *Driver[C, R]) logPanic(p any) {
	d.Log.Error("INVARIANT BROKEN: this node takes no further part in the cluster",
		"panic", fmt.Sprint(p), "stack", string(debug.Stack()))
}

// recoverAs logs a panic in user code that does not change the state, and turns it into an error.
// It must be deferred.
func (r *Replica[C, R]) recoverAs(err *error, method string) {
	if p := recover(); p != nil {
		*err = r.logPanicIn(method, p)
	}
}

// logPanicIn logs a panic that its caller has recovered, and returns it as an error.
func (r *Replica[C, R]) logPanicIn(method string, p any, attributes ...any) error {
	r.log.Error(method+" panicked",
		append(attributes, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))...)
	return panicError(p)
}

// callBack calls the callback of a request. A panic there cannot have damaged the node, and is only
// logged.
func (d *Driver[C, R]) callBack(done func(R, error), result R, err error) {
	defer func() {
		if p := recover(); p != nil {
			d.Log.Error("a callback panicked",
				"panic", fmt.Sprint(p), "stack", string(debug.Stack()))
		}
	}()
	if done != nil {
		done(result, err)
	}
}

// recoveringHandler drops a log record if the user's handler panics. There is nowhere else to
// report that panic.
type recoveringHandler struct{ inner slog.Handler }

func (h recoveringHandler) Enabled(ctx context.Context, level slog.Level) bool {
	defer func() { _ = recover() }()
	return h.inner.Enabled(ctx, level)
}

func (h recoveringHandler) Handle(ctx context.Context, r slog.Record) error {
	defer func() { _ = recover() }()
	return h.inner.Handle(ctx, r)
}

func (h recoveringHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return recoveringHandler{h.inner.WithAttrs(attrs)}
}

func (h recoveringHandler) WithGroup(name string) slog.Handler {
	return recoveringHandler{h.inner.WithGroup(name)}
}
