package benchtest

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/network/services"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload"
)

// Weather configures the network faults and node crashes. They are drawn from the seed of the test
// and, except for Delay, stop when the cluster heals.
type Weather struct {
	Delay     time.Duration // mean message delay
	Partition time.Duration // length of each partition and of the gap after it; 0 for none
	Duplicate bool          // one message in ten is delivered twice
	Kill      time.Duration // mean time between kills; 0 for none
	Quirks    bool          // seq-kv has Maelstrom's bug
}

// Program starts a node. It is called again after each kill.
type Program func(*Peer) Process

// Process is a running node. Its methods may be called concurrently.
type Process interface {
	// Answer handles a client request, like Node.
	Answer(kind string, body []byte) (workload.Fields, error)
	// Receive handles a message from another node.
	Receive(from string, message any)
}

// Peer is a node's handle on the network.
type Peer struct {
	Name   string
	Others []string
	*network
	process Process
	draws   *rand.Rand // per node, so that nodes do not affect each other's draws
	dead    bool
}

// Send sends a message, which the network may drop. As in Maelstrom, the first message in a node's
// inbox blocks the later ones.
func (p *Peer) Send(to string, message any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	copies := 1
	if p.Duplicate && !p.healed && p.draws.IntN(10) == 0 {
		copies = 2
	}
	for range copies {
		if p.dead || p.full() {
			return
		}
		due := time.Now().Add(clock.Gap(p.draws, p.Delay))
		if p.inbox[to].After(due) {
			due = p.inbox[to]
		}
		p.inbox[to] = due.Add(handling)
		p.pending++
		time.AfterFunc(time.Until(due), func() { p.deliver(p.Name, to, message) })
	}
}

// full reports whether the network is flooded, and records a note the first time. The caller holds
// mu.
func (p *Peer) full() bool {
	if p.pending < maxPending {
		return false
	}
	if !p.flooded {
		p.flooded = true
		p.record.Note(checker.Flood, fmt.Sprintf("%d messages are in flight", p.pending), nil)
	}
	return true
}

// Ask calls one of Maelstrom's services, which partitions do not affect, and decodes the result
// into reply. An error reply is returned as a *workload.Refusal.
func (p *Peer) Ask(service string, request workload.Fields, reply any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	p.mu.Lock()
	there, back := clock.Gap(p.draws, p.Delay), clock.Gap(p.draws, p.Delay)
	p.mu.Unlock()
	time.Sleep(there)
	p.mu.Lock()
	answer := p.services[service].Answer(p.Name, body).Reply
	p.mu.Unlock()
	time.Sleep(back)
	var refusal struct {
		Type string
		workload.Refusal
	}
	if err := json.Unmarshal(answer, &refusal); err != nil || refusal.Type == "error" {
		return cmp.Or(err, error(&refusal.Refusal))
	}
	return json.Unmarshal(answer, reply)
}

// Every calls do periodically until the node is killed. The intervals are random, with mean pause,
// so that nodes do not run in lockstep.
func (p *Peer) Every(pause time.Duration, do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	time.AfterFunc(pause/2+clock.Gap(p.draws, pause/2), func() {
		if p.alive() {
			do()
			p.Every(pause, do)
		}
	})
}

func (p *Peer) alive() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.dead
}

const (
	// handling is how long a node is busy with a message.
	handling = time.Millisecond
	// maxPending limits the messages in flight. More count as a flood.
	maxPending = 3000
	// restart is the downtime of a killed node.
	restart = 100 * time.Millisecond
)

// network carries messages between nodes in memory.
type network struct {
	Weather
	program Program
	names   []string

	mu       sync.Mutex
	services map[string]*services.Service
	seed     uint64
	draws    *rand.Rand // for faults
	record   *history.Recorder
	peers    map[string]*Peer
	inbox    map[string]time.Time // when each node will have processed its queued messages
	side     map[string]bool      // each node's side of the partition
	pending  int                  // messages in flight
	flooded  bool
	healed   bool
}

