// Package network routes messages between nodes and clients as Maelstrom does, with delays and
// faults, and records them in a journal.
package network

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"maelraft/internal/base/printable"
	"maelraft/internal/bench/cluster/clock"
	"maelraft/internal/bench/cluster/protocol"
)

// Network routes messages between nodes and clients as Maelstrom does. Each node has one queue,
// ordered by deadline, and one goroutine that serves it. That goroutine removes the first message
// and drops it if its link is cut at that moment. Otherwise it sleeps until the message is due,
// which blocks all messages behind it. The extra delay of a slow node passes before that, or it
// would also delay the other links. Client links have no delay and no partitions. Network is safe
// for concurrent use.
type Network struct {
	Config
	unit    time.Duration // the mean latency, at least leastUnit; scales the delays of faults
	waiting atomic.Int64  // bytes in flight to nodes
	flooded bool          // waiting has reached maxWaiting, and flood has handled that
	Late    clock.Lateness
	// logSend and logRecv print messages on stderr, if enabled.
	logSend, logRecv func(protocol.Message)
	mu               sync.Mutex
	nodes            map[string]*inbox
	clients, closed  map[string]*Client
	links            map[[2]string]linkRand
	talk             map[[2]string]bool // links (src, dest) that have carried a message other than a reply
	weather          Weather
	filter           Filter // may be nil
	lastID           int
	clientN          int
	stats            Stats
}

// Stats counts messages since the nodes were started.
type Stats struct {
	// All counts every message; Clients those with a client at one end;
	// Servers those between nodes, self-sends included.
	All     Traffic `json:"all"`
	Clients Traffic `json:"clients"`
	Servers Traffic `json:"servers"`
	// Uncounted reports that the nodes are remote and not all of them report message counts.
	Uncounted bool `json:"uncounted,omitempty"`
	// ServersByType counts sent messages between nodes by their body's type.
	ServersByType map[string]int `json:"servers_by_type"`
	// Services says how Maelstrom's services were used, by name.
	Services map[string]Uses `json:"services"`
	// Dropped counts messages dropped by partitions or a Filter, Lost those lost to other faults,
	// and Duplicated those delivered twice.
	Dropped    int `json:"dropped"`
	Lost       int `json:"lost"`
	Duplicated int `json:"duplicated"`
	// LostAtRandom is the part of Lost that is due to Weather.Loss. Reordered and Slowed count the
	// messages that Weather.Reorder and Weather.Slow have delayed.
	LostAtRandom int `json:"lost_at_random,omitempty"`
	Reordered    int `json:"reordered,omitempty"`
	Slowed       int `json:"slowed,omitempty"`
	// LateReplies counts replies that came after their client gave up.
	LateReplies int `json:"late_replies"`
	// ForeignReplies counts replies from a node other than the one that got the request. They save
	// a hop between nodes, so message counts and latencies are understated.
	ForeignReplies int `json:"foreign_replies"`
	// SpoofedSources counts messages whose src was not the node's own id.
	SpoofedSources int `json:"spoofed_sources"`
	// SilencedLines counts lines of silenced nodes (with quirks only).
	SilencedLines int `json:"silenced_lines"`
	// HeldUntilInit counts messages that HoldPeers kept beyond their time of delivery.
	HeldUntilInit int `json:"held_until_init,omitempty"`
}

// Traffic counts messages of one class. Bytes are those of bodies sent.
type Traffic struct {
	Sent     int   `json:"sent"`
	Received int   `json:"received"`
	Bytes    int64 `json:"bytes"`
}

// Config configures a network.
type Config struct {
	Clock clock.Clock
	Sleep clock.Sleeper
	Seed  uint64
	Delay Delay // between nodes
	// Quirks truncates delays to whole milliseconds on delivery, as Maelstrom does.
	Quirks bool
	// Redeliver keeps the oldest messages to a node that is down for its next process. Otherwise
	// all of them are lost.
	Redeliver bool
	// LimitsPaused gives the queue of a paused node the limit of Redeliver, as Maelstrom does.
	LimitsPaused bool
	// ShowSent and ShowReceived print each message on stderr when it is sent or received.
	ShowSent, ShowReceived bool
	Journal                *Journal // records every message; may be nil
	// Filter applies until SetFilter replaces it. It may be nil.
	Filter Filter
}

