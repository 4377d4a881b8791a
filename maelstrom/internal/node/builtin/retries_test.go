package builtin

import (
	"fmt"
	"hash/fnv"
	"strconv"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/kv"
	"maelraft/raft"
	"maelraft/raft/driver"
	"maelraft/raft/session"
	"maelraft/raft/sim"
)

// chain is a client that alone writes to its keys: it writes a number, then adds one by one with
// cas. It always knows what the key holds, so a cas that does not match means that something was
// executed twice, or never, or out of order.
type chain struct {
	*sim.Cluster[kvCommand, result]
	t       *testing.T
	name    string
	id      uint64
	key     int  // counts the keys: one that an unknown operation may still change is not used again
	value   int  // what the key holds, if known
	known   bool // false as long as nothing was written to the key
	done    int
	served  int // answers of any kind: with fewer answers remembered than commands in flight, Forgotten is one
	stopped *bool
}

type result = session.Result[kv.Result]

func number(i int) kv.Value { return linKVValue(strconv.Itoa(i)) }

// outcome is how a request to a simulated node has ended.
type outcome = sim.Outcome[result]

// next sends the next operation, to a node that depends on nothing but the number of the request.
func (c *chain) next() {
	if *c.stopped {
		return
	}
	c.id++
	key, _ := kv.ParseValue(fmt.Appendf(nil, "[%q, %d]", c.name, c.key))
	op := kv.Command{Op: kv.CAS, Key: key, From: number(c.value), To: number(c.value + 1)}
	if !c.known {
		op = kv.Command{Op: kv.Write, Key: key, Value: number(c.value + 1)}
	}
	node := c.IDs[int(c.id)%len(c.IDs)]
	var seen raft.Index
	if n := c.Node(node); n != nil {
		seen = n.Status().Applied
	}
	ended := false
	done := func(o outcome) {
		if !ended {
			ended = true
			c.ended(op, o)
			c.After(30*time.Millisecond, c.next)
		}
	}
	c.Propose(node, kvCommand{Client: c.name, ID: c.id, Seen: seen, Op: op}, time.Second, done)
	c.After(2*time.Second, func() { done(outcome{Err: raft.ErrUnknown}) }) // the node has crashed
}

func (c *chain) ended(op kv.Command, o outcome) {
	if o.Err == nil {
		c.served++
	}
	switch {
	case o.Err == nil && o.Result.Status == session.Executed:
		if o.Result.Result.Status != kv.OK {
			c.t.Errorf("%s: %v of request %d ended as %+v", c.name, op, c.id, o.Result)
		}
		c.value, c.known = c.value+1, true
		c.done++
	case o.Err == raft.ErrUnavailable || o.Err == raft.ErrOverloaded:
		// Definitely not executed: what is known stays known.
	default:
		c.key, c.known = c.key+1, false
	}
}

// stateDigest tells apart states of the store or of what is remembered of requests.
func stateDigest(m driver.StateMachine[kvCommand, result]) uint64 {
	h := fnv.New64a()
	_, _ = h.Write(m.(driver.Snapshotter).Snapshot())
	return h.Sum64()
}

// Exactly once, with the real session layer and the real state machine over the real core: whatever
// goes wrong, nothing is executed twice, nothing that was definitely not executed is executed after
// all, and nodes that have applied as much have equal stores and remember the same requests. When a
// quorum is healed, every client is served again.
func TestExactlyOnceUnderFaults(t *testing.T) {
	t.Parallel()
	const faults = sim.AllFaults | sim.SlowFaults
	total := 0
	for seed := 0; seed < 60; seed += short.Step() { // neighbors have much in common
		total += exactlyOnce(t, sim.DrawFrom(faults, uint64(seed), 10*time.Second, 0, 0))
	}
	t.Logf("%d operations", total)
	if total < 5000/short.Step() {
		t.Errorf("only %d operations were executed", total)
	}
}

// exactlyOnce runs one seed, and returns how many operations were executed.
func exactlyOnce(t *testing.T, s sim.Swarm) (total int) {
	t.Helper()
	config := raft.Settings{
		FirstElection: 150 * time.Millisecond, StreamSnapshots: true,
		NoEarlyCommit: s.Seed%2 == 0, NoThrift: s.Seed%4 > 1,
	}
	c := sim.New(s.Seed, s.Nodes, config, func() driver.StateMachine[kvCommand, result] {
		// As in the node. Otherwise a command with Seen 0 makes one replica record floors.
		m, err := session.New(kv.New(), kv.Digest, session.Limits{Answers: 8, RequireSeen: true})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}, LinKV().Codec)
	c.Digest = stateDigest
	stopped := false
	var chains []*chain
	for i := range 6 {
		chains = append(chains, &chain{Cluster: c, t: t, name: fmt.Sprintf("c%d", i), stopped: &stopped})
		chains[i].next()
	}
	c.Weather(s)
	_ = c.Run(s.Span)
	c.Calm(s.Only(s.Faults &^ sim.Wreckage))
	for _, ch := range chains {
		before := ch.served
		if !c.RunUntil(30*time.Second, func() bool { return ch.served > before }) {
			t.Errorf("seed %d: client %s is not served any more: %v", s.Seed, ch.name, c.Err())
		}
		total += ch.done
	}
	stopped = true
	if err := c.Run(3 * time.Second); err != nil {
		t.Errorf("seed %d: %v", s.Seed, err)
	}
	return total
}
