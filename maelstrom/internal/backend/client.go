package backend

import (
	"bytes"
	"errors"
	"fmt"

	"maelraft/internal/base/jsonl"
)

// This file has what the server shares with its client, package transport.

// StreamProtocol is the protocol to which a client upgrades for a stream of requests.
const StreamProtocol = "maelstrom"

// MaxConnections limits the connections of clients, if the process may open so many files. An
// idle one costs 25 KB of memory, or 60 KB with TLS.
const MaxConnections = 6000

// MaxLine is the length in bytes of the longest line on a link or a stream.
const MaxLine = 16 << 20

// MessagesMetric is the name of the metric that counts the messages to peers.
const MessagesMetric = "maelraft_messages_sent_total"

// LinkStatus is the state of the link with one peer.
type LinkStatus struct {
	Sends    bool    `json:"sends"`    // there is a connection to the peer, and no fault cuts it
	Receives bool    `json:"receives"` // the same for the connection from the peer
	Trip     float64 `json:"round_trip_ms,omitempty"`
	Dropped  int64   `json:"dropped,omitempty"` // messages, for lack of a connection or of capacity
	Error    string  `json:"error,omitempty"`
	Process  string  `json:"process,omitempty"` // of the peer that is connected
}

// The errors of ParseRequest.
var (
	ErrTooLong   = fmt.Errorf("the body is longer than %d bytes", MaxRequest)
	ErrNotObject = errors.New(`the body is not a JSON object like {"type":"status"}`)
	errNotUTF8   = errors.New("the body is not valid UTF-8")
)

// ParseRequest parses the body of a client's request. The result is on one line, and may refer to
// text. The error is for the client, with code 12.
func ParseRequest(text []byte) (jsonl.Object, error) {
	if len(text) > MaxRequest {
		return jsonl.Object{}, ErrTooLong
	}
	body, err := jsonl.ParseObject(text)
	switch {
	case errors.Is(err, jsonl.ErrNotUTF8):
		return body, errNotUTF8
	case errors.Is(err, jsonl.ErrTooManyFields):
		return body, err
	case errors.Is(err, jsonl.ErrTooDeep) && bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")):
		return body, err
	case err != nil:
		return body, ErrNotObject
	}
	if line := jsonl.OneLine(body.Text()); len(line) < len(body.Text()) {
		return jsonl.Split(line)
	}
	return body, nil
}