// Delay is how long messages between nodes take, in whole milliseconds, as in Maelstrom.
type Delay struct {
	Mean time.Duration
	Dist string
}

// Distributions of delays.
const (
	DistConstant    = "constant"
	DistUniform     = "uniform"
	DistExponential = "exponential"
)

// draw returns the next delay. A mean of 0 gives 0 under every distribution (Maelstrom hangs or
// divides by zero there).
func (d Delay) draw(r *rand.Rand) time.Duration {
	mean := int(d.Mean.Milliseconds())
	if mean == 0 {
		return 0
	}
	switch d.Dist {
	case DistUniform:
		mean = r.IntN(2 * mean)
	case DistExponential:
		mean = int(r.ExpFloat64() * float64(mean))
	}
	return time.Duration(mean) * time.Millisecond
}

// New returns a network without nodes.
func New(cfg Config) *Network {
	return &Network{
		Config:  cfg,
		filter:  cfg.Filter,
		nodes:   map[string]*inbox{},
		clients: map[string]*Client{},
		closed:  map[string]*Client{},
		unit:    max(cfg.Delay.Mean, leastUnit),
		links:   map[[2]string]linkRand{},
		talk:    map[[2]string]bool{},
		logSend: messageLog(cfg.ShowSent, "send"),
		logRecv: messageLog(cfg.ShowReceived, "recv"),
		stats:   Stats{ServersByType: map[string]int{}, Services: map[string]Uses{}},
	}
}

// messageLog returns a function that prints messages on stderr, or does nothing if not wanted.
func messageLog(wanted bool, what string) func(protocol.Message) {
	if !wanted {
		return func(protocol.Message) {}
	}
	return func(m protocol.Message) {
		line := printable.Sprintf("%s %s -> %s %s\n", what, m.Src, m.Dest, m.Body)
		_, _ = os.Stderr.WriteString(line)
	}
}

// AddNode makes id a destination.
func (rt *Network) AddNode(id string) *inbox {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	ib := newInbox(&rt.waiting)
	rt.nodes[id] = ib
	return ib
}

// Inbox returns the queue of a node.
func (rt *Network) Inbox(id string) *inbox {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	return rt.nodes[id]
}

// AddClient opens a client with the next unused ID.
func (rt *Network) AddClient() *Client {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	c := newClient(rt, fmt.Sprintf("c%d", rt.clientN))
	rt.clientN++
	rt.clients[c.ID] = c
	return c
}

// CloseClient removes a client from the network. Messages to it are then violations.
func (rt *Network) CloseClient(c *Client) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	delete(rt.clients, c.ID)
	rt.closed[c.ID] = c
}

// SetWeather replaces the active network faults.
func (rt *Network) SetWeather(w Weather) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	rt.weather = w
	for id := range w.Down {
		rt.stats.Lost += rt.lose(rt.nodes[id], rt.keptWhileDown(), LostToKill)
	}
}

// maxRedelivered is how many messages upstream Maelstrom keeps for a node that it has killed.
const maxRedelivered = 10

// queueLimit returns how many messages may wait for a node, if a fault limits that. The caller
// holds mu.
func (rt *Network) queueLimit(node string) (limit int, isLimited bool) {
	if rt.weather.Down[node] {
		return rt.keptWhileDown(), true
	}
	return maxRedelivered, rt.LimitsPaused && rt.weather.Paused[node]
}

// keptWhileDown returns how many messages may wait for a node that is down.
func (rt *Network) keptWhileDown() int {
	if rt.Redeliver {
		return maxRedelivered
	}
	return 0
}

// Snapshot copies the counters.
func (rt *Network) Snapshot() Stats {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	s := rt.stats
	s.ServersByType, s.Services = maps.Clone(s.ServersByType), maps.Clone(s.Services)
	return s
}

// Talk returns, for each node, the nodes to which it has sent messages other than replies.
func (rt *Network) Talk() map[string][]string {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	to := map[string][]string{}
	for link := range rt.talk {
		to[link[0]] = append(to[link[0]], link[1])
	}
	for _, all := range to {
		slices.Sort(all)
	}
	return to
}

