package raftcheck

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"slices"
	"testing"
)

var modelSeeds = flag.Uint64("model-seeds", 6, "runs of the model Raft")

// model is a correct Raft in the worst environment that the check allows for. The network loses,
// repeats and reorders messages. Nodes restart, handle their input in any order, and write their
// output in any order.
type model struct {
	*script
	random   *rand.Rand
	byID     bool // replies have in_reply_to; otherwise they have match_index
	replicas []*replica
	inFlight []*packet
	answered int // operations of clients
}

type modelEntry struct {
	Term int64 `json:"term"`
	Op   body  `json:"op"`
}

type replica struct {
	name     string
	term     int64
	votedFor string
	log      []modelEntry // log[0] is a placeholder
	volatile
}

type volatile struct {
	isLeader      bool
	commit        int64
	lastID        int
	votes         map[string]bool
	match         map[string]int64
	waiting       map[position]*packet
	input, output []*packet
}

func take(random *rand.Rand, from *[]*packet) *packet {
	i := random.IntN(min(len(*from), 8))
	if random.IntN(20) == 0 {
		i = len(*from) - 1
	}
	p := (*from)[i]
	*from = slices.Delete(*from, i, i+1)
	return p
}

func runModel(seed uint64, messages int) *model {
	m := &model{script: newScript(3 + int(seed%3)), random: rand.New(rand.NewPCG(seed, 0)), byID: seed%2 == 0}
	for _, name := range m.nodes {
		m.replicas = append(m.replicas, &replica{name: name, log: []modelEntry{{}}})
	}
	for len(m.packets) < messages {
		m.step(m.replicas[m.random.IntN(len(m.replicas))])
	}
	return m
}

func (m *model) step(r *replica) {
	switch dice := m.random.IntN(1000); {
	case dice < 1:
		r.volatile = volatile{}
		m.restart(r.name)
	case dice < 4:
		m.campaign(r)
	case dice < 50 && r.isLeader:
		m.propose(r)
	case dice < 170 && r.isLeader:
		m.replicate(r, m.nodes[m.random.IntN(len(m.nodes))])
	case dice < 400 && len(r.input) > 0:
		m.handle(r, take(m.random, &r.input))
	case dice < 700 && len(r.output) > 0:
		p := take(m.random, &r.output)
		m.inFlight = append(m.inFlight, m.send(p.src, p.dest, p.body))
	case dice > 850 && len(m.inFlight) > 0:
		m.transmit(take(m.random, &m.inFlight))
	}
}

func (m *model) transmit(p *packet) {
	to, fate := slices.Index(m.nodes, p.dest), m.random.IntN(10)
	if fate == 0 || to < 0 {
		return
	}
	if fate == 1 {
		m.inFlight = append(m.inFlight, p)
	}
	m.replicas[to].input = append(m.replicas[to].input, m.deliver(p))
}

func (r *replica) last() int64 { return int64(len(r.log) - 1) }

func (r *replica) emit(dest string, b body) {
	if dest != r.name {
		r.lastID++
		b["term"], b["msg_id"] = r.term, r.lastID
		r.output = append(r.output, &packet{src: r.name, dest: dest, body: b})
	}
}

func (m *model) campaign(r *replica) {
	r.term, r.votedFor, r.isLeader, r.votes = r.term+1, r.name, false, map[string]bool{r.name: true}
	for _, peer := range m.nodes {
		r.emit(peer, body{"type": "request_vote", "last_log_index": r.last(), "last_log_term": r.log[r.last()].Term})
	}
}

func (m *model) propose(r *replica) {
	value := m.random.IntN(3)
	r.log = append(r.log, modelEntry{r.term, body{"type": "write", "key": 0, "value": value}})
	r.waiting[position{r.last(), r.term}] = m.deliver(m.request("c1", r.name, body{"type": "write", "key": 0, "value": value}))
}

func (m *model) replicate(r *replica, peer string) {
	prev := max(r.match[peer], r.last()-m.random.Int64N(4)*m.random.Int64N(r.last()+1))
	r.emit(peer, body{
		"type": "append_entries", "prev_log_index": prev, "prev_log_term": r.log[prev].Term, "leader_commit": r.commit,
		"entries": slices.Clone(r.log[prev+1 : min(prev+m.random.Int64N(8), r.last())+1]),
	})
}

