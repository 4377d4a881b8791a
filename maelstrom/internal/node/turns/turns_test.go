package turns

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/node"
)

func TestClientOfInitShowsARestart(t *testing.T) {
	const init = `{"now":0,"src":%q,"body":{"type":"init","node_id":"n0","node_ids":["n0"]}}`
	for client, want := range map[string]backend.Start{
		"c0": backend.FirstStart, "c1": backend.Restart,
	} {
		var got backend.Start
		start := func(init Init) (*node.Stepped, error) {
			got = init.Cluster.Start
			return nil, errors.New("the test needs no node")
		}
		in := strings.NewReader(fmt.Sprintf(init, client))
		err := Run(in, io.Discard, Config{Start: start, Stderr: io.Discard})
		if got != want {
			t.Errorf("from %s: got %d, want %d; %v", client, got, want, err)
		}
	}
}
