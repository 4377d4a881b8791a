package overlay

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
)

const vote = `{"type":"request_vote","term":1,"message":{"LastIndex":1.50,"x":"<"}}`

// relayingNode returns n1 of four nodes, which can only pass relays on, and what it sends.
func relayingNode() (*Node, *[]string) {
	var sent []string
	o := &Node{drops: drops.New(slog.New(slog.DiscardHandler)), links: map[string]*link{}}
	o.cluster = backend.Cluster{
		ID: "n1", Nodes: []string{"n1", "n2", "n3", "n4"},
		Send: func(to string, body []byte) bool {
			sent = append(sent, to+" "+string(body))
			return true
		},
	}
	for _, id := range o.cluster.Nodes[1:] {
		o.links[id] = newLink("n1", id)
	}
	return o, &sent
}

func object(t *testing.T, text string) jsonl.Object {
	o, err := jsonl.ParseObject([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestRelayIsPassedOnUnchangedForOneHop(t *testing.T) {
	const text = `{"type":"relay","from":"n2","to":"n4","heard":"n1","body":` + vote + `}`
	o, sent := relayingNode()
	o.Receive("n2", object(t, text))
	o.Receive("n3", object(t, text)) // it has already taken a detour
	if want := []string{"n4 " + text}; !slices.Equal(*sent, want) {
		t.Errorf("sent %q, want %q", *sent, want)
	}
}

func TestInvalidRelaysAreDropped(t *testing.T) {
	const valid = `{"type":"relay","from":"n2","to":"n3","heard":"","body":` + vote + `}`
	for from, replacements := range map[string][]string{
		`"from":"n2"`: {`"From":"n2"`, `"from":2`, `"from":"n9"`, `"from":"n1"`},
		`"to":"n3"`:   {`"x":1`, `"to":["n3"]`, `"to":"n9"`, `"to":"n2"`},
		`"heard":""`:  {`"x":1`, `"heard":null`, `"heard":"n9"`, `"heard":"n2"`},
		`"body":`:     {`"x":`},
		vote:          {`null`, `[]`, `{}`, `{"type":5}`, `{"type":"relay"}`, `{"type":"read"}`},
	} {
		for _, to := range replacements {
			o, sent := relayingNode()
			text := strings.Replace(valid, from, to, 1)
			o.Receive("n2", object(t, text))
			if len(*sent) > 0 || o.drops.Dropped()[drops.BadPeerMessage] != 1 {
				t.Errorf("%s: sent %q, dropped %v", text, *sent, o.drops.Dropped())
			}
		}
	}
}