func (m *model) handle(r *replica, p *packet) {
	term := p.body["term"].(int64)
	if term > r.term {
		r.term, r.votedFor, r.isLeader, r.votes = term, "", false, nil
	}
	switch isCurrent := term == r.term; p.body["type"] {
	case "request_vote":
		m.answer(r, p, body{"type": "request_vote_res", "vote_granted": isCurrent && r.vote(p)})
	case "append_entries":
		end := p.body["prev_log_index"].(int64) + int64(len(p.body["entries"].([]modelEntry)))
		m.answer(r, p, body{"type": "append_entries_res", "success": isCurrent && r.store(p, end), "end": end})
	default:
		if isCurrent {
			m.count(r, p)
		}
	}
	for index := range r.commit + 1 {
		if request := r.waiting[position{index, r.log[index].Term}]; request != nil {
			delete(r.waiting, position{index, r.log[index].Term})
			r.emit("c1", body{"type": "write_ok", "in_reply_to": request.body["msg_id"]})
			m.answered++
		}
	}
}

func (m *model) answer(r *replica, request *packet, b body) {
	if m.byID {
		b["in_reply_to"] = request.body["msg_id"]
	} else {
		b["match_index"] = b["end"]
	}
	r.emit(request.src, b)
}

func (r *replica) vote(p *packet) bool {
	index, term, own := p.body["last_log_index"].(int64), p.body["last_log_term"].(int64), r.log[r.last()].Term
	if r.votedFor == "" && (term > own || term == own && index >= r.last()) {
		r.votedFor = p.src
	}
	return r.votedFor == p.src
}

func (r *replica) store(p *packet, end int64) bool {
	r.votes = nil
	prev, entries := p.body["prev_log_index"].(int64), p.body["entries"].([]modelEntry)
	if prev > r.last() || r.log[prev].Term != p.body["prev_log_term"] {
		return false
	}
	for i, e := range entries {
		if index := prev + 1 + int64(i); index > r.last() || r.log[index].Term != e.Term {
			r.log = append(r.log[:index], e)
		}
	}
	r.commit = max(r.commit, min(p.body["leader_commit"].(int64), end))
	return true
}

// count handles a reply of the current term.
func (m *model) count(r *replica, p *packet) {
	if p.body["vote_granted"] == true && r.votes != nil {
		if r.votes[p.src] = true; len(r.votes) > len(m.nodes)/2 {
			r.isLeader, r.votes, r.match, r.waiting = true, nil, map[string]int64{}, map[position]*packet{}
		}
	}
	if p.body["success"] != true || !r.isLeader {
		return
	}
	end, copies := p.body["end"].(int64), 1
	r.match[p.src] = max(r.match[p.src], end)
	for _, match := range r.match {
		if match >= end {
			copies++
		}
	}
	if copies > len(m.nodes)/2 && r.log[end].Term == r.term {
		r.commit = max(r.commit, end)
	}
}

func TestNoFindingInACorrectRaft(t *testing.T) {
	answered := 0
	for seed := range *modelSeeds {
		m := runModel(seed, 1000)
		if r := m.check(t); len(r.Findings) > 0 {
			t.Fatalf("seed %d: %+v", seed, r.Findings[0])
		}
		answered += m.answered
	}
	if answered < int(*modelSeeds) {
		t.Errorf("the model answered only %d operations", answered)
	}
}

// BenchmarkCheck checks 100,000 messages. At the bench's default rate, five nodes take more than a
// minute to send that many.
func BenchmarkCheck(b *testing.B) {
	m := runModel(2, 100_000)
	journal := m.journal()
	b.SetBytes(int64(len(journal)))
	for b.Loop() {
		r, err := Check(bytes.NewReader(journal), Cluster{Nodes: m.nodes})
		if err != nil || len(r.Findings) > 0 || len(r.Inconclusive) > 0 {
			b.Fatal(err, r.Findings, r.Inconclusive)
		}
	}
}
