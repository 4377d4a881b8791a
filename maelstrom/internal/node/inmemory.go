package node

import (
	"context"
	"log/slog"
	"strings"
)

const (
	// raftLacksData starts Raft's warning that the cluster has entries of an earlier run, although
	// the node's storage was empty. It advises to replace the node.
	raftLacksData = "this node has restarted without its data"
	// noDataDir replaces that warning, because a new node would forget as much.
	noDataDir = "this node has no data directory, so it forgot its votes and acknowledgements " +
		"when it restarted; a node keeps them only if it has --data-dir from its first start"
)

// inMemoryHandler passes on Raft's log lines for a node without a data directory. Raft knows
// neither of directories nor of flags.
type inMemoryHandler struct{ slog.Handler }

// Handle implements slog.Handler.
func (h inMemoryHandler) Handle(ctx context.Context, r slog.Record) error {
	if strings.HasPrefix(r.Message, raftLacksData) {
		r.Message = noDataDir
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h inMemoryHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return inMemoryHandler{h.Handler.WithAttrs(attrs)}
}

// WithGroup implements slog.Handler.
func (h inMemoryHandler) WithGroup(name string) slog.Handler {
	return inMemoryHandler{h.Handler.WithGroup(name)}
}
