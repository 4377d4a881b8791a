// Package mesh connects the nodes of a cluster over TCP, and carries lines between them.
//
// Each node dials every other one, so there are two connections between two nodes, one for each
// direction. A line is lost if its connection is down or its queue is full; a sender never waits.
//
//	n1 → n2   GET /link, Upgrade: maelstrom/8   a greeting, messages, and a ping every 100 ms
//	n1 ← n2   101 Switching Protocols           the same pings, and "linked" while bytes arrive
//
// A message is a line of JSON, or a binary frame if the receiving end has offered to take those.
//
// members.go decides which links exist, and handshake.go which connections are accepted. send.go
// and receive.go have the two ends of a link. bootstrap.go finds the initial voters from the
// greetings, loopback.go explains an address that leads to the wrong machine, and faults.go drops
// and delays lines on request.
//
// Two groups of nodes that can commit independently never get a link, and neither does a directory
// that has been superseded. identity.go recognizes a node that has lost its data, lineage.go tells
// a directory from its copies, and conflict.go stops a node that is on the wrong side.
package mesh

import (
	"context"
	"crypto/rand"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"maelraft/internal/base/jsonl"
	"maelraft/internal/base/naming"
	"maelraft/internal/base/repeats"
	"maelraft/internal/base/sockets"
	"maelraft/maelstrom/internal/backend"
	"maelraft/maelstrom/internal/server/limits"
)

const (
	// Protocol is what nodes speak. Its number rises whenever messages change their form, or commands
	// their meaning, because nodes of two such versions would diverge.
	Protocol     = protocolName + "/8"
	protocolName = "maelstrom"

	// MaxQueue is how many bytes may wait for one peer.
	MaxQueue = 2 * backend.MaxLine

	// After a partition heals, the kernel may take many seconds to retry an old connection. So each
	// end closes one that is silent for MaxSilence, and the sender dials until it has a new one.
	PingInterval, MaxSilence = 100 * time.Millisecond, 500 * time.Millisecond
)

// The lines on a link that are not messages.
const (
	pingPrefix     = "ping "
	greetingPrefix = "greeting "
	linkedLine     = "linked"
	// framesLine is the receiving end's offer to take frames. Senders ignore lines that they do not
	// know, so the number can change with the format of frames.
	framesLine = "frames 1"
)

// The subjects of Mesh.failures that are not peers. No name has a space.
const ownDisk, ownStart, ownName = "own disk", "own start", "own name"

// framePrefix begins a line that is a frame.
const framePrefix = 0

// Config describes a node and its peers.
type Config struct {
	Cluster   string            // links from another cluster are refused
	Name      string            // of this node
	Nodes     []string          // those known at the start, this one included
	Addresses map[string]string // of those nodes; a member needs none
	Peers     map[string]string // the addresses of --peers, as they are written there
	Dial      sockets.Dialer
	Log       *slog.Logger
	Refusals  *sockets.RefusalLog
	Limits    *limits.Counter

	// Dynamic says that the node calls SetMembers. Otherwise it has links with exactly Nodes.
	Dynamic bool
	// Incarnation and CannotJoin are those of backend.Cluster.
	Incarnation string
	CannotJoin  bool
	// Identity is nil for a program, which may keep no data.
	Identity *Identity
	// Lineage is nil unless the node is Dynamic and has a directory.
	Lineage *Lineage
	// Bootstrap says that the node calls Join, because it must know the initial voters.
	Bootstrap bool
	// InitialVoters are those that the node's data records, or nil if it has no data yet.
	InitialVoters []string

	// Receive takes a line from a peer, and must not keep it. While it blocks, TCP slows the peer.
	Receive func(from string, line []byte)
	// ReceiveFrame is Receive for a frame. If it is nil, peers send none.
	ReceiveFrame func(from string, frame []byte)
	// PeerChanged takes an observation about a peer.
	PeerChanged func(peer string, event backend.PeerEvent)
	// HasLeader reports whether the node leads, or hears the leader.
	HasLeader func() bool
}

// Mesh is the set of links of one node. It is safe for concurrent use.
type Mesh struct {
	cfg     Config
	id      string // see backend.MemberID
	process string // distinguishes this process from others that use the node's name
	leaving atomic.Bool
	// spansMachines says that this node has been in contact with a member on another machine.
	spansMachines atomic.Bool
	// failures has a subject for each peer, because a link may be opened anew for each attempt.
	failures *repeats.Log

	mu                  sync.Mutex // held while links or members change, and for the fields below them
	links               atomic.Pointer[map[string]*link]
	members             atomic.Pointer[membership]
	running             context.Context // that of Run, or nil
	isLeaderless        bool            // see followLeader
	dialers             sync.WaitGroup
	faultsIn, faultsOut map[string]Fault

	joining       sync.Mutex               // held while the node joins, or handles a greeting
	initialVoters atomic.Pointer[[]string] // nil until the node has joined its cluster
	rejectedBy    atomic.Pointer[string]   // a peer that knows another node of our name

	accepting         sync.Mutex // held while a peer's run is checked and stored
	move              move
	isUnservedRestore atomic.Bool // the node has been restored, and has never served
	conflict          conflict

	waiting atomic.Value // the string that Waiting returns

	messages     *prometheus.CounterVec
	messageTypes naming.Labels[prometheus.Counter]
}

