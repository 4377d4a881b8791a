package main

import (
	"fmt"
	"math/rand/v2"
	"time"

	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/driver"
	"maelraft/raft/session"
	"maelraft/raft/sim"
)

type (
	command = session.Command[kv.Command]
	result  = session.Result[kv.Result]
)

// warmUp is how long a cluster runs before counting starts. limit is the request timeout.
const (
	warmUp = 2 * time.Second
	limit  = time.Second
)

// values is the number of distinct values, as in Maelstrom. So four of five cas operations fail.
const values = 5

// scenario is one kind of load.
type scenario struct {
	name string
	ops  []kv.Op // operations are drawn uniformly from this list
	// targets returns the range of nodes that receive requests. The leader is node 0.
	targets    func(nodes int) (first, last int)
	floors     map[int]string // the minimum number of messages, by cluster size
	etcdCounts map[int]string
}

func atLeader(int) (first, last int)          { return 0, 0 }
func atFollowers(nodes int) (first, last int) { return 1, nodes - 1 }
func anywhere(nodes int) (first, last int)    { return 0, nodes - 1 }

var scenarios = []scenario{
	{"write at leader", []kv.Op{kv.Write}, atLeader, map[int]string{3: "4", 5: "8"}, map[int]string{3: "8", 5: "16"}},
	{"write at follower", []kv.Op{kv.Write}, atFollowers, map[int]string{3: "5", 5: "10 to 12"}, map[int]string{3: "9", 5: "17"}},
	{"read at leader", []kv.Op{kv.Read}, atLeader, map[int]string{3: "2 to 4", 5: "4 to 8"}, map[int]string{3: "4", 5: "8"}},
	{"read at follower", []kv.Op{kv.Read}, atFollowers, map[int]string{3: "2", 5: "4"}, map[int]string{3: "6", 5: "10"}},
	{"cas at leader", []kv.Op{kv.CAS}, atLeader, map[int]string{3: "4", 5: "8"}, map[int]string{3: "8", 5: "16"}},
	{"cas at follower", []kv.Op{kv.CAS}, atFollowers, map[int]string{3: "5", 5: "10 to 12"}, map[int]string{3: "9", 5: "17"}},
	{"a third each, anywhere", []kv.Op{kv.Read, kv.Write, kv.CAS}, anywhere, nil, nil},
	{"Maelstrom's mix, anywhere", []kv.Op{kv.Read, kv.Read, kv.Read, kv.Write, kv.CAS, kv.CAS}, anywhere, nil, nil},
}

func (s scenario) floor(nodes int) string   { return s.floors[nodes] }
func (s scenario) classic(nodes int) string { return s.etcdCounts[nodes] }

// run measures the scenario.
func (s scenario) run(nodes int, network sim.Network) column {
	settings := raft.Settings{NoEarlyCommit: !*early, NoThrift: !*thrifty, Leases: *lease, FirstElection: warmUp / 10}
	m := &meter{
		column:  column{scenario: s, sent: map[string]int{}, tookBy: map[kind][]time.Duration{}},
		Cluster: sim.New(*seed, nodes, settings, newMachine),
		rng:     rand.New(rand.NewPCG(*seed, uint64(nodes))),
		due:     map[raft.NodeID][]time.Duration{},
	}
	m.Network = network
	m.OnSend = m.count
	m.After(warmUp/2, m.next)
	_ = m.Run(warmUp)
	m.ops, m.took = 0, nil
	clear(m.tookBy)
	clear(m.sent)
	if err := m.Run(*span); err != nil {
		panic(err)
	}
	if m.failed > 0 {
		panic(fmt.Sprintf("%d requests failed in a run without faults", m.failed))
	}
	return m.column
}

func newMachine() driver.StateMachine[command, result] {
	m, err := session.New(kv.New(), kv.Digest, session.Limits{})
	if err != nil {
		panic(err) // the default limits are valid
	}
	return m
}

// meter is a cluster under load, with its measurements.
type meter struct {
	column
	*sim.Cluster[command, result]
	rng    *rand.Rand
	failed int
	id     uint64

	due map[raft.NodeID][]time.Duration // arrival times of the messages in flight to each node
}

// next sends one request, and schedules the next after a random time.
func (m *meter) next() {
	m.After(time.Duration(m.rng.Float64()*2*float64(time.Second)/float64(*rate)), m.next)
	first, last := m.targets(len(m.IDs))
	node := m.IDs[first+m.rng.IntN(last-first+1)] // without faults, n1 stays the leader
	start := m.Now()
	m.After(m.queued(node), func() { m.submit(node, start) })
}

// queued returns the delay that -queue adds to a request. Maelstrom delivers one message at a time
// to a node, so a request waits for the next message that is already in flight.
func (m *meter) queued(node raft.NodeID) time.Duration {
	due := m.due[node]
	for len(due) > 0 && due[0] <= m.Now() {
		due = due[1:]
	}
	m.due[node] = due
	if !*queue || len(due) == 0 {
		return 0
	}
	return due[0] - m.Now()
}

// submit submits a request that a client sent at the given time.
func (m *meter) submit(node raft.NodeID, start time.Duration) {
	m.id++
	m.ops++
	c := command{Client: string(node), ID: m.id, Seen: m.Node(node).Status().Applied, Op: m.command()}
	where := kind{c.Op.Op, node == m.Leader()}
	done := func(o sim.Outcome[result]) {
		if o.Err != nil {
			m.failed++
		}
		m.took = append(m.took, m.Now()-start)
		m.tookBy[where] = append(m.tookBy[where], m.Now()-start)
	}
	if c.Op.Op == kv.Read {
		m.Read(node, c, limit, done)
	} else {
		m.Propose(node, c, limit, done)
	}
}

func (m *meter) command() kv.Command {
	number := func() kv.Value {
		v, err := kv.ParseValue(fmt.Appendf(nil, "%d", m.rng.IntN(values)))
		if err != nil {
			panic(err) // a number always parses
		}
		return v
	}
	key, _ := kv.ParseValue([]byte("0"))
	c := kv.Command{Op: m.scenario.ops[m.rng.IntN(len(m.scenario.ops))], Key: key}
	switch c.Op {
	case kv.Write:
		c.Value = number()
	case kv.CAS:
		c.From, c.To, c.CreateIfNotExists = number(), number(), true
	}
	return c
}

// kinds are the rows of the table.
var kinds = []string{
	"append with entries", "its acknowledgement", "acknowledgement to a proposer", "commands for the leader", "read request", "read reply",
	"heartbeat", "its reply", "election",
}

func (m *meter) count(sent raft.Message) {
	m.sent[m.kind(sent)]++
	m.due[sent.To] = append(m.due[sent.To], m.Now()+*latency)
}

func (m *meter) kind(sent raft.Message) string {
	switch b := sent.Body.(type) {
	case core.AppendRequest:
		return kindOfAppend(b)
	case core.AppendReply:
		switch {
		case sent.To != m.Leader():
			return "acknowledgement to a proposer"
		case b.Match > b.PrevIndex:
			return "its acknowledgement"
		}
		return "its reply"
	case raft.ProposeRequest:
		return "commands for the leader"
	case raft.ReadRequest:
		return "read request"
	case raft.ReadReply:
		return "read reply"
	}
	return "election"
}

func kindOfAppend(b core.AppendRequest) string {
	if len(b.Entries) > 0 {
		return "append with entries"
	}
	return "heartbeat"
}
