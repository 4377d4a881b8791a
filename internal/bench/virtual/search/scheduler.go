package search

import (
	"cmp"
	"encoding/binary"
	"math/rand/v2"
	"slices"

	"maelraft/internal/bench/virtual"
)

const (
	// clusterLength is the number of actions in a cluster, not counting the idle ones. Many short
	// clusters try more profiles than a few long ones, and are quicker to shrink.
	clusterLength = 250
	// maxIdleWakes limits the timers in a cluster at which a node sends nothing. A node that polls
	// its clock has many of them.
	maxIdleWakes = 8 * clusterLength
	// aim is the probability that a move goes to one of the nodes that it prefers.
	aim = 0.9
	// urgency is the probability that a move is an election if the majority has no leader.
	urgency = 0.7
)

// A scheduler chooses the actions of one cluster. It delivers messages until none is left, and then
// makes a move, so it spends few actions on an idle cluster. It also reacts to new messages.
type scheduler struct {
	cluster    *virtual.Cluster
	nodes      []string
	hasClients bool
	random     *rand.Rand
	rates      profile
	network    network
	leaders    leaders
	// extraActions is added to clusterLength.
	extraActions int

	seen      int      // the number of the cluster's messages that observe has handled
	reactions []func() // what to do before the next delivery
	sequel    []func() // what to do next, one step whenever no message is in flight
	actions   int
	idleWakes int
	written   int // the last value that a client has tried to store
	zero      int // the value that clients send as 0
	keys      int // the script has written the keys from 1 to this one
	answers   int // the number of messages that clients have received
	// isUnreached reports that the script has not brought about its situation.
	isUnreached bool
	err         error
}

// explore plays the cluster that a seed and a number stand for, and returns its scheduler.
func explore(d *virtual.Driver, config Config, number int) (*scheduler, error) {
	return config.opening(number).explore(d, config, number)
}

func (o opening) explore(d *virtual.Driver, config Config, number int) (*scheduler, error) {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], config.Seed)
	binary.LittleEndian.PutUint64(key[8:], uint64(number))
	random := rand.New(rand.NewChaCha8(key))
	rates := drawProfile(random)
	rates.nodes = cmp.Or(o.nodes, rates.nodes)
	empty := virtual.Schedule{Seed: uint64(random.Uint32()), Nodes: rates.nodes}
	empty.Drift = o.drawDrift(empty, config.Drift)
	cluster, err := d.StartFor(empty)
	if err != nil {
		return nil, err
	}
	if config.Tables && number > config.Clusters && !config.isForRetries(number) {
		cluster.WatchReactions()
	}
	s := &scheduler{
		cluster: cluster, nodes: cluster.Nodes(), hasClients: !config.NoRequests, random: random,
		rates: rates, leaders: newLeaders(), zero: drawZero(config.Seed, number),
		extraActions: o.extraActions,
	}
	s.network = network{random: random, rates: &s.rates}
	if o.script == nil || s.steer(o.script) {
		s.play()
	}
	return s, s.err
}

// play runs the cluster to its end.
func (s *scheduler) play() {
	for !s.isOver() {
		s.observe()
		switch {
		case len(s.reactions) > 0:
			s.react()
		case s.network.isBusy() && !s.chance(s.rates.interrupt):
			s.deliver()
		case len(s.sequel) > 0 && !s.network.isBusy():
			step := s.sequel[0]
			s.sequel = s.sequel[1:]
			step()
		default:
			s.move()
		}
	}
}

func (s *scheduler) isOver() bool {
	if s.err != nil || s.cluster.Crashed() {
		return true
	}
	return s.actions-s.idleWakes >= clusterLength+s.extraActions || s.idleWakes >= maxIdleWakes
}

// act executes an action. One that is not possible counts too, so that every cluster ends.
func (s *scheduler) act(a virtual.Action) {
	if s.isOver() {
		return
	}
	s.actions++
	if a.Node == "" && a.Do != virtual.Deliver { // it is for the leader, but none was elected
		s.isUnreached = true
		return
	}
	_, s.err = s.cluster.Do(s.withZero(a))
}

func (s *scheduler) deliver() {
	if m := s.network.next(); m != nil {
		s.act(virtual.Action{Do: virtual.Deliver, Message: m.Name})
	}
}

// deliverAll delivers messages in order, whatever the network has done with them.
func (s *scheduler) deliverAll(messages []*virtual.Message) {
	for _, m := range messages {
		s.act(virtual.Action{Do: virtual.Deliver, Message: m.Name})
	}
}

func (s *scheduler) chance(p float64) bool { return s.random.Float64() < p }

// pick returns a random node, nearly always a preferred one if there is one.
func (s *scheduler) pick(isPreferred func(node string) bool) string {
	isOther := func(node string) bool { return !isPreferred(node) }
	among := slices.DeleteFunc(slices.Clone(s.nodes), isOther)
	if len(among) == 0 || !s.chance(aim) {
		among = s.nodes
	}
	return among[s.random.IntN(len(among))]
}
