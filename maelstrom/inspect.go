package maelstrom

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"maelraft/kv"
	"maelraft/maelstrom/internal/builtin"
	"maelraft/maelstrom/internal/jsonl"
	"maelraft/maelstrom/internal/plain"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/session"
	"maelraft/raft/wal"
)

// Inspection holds the options of the inspect command, which prints a node's data directory without
// modifying it.
type Inspection struct {
	Dir     string `arg:"" help:"Data directory of a node."`
	Entries bool   `xor:"what" help:"Show every entry of the log, not only those that change the membership."`
	State   bool   `xor:"what" help:"Print the state of lin-kv instead, with one write request per key and line, after a set_limit request if the limit was changed. The node must be stopped. Unlike a file of the command backup, this has no checksum."`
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
	return readStopped(dir, false, func(n stoppedNode) error {
		if !n.isLinKV {
			return fmt.Errorf("%s belongs to the service %s: --state can only write the keys of lin-kv; "+
				"use the command backup", dir.Path(""), n.service)
		}
		store, err := replay(n.Saved)
		if err != nil {
			return err
		}
		return writeRequests(store, out)
	})
}

// replay returns the store after a node's snapshot and all of its log.
func replay(saved raft.Saved) (*kv.Store, error) {
	store := kv.New()
	machine, err := session.New(store, kv.Digest, session.Limits{})
	if err == nil && saved.Snapshot.Size() > 0 {
		err = machine.RestoreStream(saved.Snapshot.Reader())
	}
	if err != nil {
		return nil, err
	}
	decode := builtin.LinKV().Codec.Decode
	for _, e := range saved.Entries {
		// A command that does not decode is skipped, as it is on every replica.
		if c, err := decode(e.Command); err == nil && e.Config == nil {
			machine.Apply(e.Index, c)
		}
	}
	return store, nil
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

// maxRequestLine is beyond the longest line of writeRequests, whose canonical key may be longer
// than the key that a client sent.
const maxRequestLine = 16 << 20

// readRequests executes the output of writeRequests on an empty store, and returns a function that
// writes the resulting state as a node's snapshot has it.
func readRequests(in io.Reader) (state func(io.Writer) error, err error) {
	store, lines := kv.New(), jsonl.NewReader(in, maxRequestLine)
	for number := 1; ; number++ {
		line, err := lines.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil && len(bytes.TrimSpace(line)) > 0 {
			err = executeRequest(store, line)
		}
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
	}
	machine, err := session.New(store, kv.Digest, session.Limits{})
	if err != nil {
		return nil, err
	}
	return machine.CaptureStream(), nil
}

func executeRequest(store *kv.Store, line []byte) error {
	body, err := jsonl.ParseObject(line)
	if err != nil {
		return fmt.Errorf("the backup is truncated or damaged: %w", err)
	}
	if op := kv.Op(body.Type()); op != kv.Write && op != kv.SetLimit {
		return errors.New("this is neither a write nor a set_limit request")
	}
	linKV := builtin.LinKV()
	command, err := linKV.Decode(service.Request{
		Type: body.Type(), Field: func(name string) json.RawMessage { return body.Get(name) },
	})
	if err == nil {
		_, err = linKV.Reply(command, store.Apply(command))
	}
	return err
}
