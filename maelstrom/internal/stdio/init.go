package stdio

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	maelstrom "github.com/jepsen-io/maelstrom/demo/go"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/backend/drops"
)

// For each init, Run sets the node's ID without a lock, calls the handler and then sends a reply.
// So the gate passes it only the first valid init, and holds the next line until the reply is out.

// ErrInvalidCluster is wrapped by an error of Config.Start that blames the list of nodes.
var ErrInvalidCluster = errors.New("invalid node_ids")

// handleInit starts the node. Run has set the client's ID and NodeIDs.
func (s *server) handleInit() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping {
		return errors.New("the node is shutting down")
	}
	s.peers = map[string]*atomic.Bool{}
	for _, id := range s.client.NodeIDs() {
		if id != s.client.ID() {
			s.peers[id] = &atomic.Bool{}
		}
	}
	node, err := s.Start(backend.Cluster{
		ID: s.client.ID(), Nodes: s.client.NodeIDs(), Start: s.start, Send: s.sendToPeer,
	})
	if err == nil {
		s.backend = node
		s.initAt = time.Now()
	}
	return err
}

// handleRepeatedInit confirms an init that says the same as the first, whose reply may be lost.
func (s *server) handleRepeatedInit(m jsonl.Message) {
	body, err := parseInit(m)
	from := m.Origin()
	if err == nil && !slices.Equal(body.NodeIDs, s.client.NodeIDs()) {
		err = fmt.Errorf("this node is already %q of %q", s.client.ID(), s.client.NodeIDs())
	}
	switch {
	case !from.HasMsgID:
		s.Drops.Add(drops.NoMsgID, "src", m.Src, "type", "init")
	case err != nil:
		s.gate.reject(from, err)
	default:
		s.reply(from.Src, from.MsgID, backend.OK("init", nil))
	}
}

func parseInit(m jsonl.Message) (body maelstrom.InitMessageBody, err error) {
	f := jsonl.Fields{Object: m.Body}
	body.Type = "init"
	body.NodeID = f.Name("node_id")
	body.NodeIDs = f.Names("node_ids")
	id, hasID := m.Body.Int("msg_id")
	body.MsgID = int(id)
	switch {
	case f.Err != nil:
		return body, f.Err
	case !hasID:
		return body, errors.New("msg_id is missing")
	case body.NodeID != m.Dest:
		return body, errors.New("node_id differs from dest")
	case slices.ContainsFunc(body.NodeIDs, func(id string) bool { return len(id) > backend.MaxName }):
		return body, fmt.Errorf("a name in node_ids is longer than %d bytes", backend.MaxName)
	}
	return body, nil
}

// initHandler adapts the handler of init for the client's Handle.
func (g *gate) initHandler(handle func() error) maelstrom.HandlerFunc {
	return func(maelstrom.Message) error {
		g.initErr = handle()
		return nil // finishInit withholds the init_ok after an error
	}
}

// beginInit passes a valid init to Run, without the members that could confuse it.
func (g *gate) beginInit(m jsonl.Message) {
	body, err := parseInit(m)
	text, _ := json.Marshal(body) // marshaling names and numbers cannot fail
	line := jsonl.AppendMessage(nil, m.Src, m.Dest, text)
	if err == nil && len(line) >= bufio.MaxScanTokenSize-1 {
		err = errors.New("node_ids is too long")
	}
	if err != nil {
		g.server.Drops.Add(drops.BadInit, "error", err)
		return
	}
	g.server.start = classifyStart(m, len(body.NodeIDs))
	g.pass(line)
	g.inInit = true
}

// finishInit waits for Run's reply to an init, and sends it if the node has started. The error is
// one that ends the process.
func (g *gate) finishInit() error {
	if !g.inInit {
		return nil
	}
	g.inInit = false
	reply := <-g.server.output.initReply
	switch {
	case g.initErr == nil:
		g.server.output.open(reply)
	case errors.Is(g.initErr, ErrInvalidCluster):
		g.server.Drops.Add(drops.BadInit, "error", g.initErr)
	default:
		return g.initErr
	}
	return nil
}