// CountSilenced counts a line that was ignored because its node is silenced.
func (rt *Network) CountSilenced() {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	rt.stats.SilencedLines++
}

// SendFromNode validates the src and dest of a message that node printed, and routes it. A message
// with a mild fault is still delivered. One from a node that is down counts as never sent.
func (rt *Network) SendFromNode(node string, m protocol.Message) *protocol.Fault {
	rt.mu.Lock()
	spoof := rt.judgeSource(node, m.Src)
	c, toClient := rt.clients[m.Dest]
	_, toNode := rt.nodes[m.Dest]
	if spoof != nil && !spoof.Mild {
		rt.mu.Unlock()
		return spoof
	}
	if !toClient && !toNode {
		closed := rt.closed[m.Dest]
		rt.mu.Unlock()
		if closed != nil {
			return closed.refuse(m)
		}
		return &protocol.Fault{Why: fmt.Sprintf("its dest %q is unknown", m.Dest), Asks: protocol.AskDest}
	}
	if rt.weather.Down[node] { // the process has been killed, but may not have exited yet
		rt.mu.Unlock()
		return spoof
	}
	if toNode && rt.waiting.Load() >= maxWaiting {
		flood := rt.flood()
		rt.mu.Unlock()
		return flood
	}
	rt.post(m)
	rt.mu.Unlock()
	if toClient {
		if f := c.deliver(node, m); f != nil {
			return f
		}
	}
	return spoof
}

// maxWaiting limits the bytes of messages in flight to nodes.
const maxWaiting = 512 << 20

// flood handles a message that exceeds maxWaiting. It counts the message as lost and, the first
// time, returns a fault that names the heaviest sender. Messages to paused nodes do not count
// against their sender, because the bench caused that backlog. The caller holds mu.
func (rt *Network) flood() *protocol.Fault {
	rt.stats.Lost++
	if rt.flooded {
		return nil
	}
	var to, from string
	most := int64(0)
	for id, ib := range rt.nodes {
		if src, bytes := ib.busiest(); bytes > most && !rt.weather.Paused[id] {
			to, from, most = id, src, bytes
		}
	}
	clear := most >= maxWaiting/10
	rt.flooded = clear || len(rt.weather.Paused) == 0
	if !clear {
		return nil // no sender dominates: the machine is too slow for this many nodes
	}
	return &protocol.Fault{
		Node: from, Mild: true, Fatal: true,
		Why:  fmt.Sprintf("it sends to %s much faster than that node reads: %d MiB are queued", to, most>>20),
		Asks: "a node sends no more than its peers can read",
	}
}

// judgeSource returns a fault if src is not the sender's own ID. Maelstrom only requires that the
// ID exists, and does not delay a message whose src is a client.
func (rt *Network) judgeSource(node, src string) *protocol.Fault {
	if src == node {
		return nil
	}
	rt.stats.SpoofedSources++
	_, isNode := rt.nodes[src]
	_, isClient := rt.clients[src]
	if !isNode && !isClient {
		return &protocol.Fault{Why: fmt.Sprintf("its src %q is unknown", src), Asks: protocol.AskSrc}
	}
	return &protocol.Fault{Why: fmt.Sprintf("its src %q is the ID of another node or client", src), Asks: protocol.AskSrc, Mild: true}
}

// sendFromClient routes a client's request.
func (rt *Network) sendFromClient(m protocol.Message) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	rt.post(m)
}

