package maelstrom

import (
	"bufio"
	"bytes"
	"encoding/json"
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

// Inspection is a look at a node's data directory, as the command line has it. It changes nothing.
type Inspection struct {
	Dir     string `arg:"" help:"Data directory of a node."`
	Entries bool   `xor:"what" help:"Show every entry of the log, not only those that change the membership."`
	State   bool   `xor:"what" help:"Write a backup instead: for each key the request that writes it, one a line. The node must have ended."`
}

// Run shows what is there. kong calls it.
func (i Inspection) Run() error { return i.write(os.Stdout) }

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

// writeState writes what a node has as requests, which make another cluster have the same:
//
//	{"type":"write","key":"x","value":7}
//
// All of the log counts, as a directory does not say what of it is committed. So there may be
// writes that nobody was promised.
func writeState(dir wal.FS, out io.Writer) error {
	whose, err := wal.Whose(dir)
	if err != nil {
		return err
	}
	if whose.Node == "" {
		return fmt.Errorf("%s is not the data directory of a node", dir.Path(""))
	}
	if _, name, isOther := strings.Cut(whose.Cluster, serviceSeparator); isOther {
		return fmt.Errorf("%s belongs to the service %s: --state can only write the keys of lin-kv",
			dir.Path(""), name)
	}
	saved, err := wal.Read(wal.Options{FS: dir, Identity: whose, Convert: func(old *wal.Format2) error {
		return builtin.ConvertFormat2(old, slog.New(slog.DiscardHandler))
	}})
	if errors.Is(err, wal.ErrLocked) {
		return fmt.Errorf("%s is in use: end the node first, and start it again afterwards",
			dir.Path(""))
	}
	if err != nil {
		return err
	}
	members := &saved.Snapshot.Config
	store := kv.New()
	machine, err := session.New(store, kv.Digest, session.Limits{})
	if err == nil && len(saved.Snapshot.State) > 0 {
		err = machine.Restore(saved.Snapshot.State)
	}
	if err != nil {
		return err
	}
	for _, e := range saved.Entries {
		if e.Config != nil {
			members = e.Config
		} else if c, err := builtin.LinKV().Codec.Decode(e.Command); err == nil { // else it is executed nowhere
			machine.Apply(e.Index, c)
		}
	}
	if members.Witness(raft.NodeID(whose.Node)) {
		return fmt.Errorf("%s is of a witness, which has no keys and values: "+
			"take that of another node", dir.Path(""))
	}
	return writeRequests(store.Snapshot(), out)
}

// writeRequests writes a request for each pair of a store's snapshot.
func writeRequests(snapshot []byte, out io.Writer) error {
	const request = `{"type":"write","key":%s,"value":%s}` + "\n"
	pairs, lines := json.NewDecoder(bytes.NewReader(snapshot)), bufio.NewWriter(out)
	_, err := pairs.Token()
	for pair := [2]json.RawMessage{}; err == nil && pairs.More(); {
		if err = pairs.Decode(&pair); err == nil {
			_, err = fmt.Fprintf(lines, request, pair[0], pair[1])
		}
	}
	return errors.Join(err, lines.Flush())
}
