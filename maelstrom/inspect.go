package maelstrom

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"strings"

	"maelraft/kv"
	"maelraft/maelstrom/internal/builtin"
	"maelraft/maelstrom/internal/plain"
	"maelraft/raft"
	"maelraft/raft/session"
	"maelraft/raft/wal"
)

// Inspection holds the options of the inspect command, which prints a node's data directory without
// modifying it.
type Inspection struct {
	Dir     string `arg:"" help:"Data directory of a node."`
	Entries bool   `xor:"what" help:"Show every entry of the log, not only those that change the membership."`
	State   bool   `xor:"what" help:"Print a backup instead, with one write request per key and line, after a set_limit request if the limit was changed. The node must be stopped."`
}

// Run writes the inspection to stdout. The command-line parser, kong, calls it.
func (i Inspection) Run() error {
	limitMemory()
	return i.write(os.Stdout)
}

func (i Inspection) write(out io.Writer) error {
	dir, err := wal.Dir(i.Dir)
	switch {
	case err != nil:
		return err
	case i.State:
		return writeState(dir, out)
	}
	return wal.Inspect(dir, plain.NewWriter(out), i.Entries)
}

// writeState writes a node's keys and values as requests that recreate them in another cluster:
//
//	{"type":"write","key":"x","value":7}
//
// It applies the whole log, because the directory does not record the commit index. The output may
// therefore include writes that were never acknowledged.
func writeState(dir wal.FS, out io.Writer) error {
	identity, err := wal.Whose(dir)
	if err != nil {
		return err
	}
	if identity.Node == "" {
		return fmt.Errorf("%s is not the data directory of a node", dir.Path(""))
	}
	if _, name, isOther := strings.Cut(identity.Cluster, serviceSeparator); isOther {
		return fmt.Errorf("%s belongs to the service %s: --state can only write the keys of lin-kv",
			dir.Path(""), name)
	}
	options := wal.Options{FS: dir, Identity: identity, Convert: func(old *wal.Format2) error {
		return builtin.ConvertFormat2(old, slog.New(slog.DiscardHandler))
	}}
	err = wal.ReadStored(options, func(saved raft.Saved) error {
		store, members, err := replay(saved)
		if err != nil {
			return err
		}
		if members.Witness(raft.NodeID(identity.Node)) {
			return fmt.Errorf("%s belongs to a witness, which stores no keys or values: "+
				"use the directory of another node", dir.Path(""))
		}
		return writeRequests(store, out)
	})
	if errors.Is(err, wal.ErrLocked) {
		return fmt.Errorf("%s is in use: stop the node first, and restart it afterwards",
			dir.Path(""))
	}
	return err
}

// replay returns the store and the members after a node's snapshot and all of its log.
func replay(saved raft.Saved) (*kv.Store, *raft.Configuration, error) {
	store, members := kv.New(), &saved.Snapshot.Config
	machine, err := session.New(store, kv.Digest, session.Limits{})
	if err == nil && saved.Snapshot.Size() > 0 {
		err = machine.RestoreStream(saved.Snapshot.Reader())
	}
	if err != nil {
		return nil, nil, err
	}
	decode := builtin.LinKV().Codec.Decode
	for _, e := range saved.Entries {
		// A command that does not decode is skipped, as it is on every replica.
		if e.Config != nil {
			members = e.Config
		} else if c, err := decode(e.Command); err == nil {
			machine.Apply(e.Index, c)
		}
	}
	return store, members, nil
}

// writeRequests writes one request for each key of a store, after one for its limit if that is not
// the default. If the store is above its limit, its size takes the limit's place, so that all keys
// can be restored.
func writeRequests(store *kv.Store, out io.Writer) error {
	lines := bufio.NewWriter(out)
	if limit := max(store.Limit(), store.Charged()); limit != kv.MaxBytes {
		fmt.Fprintf(lines, `{"type":"set_limit","bytes":%d}`+"\n", limit)
	}
	for key, value := range store.All() {
		_, err := fmt.Fprintf(lines, `{"type":"write","key":%s,"value":%s}`+"\n", key, value)
		if err != nil {
			return err
		}
	}
	return lines.Flush()
}
