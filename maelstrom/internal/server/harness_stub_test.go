package server

import (
	"fmt"
	"slices"
	"time"

	"maelraft/internal/base/jsonl"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/mesh"
)

// stub is an in-process node without Raft.
type stub struct {
	// answer returns the body of the reply to a request. Without one, the request times out as
	// late as a membership change does.
	answer  func(request jsonl.Object) string
	timeout time.Duration
	events  *logText
}

func (s stub) Submit(r backend.Request, done func(backend.Reply)) {
	body := s.answer(r.Body)
	if body == "" {
		time.AfterFunc(s.timeout, func() { done(backend.NoReply) })
		return
	}
	done(backend.Verbatim(split([]byte(body))))
}

func (s stub) PeerChanged(peer string, event backend.PeerEvent) {
	fmt.Fprintln(s.events, event, peer)
}

func (stub) Receive(string, jsonl.Object) {}
func (stub) Drain()                       {}
func (stub) Close() error                 { return nil }

// useStub replaces the program of a member by a stub.
func (cfg *config) useStub(answer func(request jsonl.Object) string) stub {
	s := stub{answer, backend.ChangeTimeoutFactor * cfg.timeout, &logText{}}
	cfg.program, cfg.node = "", nil
	cfg.identity = &mesh.Identity{ID: "id-of-" + cfg.name, Peers: map[string]string{}}
	cfg.own = &Own{Start: func(backend.Cluster) (backend.Backend, error) { return s, nil }}
	return s
}

// scripted answers status and barrier with fixed replies, unless those are empty.
func scripted(status, barrier string) func(jsonl.Object) string {
	replies := map[string]string{backend.TypeStatus: status, backend.TypeBarrier: barrier}
	return func(request jsonl.Object) string { return replies[request.Type()] }
}

// echoing answers a request as a toy of that name does, unless it has one of the slow types.
func echoing(name string, slow ...string) func(jsonl.Object) string {
	return func(request jsonl.Object) string {
		if slices.Contains(slow, request.Type()) {
			return ""
		}
		return string(echo(name, request).Text())
	}
}
