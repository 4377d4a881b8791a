package raftcheck

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"
)

type body map[string]any

// packet is a message of a script.
type packet struct {
	id        int
	src, dest string
	body      body
	sent      time.Duration
	arrived   bool
}

// script writes a journal. Each step takes a millisecond.
type script struct {
	nodes   []string
	now     time.Duration
	packets []*packet
	text    bytes.Buffer
	note    string
}

func newScript(nodes int) *script {
	s := &script{note: "all messages"}
	for i := range nodes {
		s.nodes = append(s.nodes, fmt.Sprint("n", i+1))
	}
	return s
}

func (s *script) send(src, dest string, b body) *packet {
	s.now += time.Millisecond
	p := &packet{id: len(s.packets), src: src, dest: dest, body: b, sent: s.now}
	s.packets = append(s.packets, p)
	return p
}

func (s *script) write(p *packet, fate string) {
	text, _ := json.Marshal(p.body)
	fmt.Fprintf(&s.text, `{"id":%d,"src":%q,"dest":%q,"sent_ns":%d,%q:%d,"body":%s}`+"\n",
		p.id, p.src, p.dest, p.sent, fate, s.now, text)
}

func (s *script) deliver(p *packet) *packet {
	s.now += time.Millisecond
	p.arrived = true
	s.write(p, "received_ns")
	return p
}

func (s *script) journal() []byte {
	for _, p := range s.packets {
		if !p.arrived {
			s.write(p, "lost_ns")
		}
	}
	return fmt.Appendf(s.text.Bytes(), `{"note":%q}`+"\n", s.note)
}

func (s *script) check(t testing.TB) Result {
	t.Helper()
	r, err := Check(bytes.NewReader(s.journal()), Cluster{Nodes: s.nodes})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (s *script) request(src, dest string, b body) *packet {
	b["msg_id"] = len(s.packets)
	return s.send(src, dest, b)
}

// reply sends and delivers a reply. It has the request's term, unless b has one.
func (s *script) reply(to *packet, suffix string, b body) *packet {
	all := body{"type": to.body["type"].(string) + suffix, "term": to.body["term"], "in_reply_to": to.body["msg_id"]}
	maps.Copy(all, b)
	return s.deliver(s.send(to.dest, to.src, all))
}

func (s *script) restart(node string) { s.deliver(s.request("c0", node, body{"type": "init"})) }

// askVote sends and delivers a RequestVote.
func (s *script) askVote(from, to string, term int64, last position) *packet {
	return s.deliver(s.request(from, to, body{
		"type": "request_vote", "term": term, "last_log_index": last.index, "last_log_term": last.term,
	}))
}

func (s *script) grant(request *packet) { s.reply(request, "_res", body{"vote_granted": true}) }

// elect has some nodes vote for a candidate, which then sends a heartbeat that is lost.
func (s *script) elect(node string, term int64, last position, voters ...string) {
	for _, voter := range voters {
		s.grant(s.askVote(node, voter, term, last))
	}
	s.offer(node, voters[0], term, last, 0)
}

// offer sends an AppendEntries with entries of the given terms, and does not deliver it.
func (s *script) offer(from, to string, term int64, prev position, commit int64, terms ...int64) *packet {
	entries := []body{}
	for i, term := range terms {
		entries = append(entries, body{"term": term, "op": write(position{prev.index + 1 + int64(i), term})})
	}
	return s.request(from, to, body{
		"type": "append_entries", "term": term, "prev_log_index": prev.index, "prev_log_term": prev.term,
		"entries": entries, "leader_commit": commit,
	})
}

// write returns the operation of the entry at a position.
func write(p position) body { return body{"type": "write", "key": p.index, "value": p.term} }

func (s *script) accept(request *packet) { s.reply(s.deliver(request), "_res", body{"success": true}) }

func (s *script) reject(request *packet) { s.reply(s.deliver(request), "_res", body{"success": false}) }

// broken returns the names of the rules that have findings.
func broken(r Result) (names []string) {
	for _, f := range r.Findings {
		if !slices.Contains(names, f.Rule) {
			names = append(names, f.Rule)
		}
	}
	return names
}
