package overlay

import (
	"cmp"
	"sync"
	"time"

	"maelraft/raft"
)

// A partition seldom cuts everything. In Maelstrom's majorities-ring every node reaches a majority
// but not every node reaches the leader, and with three nodes each link works in one direction
// only. So nodes relay each other's messages, one hop. Raft sees a network with fewer partitions
// and more delay.
//
// Each message tells its receiver how the sender hears the receiver: directly (a plain message),
// through a third node, or not at all. The receiver sends its own messages that way. While no way
// is known, a node floods: it sends through several other nodes, with exponential backoff.

const (
	// maxFloodBackoff is the longest pause between two floods, in link timeouts.
	maxFloodBackoff = 8
	// idleTimeouts is the pause between two messages, in link timeouts, after which the lack of a
	// reply to the first one no longer says anything about the link.
	idleTimeouts = 10

	never = time.Duration(-1 << 62)
)

// link is what a node knows of both directions between itself and a peer.
type link struct {
	self, peer string

	mu sync.Mutex

	// From the peer to this node:
	directAt  time.Duration // when the peer was last heard directly
	relayedAt time.Duration // when the peer was last heard through relayedBy
	relayedBy string

	// From this node to the peer:
	hearsUsVia      string        // as the peer has last reported it; see heard
	sentAt          time.Duration // of the last message
	unansweredSince time.Duration // the first message since the peer was last heard, or never
	nextFlood       time.Duration
	floodBackoff    time.Duration
	floods          int           // so far
	nextProbe       time.Duration // of a direct link that seems cut
}

func newLink(self, peer string) *link {
	return &link{
		self: self, peer: peer, hearsUsVia: self,
		directAt: never, relayedAt: never, sentAt: never, unansweredSince: never,
	}
}

// linkTimeout is how long a peer may stay silent before its link counts as cut: three heartbeats,
// or the shortest election timeout if that is longer, and a round trip. Until a round trip has been
// measured, it uses the guessed one-way delay or assumes a slow network.
func linkTimeout(s raft.Status, guessedDelay time.Duration) time.Duration {
	timeout := max(3*s.Heartbeat, s.ElectionTimeout/2) + s.RoundTrip.Mean
	onSlowNetwork := max(timeout, MinClientTimeout/2)
	switch {
	case s.MeasuredAt > 0:
		return timeout
	case guessedDelay == 0:
		return onSlowNetwork
	}
	return min(timeout+2*guessedDelay, onSlowNetwork)
}

// heard records a message from the peer. relayedBy is empty if it came directly. hearsUsVia is the
// node through which the peer hears this one: this node if directly, "" if not at all.
func (l *link) heard(now time.Duration, relayedBy, hearsUsVia string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unansweredSince, l.floodBackoff = never, 0
	if relayedBy == "" {
		l.directAt = now
	} else {
		l.relayedAt, l.relayedBy = now, relayedBy
	}
	l.hearsUsVia = hearsUsVia
}

// route is the set of paths that one message takes.
type route struct {
	direct   bool
	copies   int    // further direct copies
	through  string // a third node, or ""
	flood    bool   // through many other nodes
	floods   int    // the number of earlier floods on the link, if flood is set
	heardVia string // see relay
}

// route returns the route of a message that the peer should answer within timeout.
func (l *link) route(now, timeout time.Duration) route {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unansweredSince == never || now-l.sentAt > idleTimeouts*timeout {
		l.unansweredSince = now
	}
	l.sentAt = now
	r := route{direct: true, heardVia: l.heardVia(now, timeout)}
	switch {
	case l.isSilent(now, timeout):
		r.flood = l.mayFlood(now, timeout)
	case l.hearsUsVia == l.self:
	case l.hearsUsVia != "":
		r.through, r.direct = l.hearsUsVia, l.mayProbe(now, timeout)
	case now-l.relayedAt <= timeout: // a detour that works one way probably works the other way
		r.through = l.relayedBy
	default:
		r.flood = l.mayFlood(now, timeout)
	}
	if r.flood {
		r.floods = l.floods
		l.floods++
	}
	return r
}

// knownRoute returns the route of an optional or a large message. It is not worth a flood, and the
// lack of a timely reply to it says nothing.
func (l *link) knownRoute(now, timeout time.Duration) route {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := route{direct: true, heardVia: cmp.Or(l.heardVia(now, timeout), l.peer)}
	isRecent := now-max(l.directAt, l.relayedAt) <= idleTimeouts*timeout/2
	if l.hearsUsVia != l.self && l.hearsUsVia != "" && isRecent {
		r.direct, r.through = false, l.hearsUsVia
	}
	return r
}

func (l *link) isSilent(now, timeout time.Duration) bool {
	return l.unansweredSince != never && now-l.unansweredSince > timeout
}

// heardVia returns the node through which this one hears the peer. Without evidence to the
// contrary, that is the peer itself.
func (l *link) heardVia(now, timeout time.Duration) string {
	switch {
	case now-l.directAt <= timeout:
		return l.peer
	case now-l.relayedAt <= timeout:
		return l.relayedBy
	case l.isSilent(now, timeout):
		return ""
	}
	return l.peer
}

func (l *link) mayFlood(now, timeout time.Duration) bool {
	if now < l.nextFlood {
		return false
	}
	l.floodBackoff = min(max(2*l.floodBackoff, timeout), maxFloodBackoff*timeout)
	l.nextFlood = now + l.floodBackoff
	return true
}

func (l *link) mayProbe(now, timeout time.Duration) bool {
	if now < l.nextProbe {
		return false
	}
	l.nextProbe = now + timeout
	return true
}