// post numbers and counts a message, and queues it if its destination is a node. The caller holds
// mu and has validated src and dest. Client links have no delay and no queue, so the caller
// delivers messages to clients itself.
func (rt *Network) post(m protocol.Message) {
	id := rt.lastID
	rt.lastID++
	ib, toNode := rt.nodes[m.Dest]
	_, fromClient := rt.clients[m.Src]
	server := toNode && !fromClient
	rt.countSent(m, server)
	rt.logSend(m)
	if !toNode {
		rt.countReceived(false)
		rt.logRecv(m)
		now := rt.Clock.Now()
		rt.Journal.add(journalEntry{id: id, message: m, sent: now, at: now})
		return
	}
	push := ib.push
	if rt.isBetweenNodes(m.Src, m.Dest) && m.Kind != protocol.PacketType {
		rt.admitPeers(rt.nodes[m.Src])
		push = ib.pushFromPeer
	}
	if server && rt.intercept(id, m) {
		return
	}
	late, held := []time.Duration{0}, time.Duration(0)
	if server {
		late, held = rt.drawDelays(m)
	}
	now := rt.Clock.Now()
	reason := rt.lossReason(m.Dest, len(late))
	if limit, isLimited := rt.queueLimit(m.Dest); isLimited {
		room := max(limit-ib.size(), 0)
		late = late[:min(len(late), room)]
	}
	if len(late) == 0 {
		rt.stats.Lost++
		p := envelope{id: id, message: m, sent: now}
		rt.Journal.add(p.lostEntry(now, reason))
		return
	}
	rt.stats.Duplicated += len(late) - 1
	for _, delay := range late {
		p := &envelope{id: id, message: m, server: server, sent: now, deadline: now + delay}
		if held > 0 {
			p.heldUntil = now + held
		}
		push(p)
	}
}

// lossReason returns why a message is lost if no copy of it gets into the queue of its receiver.
// copies is how many the faults of its link have left. The caller holds mu.
func (rt *Network) lossReason(dest string, copies int) string {
	switch {
	case rt.weather.Down[dest]:
		return LostToKill
	case copies == 0:
		return LostToLoss
	}
	return LostToPause
}

// drawDelays returns the delay of each copy of a message between nodes, and the part of those
// delays that is due to a slow node. The caller holds mu.
func (rt *Network) drawDelays(m protocol.Message) (late []time.Duration, held time.Duration) {
	l := rt.linkRand(m.Src, m.Dest)
	delay := rt.Delay.draw(l.delays)
	if rt.isService(m.Src) || rt.isService(m.Dest) {
		return []time.Duration{delay}, 0
	}
	if !m.IsReply {
		rt.talk[[2]string{m.Src, m.Dest}] = true
	}
	late = rt.weather.fate(l.faults, m.Src, m.Dest, rt.unit)
	held = rt.weather.slowness(m.Src, m.Dest, rt.unit)
	rt.stats.countFate(late, held)
	for i := range late {
		late[i] += delay
	}
	return late, held
}

// countFate counts the result of Weather.fate. held is the part of each delay that is due to a slow
// node.
func (s *Stats) countFate(late []time.Duration, held time.Duration) {
	if len(late) == 0 {
		s.LostAtRandom++
		return
	}
	if held > 0 {
		s.Slowed++
	}
	if slices.Max(late) > held {
		s.Reordered++
	}
}

// linkRand holds the random streams of a directed link.
type linkRand struct{ delays, faults *rand.Rand }

func (rt *Network) linkRand(src, dest string) linkRand {
	key := [2]string{src, dest}
	l, ok := rt.links[key]
	if !ok {
		name := src + ">" + dest
		l = linkRand{clock.Stream(rt.Seed, "delay", name), clock.Stream(rt.Seed, "fate", name)}
		rt.links[key] = l
	}
	return l
}

func (rt *Network) countSent(m protocol.Message, server bool) {
	class := &rt.stats.Clients
	if server {
		class = &rt.stats.Servers
		rt.countType(m.Kind)
	}
	for _, t := range []*Traffic{&rt.stats.All, class} {
		t.Sent++
		t.Bytes += int64(len(m.Body))
	}
}

// maxTypes is how many types of message are counted by name.
const maxTypes = 50

func (rt *Network) countType(kind string) {
	kind = kind[:min(len(kind), 100)]
	if _, known := rt.stats.ServersByType[kind]; !known && len(rt.stats.ServersByType) >= maxTypes {
		kind = "other"
	}
	rt.stats.ServersByType[kind]++
}

func (rt *Network) countReceived(server bool) {
	rt.stats.All.Received++
	if server {
		rt.stats.Servers.Received++
	} else {
		rt.stats.Clients.Received++
	}
}

// countReply counts replies that are allowed but affect the statistics.
func (rt *Network) countReply(late, foreign bool) {
	rt.mu.Lock()
	defer rt.mu.Unlock()
	if late {
		rt.stats.LateReplies++
	}
	if foreign {
		rt.stats.ForeignReplies++
	}
}
