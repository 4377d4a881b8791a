package systemtest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"maelraft/internal/base/bounded"
	"maelraft/maelstrom"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
	"maelraft/maelstrom/internal/node/overlay"
	"maelraft/maelstrom/internal/stdio"
	"maelraft/raft"
)

// This file has what the tests know of the node from outside: its limits and its messages.

const (
	maxRequest      = backend.MaxRequest
	maxLine         = 2 * maxRequest
	maxName         = backend.MaxName
	maxAdminRequest = 32 << 10
	maxPendingBytes = 64 << 20
	maxSmallReply   = bounded.Small

	silence       = stdio.StartupSilence
	clientTimeout = overlay.MinClientTimeout
	drainTimeout  = 5 * time.Second
)

// defaultClusterName is the default of --cluster-name.
const defaultClusterName = "maelraft"

// initLine starts n1 as a cluster of one node.
const initLine = `{"src":"c1","dest":"n1","body":` +
	`{"type":"init","node_id":"n1","node_ids":["n1"],"msg_id":1}}` + "\n"

// Options has a short name here, because nearly every test sets some.
type Options = maelstrom.Options

type statusOK struct {
	Role            string
	Term            raft.Term
	VotedFor        raft.NodeID `json:"voted_for"`
	Leader          string
	HasLeader       bool `json:"has_leader"`
	Applied         raft.Index
	LastTerm        raft.Term `json:"last_term"`
	Snapshot        raft.Index
	ElectionTimeout int64 `json:"election_timeout_ms"`
	Failed, Full    bool
	Failure         string
	Dropped         map[drops.Reason]uint64
	Members         membersBody `json:"configuration"`
}

type membersBody struct {
	Index                                 raft.Index
	Voters, Outgoing, Learners, Witnesses []raft.NodeID
}

type proxyBody struct {
	Type    string
	Number  uint64
	Run     uint64 `json:"life"` // of the member
	Timeout int64  `json:"patience_us"`
	Seen    raft.Index
	Client  string
	Body    json.RawMessage
}

type proxyOKBody struct {
	Type   string
	Number uint64
	Run    uint64 `json:"life"` // of the member
	Body   any
}

// relay returns a message of the overlay that wraps another.
func relay(from, to, heard, body string) string {
	return fmt.Sprintf(`{"type":"relay","from":%q,"to":%q,"heard":%q,"body":%s}`,
		from, to, heard, body)
}

// sampleBodies returns a Raft message of every type, all of term 1.
func sampleBodies() map[string]map[string]any {
	golden, err := os.ReadFile("../../../raft/wire/testdata/2a3de92e.jsonl")
	if err != nil {
		panic(err)
	}
	all := map[string]map[string]any{}
	for line := range bytes.Lines(golden) {
		var body map[string]any
		if err := json.Unmarshal(line, &body); err != nil {
			panic(err)
		}
		if typ := body["type"].(string); all[typ] == nil {
			all[typ] = body
		}
	}
	return all
}
