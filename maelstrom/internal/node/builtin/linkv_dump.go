package builtin

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"maelraft/internal/base/jsonl"
	"maelraft/kv"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/service"
	"maelraft/raft"
	"maelraft/raft/session"
)

// A dump is the state of lin-kv as requests that recreate it, one per line. The command inspect
// writes it with --state, and the command restore reads it.
//
//	{"type":"write","key":"x","value":7}

// WriteDump writes the state after a node's snapshot and all of its log.
func WriteDump(saved raft.Saved, out io.Writer) error {
	store, err := replay(saved)
	if err != nil {
		return err
	}
	return writeRequests(store, out)
}

// replay returns the store after a node's snapshot and all of its log. Replay creates only one
// machine unless its snapshot is written, so New can return the store.
func replay(saved raft.Saved) (*kv.Store, error) {
	store, linKV := kv.New(), LinKV()
	linKV.New = func() service.Machine[kv.Command, kv.Result] { return store }
	valid, err := node.NewServiceWith(linKV, linKVShortcuts)
	if err != nil {
		return nil, err
	}
	var state io.Reader
	if saved.Snapshot.Size() > 0 {
		state = saved.Snapshot.Reader()
	}
	_, err = valid.Replay(state, saved.Entries)
	return store, err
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

// ReadDump executes the output of WriteDump on an empty store, and returns a function that writes
// the resulting state as a node's snapshot has it.
func ReadDump(in io.Reader) (state func(io.Writer) error, err error) {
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
	if err := checkKVFields(body); err != nil {
		return err
	}
	linKV := LinKV()
	command, err := linKV.Decode(service.Request{
		Type: body.Type(), Field: func(name string) json.RawMessage { return body.Get(name) },
	})
	if err == nil {
		_, err = linKV.Reply(command, store.Apply(command))
	}
	return err
}
