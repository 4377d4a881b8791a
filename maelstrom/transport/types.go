package transport

import (
	"encoding/json"

	"maelraft/maelstrom/internal/backend"
)

// MessagesMetric is the counter in GET /metrics of the messages to peers. Its label is their type.
const MessagesMetric = backend.MessagesMetric

// Status is the response to GET /status.
type Status struct {
	Cluster string                        `json:"cluster"`
	Node    string                        `json:"node"`
	Version string                        `json:"version"`           // of the program that serves
	Program string                        `json:"program,omitempty"` // of --bin; empty for a service
	Up      bool                          `json:"up"`                // the node takes messages
	Timeout int64                         `json:"client_timeout_ms"` // the time to answer within
	Own     json.RawMessage               `json:"own,omitempty"`     // the status_ok of a service
	Links   map[string]backend.LinkStatus `json:"links"`
	// Addresses are those of the peers, by name.
	Addresses map[string]string `json:"addresses,omitempty"`
	// Identities are the random identities of the node and of all peers that it has known. They
	// tell two clusters of one name apart.
	Identities []string `json:"identities,omitempty"`
	// ServicesError says why the services of a program are unavailable at this node.
	ServicesError string `json:"services_error,omitempty"`
	// Fork tells a cluster from its copies, which have the same identities.
	Fork string `json:"fork,omitempty"`
	// Process tells this process from others of the node's name.
	Process string `json:"process,omitempty"`
	// Waiting says why a node has not found its cluster yet, or has not finished its move.
	Waiting string `json:"waiting,omitempty"`
	// DownError says why the node does not run although its process does.
	DownError string `json:"down_error,omitempty"`
	// ReloadError says why the node does not use the certificates in its files.
	ReloadError string `json:"reload_error,omitempty"`
	// RestartError says why the node may not return from a restart with those files, and is empty
	// if it would.
	RestartError string `json:"restart_error"`
}

// Fault is what happens to the messages in one direction of a link.
type Fault struct {
	Loss    float64 `json:"loss,omitempty"`     // the share that is dropped
	DelayMS int     `json:"delay_ms,omitempty"` // how much later the others arrive
}

// Faults are the faults of a node's links. The server drops and delays the messages itself, and
// the connections stay up. Unlike a firewall, that works without root and on every system.
type Faults struct {
	Cut  []string         `json:"cut,omitempty"`  // peers with which all messages are dropped
	From map[string]Fault `json:"from,omitempty"` // for messages from peers
	To   map[string]Fault `json:"to,omitempty"`   // for messages to peers
	// ForMS is the time in ms after which the faults expire; 0 is never. A tester renews them, so
	// that they do not outlive it if it is killed.
	ForMS int `json:"for_ms,omitempty"`
}
