package builtin

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"testing"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/service"
	"maelraft/raft"
)

// Release 2 wrote the test data: requests, each followed by its command in the log, and the
// snapshot after those commands. Do not regenerate it.
func TestLinKVBytesMatchRelease(t *testing.T) {
	text, err := os.ReadFile("testdata/87d5c25-commands.txt")
	snapshot, snapshotErr := os.ReadFile("testdata/87d5c25-snapshot")
	if err = errors.Join(err, snapshotErr); err != nil {
		t.Fatal(err)
	}
	s := LinKV()
	var entries []raft.Entry
	for pair := range slices.Chunk(bytes.Split(bytes.TrimSpace(text), []byte("\n")), 2) {
		request, _ := jsonl.ParseObject(pair[0])
		c, err := s.Codec.Decode(pair[1])
		if err != nil {
			t.Fatal(err)
		}
		c.Op, err = s.Decode(service.Request{
			Type:  request.Type(),
			Field: func(name string) json.RawMessage { return request.Get(name) },
		})
		if got, _ := s.Codec.Encode(c); err != nil || !bytes.Equal(got, pair[1]) {
			t.Errorf("got  %s, %v\nwant %s", got, err, pair[1])
		}
		entry := raft.Entry{Index: raft.Index(len(entries) + 1), Command: pair[1]}
		entry.Request.Node = "n1" // or it would be a no-op
		entries = append(entries, entry)
	}
	for name, from := range map[string]io.Reader{
		"from the log": nil, "after retries": bytes.NewReader(snapshot),
	} {
		var got bytes.Buffer
		write, err := workloads[s.Name].Replay(from, entries)
		if err == nil {
			err = write(&got)
		}
		if err != nil || !bytes.Equal(got.Bytes(), snapshot) {
			t.Errorf("%s:\ngot  %q, %v\nwant %q", name, &got, err, snapshot)
		}
	}
}
