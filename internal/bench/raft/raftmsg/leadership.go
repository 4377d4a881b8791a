package raftmsg

import (
	"slices"
	"sync"
	"time"
)

const (
	// sample is how many bytes of messages are searched for one of Raft. A Raft begins with an
	// election, so other programs pay only for these.
	sample = 1 << 20
	// maxSilence is how long a node counts as the leader after its last request. The Raft of
	// Maelstrom's tutorial sends one heartbeat per second.
	maxSilence = 3 * time.Second
)

// Leadership finds the leader of a running test from the messages that its nodes send. The leader
// is the node that has sent AppendEntries or InstallSnapshot in the highest term, until it steps
// down or falls silent. Leadership is safe for concurrent use.
type Leadership struct {
	mu       sync.Mutex
	reader   Reader
	searched int  // bytes before the first Raft message
	isRaft   bool // there has been one

	leader string        // "" after it has stepped down
	term   int64         // of the latest leader
	heard  time.Duration // its latest request
	// campaigns has the term in which each node has asked for votes since then.
	campaigns map[string]int64
	elected   []Elected
}

// Elected is the first request of a leader in its term.
type Elected struct {
	At   time.Duration
	Node string
	Term int64
}

// NewLeadership returns a Leadership that has seen no message.
func NewLeadership(names Names) *Leadership {
	return &Leadership{reader: Reader{Names: names}, campaigns: map[string]int64{}}
}

// Observe reads a message that one node sends to another, whether or not it will arrive.
func (l *Leadership) Observe(at time.Duration, src, dest string, body []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.isRaft && l.searched > sample {
		return
	}
	m, ok := l.reader.Read(src, dest, body)
	if !ok {
		l.searched += len(body)
		return
	}
	l.isRaft = true
	// A relay may forward a message long after its sender has been killed.
	if m.From != src {
		return
	}
	if m.Kind == RequestVote {
		l.campaigns[m.From] = m.Term
	}
	switch {
	case m.Kind.IsFromLeader() && l.isCurrent(m):
		if l.isNew(m) {
			l.elected = append(l.elected, Elected{at, m.From, m.Term})
		}
		l.leader, l.term, l.heard = m.From, m.Term, at
		clear(l.campaigns)
	case l.deposes(m):
		l.leader = ""
	}
}

// isCurrent reports whether a leader's request is not from a stale leader. A lower term is current
// only after a new election, which nodes hold after they have lost their terms in a restart.
func (l *Leadership) isCurrent(m Message) bool {
	term, hasCampaigned := l.campaigns[m.From]
	hasCampaignedInTerm := hasCampaigned && term == m.Term
	return m.Term >= l.term || hasCampaignedInTerm
}

// isNew reports whether a current request is the first of its leader. Faulty nodes may have several
// leaders in one term, whose requests alternate.
func (l *Leadership) isNew(m Message) bool {
	for _, e := range slices.Backward(l.elected) {
		if e.Term != m.Term {
			break
		}
		if e.Node == m.From {
			return false
		}
	}
	return true
}

// deposes reports whether a message shows that the leader steps down. The higher term of another
// candidate does not, because that node may be cut off.
func (l *Leadership) deposes(m Message) bool {
	isLater := m.Term > l.term && !m.Kind.IsPreVote()
	if m.From == l.leader {
		return isLater || m.Kind == PreVote
	}
	isReply := m.Kind.IsFromFollower() || m.Kind == StaleTerm
	return m.To == l.leader && isReply && isLater
}

// Leader returns the leader at the present time and the time of its latest request, or "".
func (l *Leadership) Leader(now time.Duration) (id string, heard time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now-l.heard > maxSilence {
		return "", 0
	}
	return l.leader, l.heard
}

// Leaders returns all leaders so far, the earliest first.
func (l *Leadership) Leaders() []Elected {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.elected)
}

// IsRaft reports whether a node has sent a Raft message.
func (l *Leadership) IsRaft() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isRaft
}
