package network

import (
	"bytes"
	"context"
	"encoding/json"

	"maelraft/internal/bench/cluster/protocol"
)

// Service handles a request body and returns the body of the reply, or nil. age is the number of
// writes that were missing from the state that served the request.
type Service func(client string, body []byte) (reply []byte, age int)

// Uses counts the requests to a service.
type Uses struct {
	Requests int `json:"requests"`
	// Stale counts replies from an outdated state. Oldest is the largest number of writes that such
	// a state was missing.
	Stale  int `json:"stale"`
	Oldest int `json:"oldest"`
}

// AddService makes name a destination, unless it is one already. Requests wait for Serve.
func (rt *Network) AddService(name string) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if !rt.isService(name) {
		rt.nodes[name], rt.stats.Services[name] = newInbox(&rt.waiting), Uses{}
	}
}

// Serve runs a service until ctx is canceled. Its messages have the same latency as messages
// between nodes, but faults do not affect them.
func (rt *Network) Serve(ctx context.Context, name string, s Service) {
	rt.AddService(name)
	rt.Feed(ctx, name, rt.Inbox(name), &serviceInput{rt, name, s})
}

// serviceInput adapts a Service to the stdin that Feed writes to.
type serviceInput struct {
	rt   *Network
	name string
	call Service
}

// Write handles one request per line. It expects whole lines.
func (s *serviceInput) Write(lines []byte) (int, error) {
	for line := range bytes.Lines(lines) {
		var m struct {
			Src  string
			Body json.RawMessage
		}
		if err := json.Unmarshal(line, &m); err != nil {
			return 0, err
		}
		if body, age := s.call(m.Src, m.Body); body != nil {
			s.rt.reply(protocol.Message{Src: s.name, Dest: m.Src, Kind: protocol.BodyType(body), Body: body, Age: age})
		}
	}
	return len(lines), nil
}

// reply counts and routes a service's reply.
func (rt *Network) reply(m protocol.Message) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	u := rt.stats.Services[m.Src]
	u.Requests++
	if m.Age > 0 {
		u.Stale++
		u.Oldest = max(u.Oldest, m.Age)
	}
	rt.stats.Services[m.Src] = u
	rt.post(m)
}

// isService reports whether id names a service.
func (rt *Network) isService(id string) bool {
	_, is := rt.stats.Services[id]
	return is
}
