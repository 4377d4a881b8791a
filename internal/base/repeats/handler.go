package repeats

import (
	"context"
	"log/slog"
)

// Limit returns a logger like out, in which the lines with one message count as a lasting failure.
// It is for a library that reports each occurrence.
func Limit(out *slog.Logger, message string) *slog.Logger {
	return slog.New(handler{out.Handler(), New(out), message})
}

// handler is that of Limit.
type handler struct {
	slog.Handler
	log     *Log
	message string
}

// Handle implements slog.Handler.
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	if r.Message != h.message {
		return h.Handler.Handle(ctx, r)
	}
	var args []any
	for attr := range r.Attrs {
		args = append(args, attr)
	}
	leftOut, isDue := h.log.record("", fingerprint(r.Message, args))
	if !isDue {
		return nil
	}
	if leftOut > 0 {
		r.AddAttrs(slog.Int("left_out", leftOut))
	}
	return h.Handler.Handle(limited, r)
}

// WithAttrs implements slog.Handler.
func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.log, h.message}
}

// WithGroup implements slog.Handler.
func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.log, h.message}
}
