package builtin

import (
	"fmt"
	"log/slog"

	"maelraft/internal/base/jsonl"
	"maelraft/kv"
	"maelraft/maelstrom/internal/backend"
	"maelraft/raft/session"
	"maelraft/raft/wal"
)

// ConvertFormat2 marks the lin-kv commands in a log of release 1, so that every replica
// executes them by that release's rules. It also checks that the snapshot and every command can be
// read, because a failure after the migration would leave data that no release opens.
func ConvertFormat2(old *wal.Format2, log *slog.Logger) error {
	machine, err := session.New(kv.New(), kv.Digest, session.Limits{})
	if err == nil && len(old.Snapshot.State) > 0 {
		err = machine.Restore(old.Snapshot.State)
	}
	if err != nil {
		return err
	}
	for i := range old.Entries {
		e := &old.Entries[i]
		if e.Request.Node == "" { // a no-op or a configuration
			continue
		}
		if e.Command, err = markCommand(e.Command); err != nil {
			return fmt.Errorf("entry %d: %w", e.Index, err)
		}
		if len(e.Command) > backend.MaxRequest*3/2 {
			log.Warn("an old entry may be too large to replicate; a follower that lacks it "+
				"catches up only after the next snapshot", "index", e.Index, "bytes", len(e.Command))
		}
	}
	return nil
}

// markCommand returns an encoded command of format 2 with its mark.
func markCommand(text []byte) ([]byte, error) {
	fields, err := jsonl.ParseObject(text)
	if err != nil {
		return nil, err
	}
	c, err := decodeSession(fields)
	if err != nil {
		return nil, err
	}
	c = c.Format2()
	if c.Op, err = decodeOperation(fields, c); err != nil {
		return nil, err
	}
	return encodeCommand(c)
}