// NewCluster returns a cluster whose nodes are connected by a simulated network.
func NewCluster(nodes int, w Weather, program Program) *Cluster {
	n := &network{
		Weather: w, program: program,
		peers: map[string]*Peer{}, inbox: map[string]time.Time{}, side: map[string]bool{},
	}
	c := &Cluster{Members: map[string]Node{}, OnStart: n.start, OnHeal: n.heal}
	for i := range nodes {
		name := fmt.Sprint("n", i)
		n.names = append(n.names, name)
		c.Members[name] = func(kind string, body []byte) (workload.Fields, error) {
			return n.answer(name, kind, body)
		}
	}
	return c
}

func (n *network) start(record *history.Recorder, seed uint64) {
	n.record, n.seed, n.draws = record, seed, clock.Stream(seed, "faults", "")
	n.services = services.New(services.Options{Seed: seed, Quirks: n.Quirks})
	for _, name := range n.names {
		n.boot(name)
	}
	if n.Partition > 0 {
		time.AfterFunc(n.Partition, n.partition)
	}
	if n.Kill > 0 {
		time.AfterFunc(n.Kill, n.kill)
	}
}

// boot starts a node.
func (n *network) boot(name string) {
	others := slices.DeleteFunc(slices.Clone(n.names),
		func(other string) bool { return other == name })
	p := &Peer{Name: name, Others: others, network: n, draws: clock.Stream(n.seed, "node", name)}
	before := n.peer(name)
	if before != nil {
		p.draws = before.draws
	}
	p.process = n.program(p)
	n.mu.Lock()
	defer n.mu.Unlock()
	if before != nil {
		n.note("stop-kill", []string{name}, nil)
	}
	n.peers[name] = p
}

func (n *network) peer(name string) *Peer {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.peers[name]
}

var errDead = errors.New("the node was killed")

// answer passes a client request to a node. It drops the reply if the node was killed.
func (n *network) answer(name, kind string, body []byte) (workload.Fields, error) {
	p := n.peer(name)
	if !p.alive() {
		return nil, errDead
	}
	fields, err := p.process.Answer(kind, body)
	if !p.alive() {
		return nil, errDead
	}
	return fields, err
}

func (n *network) deliver(from, to string, message any) {
	n.mu.Lock()
	n.pending--
	p, cut := n.peers[to], n.side[from] != n.side[to]
	arrives := !cut && !p.dead
	n.mu.Unlock()
	if arrives {
		p.process.Receive(from, message)
	}
}

// note records the start or end of a fault, as the bench does. The caller holds mu.
func (n *network) note(f string, nodes []string, grudge map[string][]string) {
	n.record.Note(f, map[string]any{"nodes": nodes, "grudge": grudge}, nil)
}

// partition splits the nodes into two sides, or heals the current partition, and schedules its next
// call.
func (n *network) partition() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.healed {
		return
	}
	time.AfterFunc(n.Partition, n.partition)
	if len(n.side) > 0 {
		n.healPartition()
		return
	}
	places := n.draws.Perm(len(n.names))
	for _, place := range places[:1+n.draws.IntN(len(places)-1)] {
		n.side[n.names[place]] = true
	}
	grudge := map[string][]string{}
	for _, a := range n.names {
		for _, b := range n.names {
			if n.side[a] != n.side[b] {
				grudge[a] = append(grudge[a], b)
			}
		}
	}
	n.note("start-partition", nil, grudge)
}

func (n *network) healPartition() {
	clear(n.side)
	n.note("stop-partition", nil, nil)
}

// kill kills a node, which starts again a little later.
func (n *network) kill() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.healed {
		return
	}
	time.AfterFunc(clock.Gap(n.draws, n.Kill), n.kill)
	name := n.names[n.draws.IntN(len(n.names))]
	if n.peers[name].dead {
		return
	}
	n.peers[name].dead = true
	n.note("start-kill", []string{name}, nil)
	time.AfterFunc(restart, func() { n.boot(name) })
}

// heal ends all faults.
func (n *network) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.healed = true
	n.healPartition()
}
