package node_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"slices"
	"testing"

	"maelraft/maelstrom/internal/base/jsonl"
	"maelraft/maelstrom/internal/node"
	"maelraft/maelstrom/internal/node/builtin"
	"maelraft/maelstrom/service"
)

// Release 2 wrote the test data: requests, each followed by its command in the log, and the
// snapshot after those commands. Do not regenerate it.
func TestLinKVBytesMatchRelease(t *testing.T) {
	text, err := os.ReadFile("testdata/87d5c25-commands.txt")
	snapshot, snapshotErr := os.ReadFile("testdata/87d5c25-snapshot")
	if err = errors.Join(err, snapshotErr); err != nil {
		t.Fatal(err)
	}
	s := builtin.LinKV()
	var commands [][]byte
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
		commands = append(commands, pair[1])
	}
	for name, from := range map[string][]byte{"from the log": nil, "after retries": snapshot} {
		if got, err := node.SnapshotAfter(s, from, commands); err != nil || !bytes.Equal(got, snapshot) {
			t.Errorf("%s:\ngot  %q, %v\nwant %q", name, got, err, snapshot)
		}
	}
}
