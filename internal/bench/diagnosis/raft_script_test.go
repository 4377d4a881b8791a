package diagnosis

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/raft/raftcheck"
	"maelraft/internal/bench/result"
)

type raftBody map[string]any

// raftEntry is the index and the term of an entry.
type raftEntry struct{ index, term int }

type raftPacket struct {
	id             int
	src, dest      string
	body           raftBody
	sent, received time.Duration
}

// raftScript writes the messages of a Raft. Each step takes a millisecond.
type raftScript struct {
	isVirtual bool
	nodes     []string
	now       time.Duration
	packets   []*raftPacket
	result    result.Result
}

func newRaftScript(nodes int) *raftScript {
	s := &raftScript{}
	for i := range nodes {
		s.nodes = append(s.nodes, fmt.Sprint("n", i+1))
	}
	return s
}

func (s *raftScript) send(src, dest string, b raftBody) *raftPacket {
	s.now += time.Millisecond
	if b["in_reply_to"] == nil {
		b["msg_id"] = len(s.packets)
	}
	p := &raftPacket{id: len(s.packets), src: src, dest: dest, body: b, sent: s.now}
	s.packets = append(s.packets, p)
	return p
}

func (s *raftScript) deliver(p *raftPacket) *raftPacket {
	s.now += time.Millisecond
	p.received = s.now
	return p
}

// answer delivers a request of Raft and sends its reply, which it does not deliver.
func (s *raftScript) answer(request *raftPacket, yes bool) *raftPacket {
	s.deliver(request)
	kind, result := request.body["type"].(string), "success"
	if kind == "request_vote" {
		result = "vote_granted"
	}
	return s.send(request.dest, request.src, raftBody{
		"type": kind + "_res", "term": request.body["term"], result: yes, "in_reply_to": request.id,
	})
}

func (s *raftScript) agree(request *raftPacket) *raftPacket {
	return s.deliver(s.answer(request, true))
}

func (s *raftScript) refuse(request *raftPacket) *raftPacket {
	return s.deliver(s.answer(request, false))
}

func (s *raftScript) restart(node string) {
	s.deliver(s.send("c0", node, raftBody{"type": "init"}))
}

func (s *raftScript) campaign(from, to string, term int, end raftEntry) *raftPacket {
	return s.send(from, to, raftBody{
		"type":           "request_vote",
		"term":           term,
		"last_log_index": end.index,
		"last_log_term":  end.term,
	})
}

// elect has some nodes vote for a candidate, which then sends a heartbeat that is lost.
func (s *raftScript) elect(node string, term int, end raftEntry, voters ...string) {
	for _, voter := range voters {
		s.agree(s.campaign(node, voter, term, end))
	}
	s.offer(node, voters[0], term, end, 0)
}

// offer sends an AppendEntries with entries of the given terms, and does not deliver it.
func (s *raftScript) offer(
	from, to string, term int, prev raftEntry, commit int, terms ...int,
) *raftPacket {
	entries := []raftBody{}
	for i, term := range terms {
		entries = append(entries, raftBody{"term": term, "op": raftWrite(prev.index+1+i, term)})
	}
	return s.send(from, to, raftBody{
		"type": "append_entries", "term": term, "prev_log_index": prev.index,
		"prev_log_term": prev.term, "entries": entries, "leader_commit": commit,
	})
}

// raftWrite returns the command of an entry.
func raftWrite(index, term int) raftBody {
	return raftBody{"type": "write", "key": index, "value": term}
}

func (s *raftScript) serve(request *raftPacket) {
	kind := request.body["type"].(string) + "_ok"
	s.deliver(s.send(request.dest, request.src, raftBody{"type": kind, "in_reply_to": request.id}))
}

// explain checks the messages, and returns the evidence and the advice of all findings.
func (s *raftScript) explain(t *testing.T, causes ...result.Cause) (evidence, advice string) {
	t.Helper()
	var journal []byte
	for _, p := range s.packets {
		body, _ := json.Marshal(p.body)
		fate := fmt.Sprintf(`"received_ns":%d`, p.received)
		if p.received == 0 {
			fate = fmt.Sprintf(`"lost_ns":%d`, p.sent)
		}
		journal = fmt.Appendf(journal,
			`{"id":%d,"src":%q,"dest":%q,"type":%q,"sent_ns":%d,%s,"body":%s}`+"\n",
			p.id, p.src, p.dest, p.body["type"], p.sent, fate, body)
	}
	journal = append(journal, `{"note":"all messages"}`+"\n"...)
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, network.MessagesFile), journal, 0o600); err != nil {
		t.Fatal(err)
	}
	checked, err := raftcheck.Check(bytes.NewReader(journal), raftcheck.Cluster{Nodes: s.nodes})
	if err != nil {
		t.Fatal(err)
	}
	s.result.Raft = &checked.Raft
	s.result.Conclude(causes)
	if len(s.result.Findings) == 0 {
		t.Fatal("there is no finding")
	}
	h := &history.History{Nodes: s.nodes}
	h.Ops = first(s.result.Checked.Strict.Anomalies).Ops
	ran := Run{History: h, Dir: dir}
	if s.isVirtual {
		ran.Virtual = &Virtual{Journal: journal}
	}
	Explain(&s.result, ran)
	var given []string
	for _, f := range s.result.Findings {
		evidence += strings.Join(f.Evidence.Strings(), "\n") + "\n"
		if f.Advice != "" {
			given = append(given, f.Advice)
		}
	}
	return evidence, strings.Join(given, "\n")
}