// New returns a Mesh. It accepts links as an http.Handler, and dials once Run is called.
func New(cfg Config) *Mesh {
	if cfg.Identity == nil {
		cfg.Identity = &Identity{}
	}
	m := &Mesh{
		cfg: cfg, id: backend.MemberID(cfg.Name, cfg.Incarnation),
		process: strings.ToLower(rand.Text()[:12]), messages: newMessageCounter(),
		failures: repeats.New(cfg.Log),
	}
	m.messageTypes.New = func(typ string) prometheus.Counter { return m.messages.WithLabelValues(typ) }
	if len(cfg.InitialVoters) > 0 && !m.isNewlyRestored() { // before a peer takes us for a new node
		m.initialVoters.Store(&cfg.InitialVoters)
	}
	identity := cfg.Identity
	isRestored := originOf(identity.ID) != ""
	m.isUnservedRestore.Store(isRestored && !identity.Started && len(identity.Peers) == 0)
	m.conflict.known = make(chan struct{})
	m.move.isPending.Store(cfg.Lineage != nil && cfg.Lineage.HasMoved())
	m.links.Store(&map[string]*link{})
	m.SetMembers(backend.Position{}, nil)
	return m
}

// Run keeps the outgoing connections up until the context ends.
func (m *Mesh) Run(ctx context.Context) {
	m.mu.Lock()
	m.running = ctx
	for _, l := range m.allLinks() {
		m.startLink(l)
	}
	m.mu.Unlock()
	for ; ctx.Err() == nil; sockets.Sleep(ctx, MaxSilence) {
		m.followLeader()
		m.learnNewPeers()
		m.checkMove() // which may have failed on a full disk
	}
	m.mu.Lock()
	m.running = nil
	m.mu.Unlock()
	m.dialers.Wait()
}

// startLink keeps a link's outgoing connection up until it is closed. The caller holds m.mu.
func (m *Mesh) startLink(l *link) {
	ctx, cancel := context.WithCancel(m.running)
	l.close = cancel
	m.dialers.Go(func() { l.run(ctx) })
}

// Leave prepares a shutdown: the node keeps its connections, and makes no new ones. A peer's address
// may soon belong to a node of a new cluster, which must not be told that it has lost its data.
func (m *Mesh) Leave() { m.leaving.Store(true) }

// isMuted reports whether the node must exchange no messages, although it has links.
func (m *Mesh) isMuted() bool { return m.move.isPending.Load() || m.Conflict() != nil }

// IsPeer reports whether a name is that of a node with which there is a link.
func (m *Mesh) IsPeer(name string) bool { return m.link(name) != nil }

// Send sends a message from this node. It implements backend.Cluster.Send.
func (m *Mesh) Send(to string, body []byte) bool {
	buffer := lineBuffers.Get().(*[]byte)
	defer lineBuffers.Put(buffer)
	*buffer = jsonl.AppendMessage((*buffer)[:0], m.cfg.Name, to, body)
	typ, _ := jsonl.Unquote(jsonl.Peek(body, "type"))
	return m.SendLine(to, typ, *buffer)
}

// SendFrame implements backend.Cluster.SendFrame.
func (m *Mesh) SendFrame(to, typ string, frame []byte) bool {
	if l := m.link(to); l == nil || !l.takesFrames.Load() {
		return false
	}
	buffer := lineBuffers.Get().(*[]byte)
	defer lineBuffers.Put(buffer)
	*buffer = append(append((*buffer)[:0], framePrefix), frame...)
	m.SendLine(to, typ, *buffer)
	return true
}

var lineBuffers = sync.Pool{New: func() any { return new([]byte) }}

// SendLine is Send for a whole line, whose body has the type typ.
func (m *Mesh) SendLine(to, typ string, line []byte) bool {
	l := m.link(to)
	if l == nil {
		return false
	}
	m.messageTypes.Get(typ, true).Inc()
	return l.out.pass(line)
}

// Broadcast sends a line to every peer. It does not count as a message between nodes.
func (m *Mesh) Broadcast(line []byte) {
	for _, l := range m.allLinks() {
		l.out.pass(line)
	}
}
