package core

import (
	"sort"
	"time"
)

// Flow control: how much a leader sends to a peer at a time, and from where. A literal reading of
// Figure 2 sends one AppendRequest, waits for the reply, and after a rejection retries one entry
// further back (nextAfterRejection). That is correct but slow, so this code differs in three ways:
//
//   - Requests are pipelined, up to a limit on the unacknowledged bytes.
//   - The core sends entries again only on evidence that they were lost. While the leader waits
//     for a peer, it sends empty heartbeats, whose replies show what has arrived. Copies would only
//     queue behind the original on a slow link.
//   - A rejection carries a hint that says how far to go back (end of §5.3).

const (
	// MaxAppendBytes limits the entries of one AppendRequest. A larger entry is sent alone.
	MaxAppendBytes = 48 << 10
	// MaxUnacknowledged limits the bytes of entries in flight to one follower.
	MaxUnacknowledged = 4 << 20
)

// Flow is the leader's flow control state for one peer.
type Flow struct {
	// Probing is set from a rejection until the leader knows where the logs match. Meanwhile it
	// sends one request at a time: pipelined requests would be rejected too, and each rejection
	// would cause more retries.
	Probing bool
	Paused  bool          // a probe or MaxUnacknowledged is in flight: entries wait for a reply
	Held    bool          // set by an extension: entries wait for the next heartbeat
	SentAt  time.Duration // when the leader last sent to the peer; SendSoon backdates it
	HeardAt time.Duration // when the peer last replied
}

// canSendMore reports whether the leader may send more entries to a peer before the next heartbeat.
func (c *Core) canSendMore(p *Progress) bool {
	if p.Probing || p.Held || c.waitsFor(p) {
		return false
	}
	return p.Next > c.Log.Base // otherwise an extension sends a snapshot, and the heartbeats
}

// waitsFor reports whether a peer must reply before it gets more entries.
func (c *Core) waitsFor(p *Progress) bool { return p.Paused || c.IsSilent(p) }

// lastToSend returns the index at which the next request to a peer ends.
func (c *Core) lastToSend(p *Progress) Index {
	if c.waitsFor(p) {
		return p.Next - 1
	}
	return c.Log.Fit(p.Next-1, MaxAppendBytes)
}

// recordSent advances nextIndex past the entries just sent, without waiting for the reply. If the
// request is lost, the follower rejects the next one, and nextIndex moves back.
func (c *Core) recordSent(p *Progress, last Index) {
	p.SentAt = c.Now
	if !p.Probing {
		p.Next = last + 1
	}
	p.Paused = p.Probing || c.isPipelineFull(p)
}

// resume lets entries flow again after a successful request, unless that was an earlier one than
// the leader waits for.
func (c *Core) resume(p *Progress, m AppendReply) {
	if p.Probing && m.Match < p.Next-1 {
		return
	}
	p.Probing = false
	p.Paused = c.isPipelineFull(p)
}

func (c *Core) isPipelineFull(p *Progress) bool {
	acked := max(p.Match, c.Log.Base)
	return p.Next > acked && c.Log.Bytes(acked, p.Next-1) >= MaxUnacknowledged
}

// IsSilent reports whether a peer is unresponsive: it has not replied for the longest election
// timeout.
func (c *Core) IsSilent(p *Progress) bool { return c.Now-p.HeardAt > 2*c.ElectionTimeout }

// SendSoon makes the leader send a request to a peer with the next batch, even an empty one.
func (c *Core) SendSoon(p *Progress) { p.SentAt = c.Now - c.Heartbeat }

// nextAfterRejection returns the new nextIndex after a rejection. It ignores a stale rejection: one
// for an index that the follower has since acknowledged, or for a probe other than the latest.
func (c *Core) nextAfterRejection(p *Progress, m AppendReply) Index {
	if m.PrevIndex <= p.Match && m.PrevIndex == p.Next-1 {
		// The follower rejects an entry that it has acknowledged, so its disk has lost that entry.
		// If the rejection is merely delayed, lowering matchIndex costs one extra request.
		p.Match = min(p.Match, m.Match)
	}
	if m.PrevIndex <= p.Match {
		return p.Next // the follower has acknowledged that index since
	}
	if p.Probing && m.PrevIndex != p.Next-1 {
		return p.Next // this is not the reply to the latest probe
	}
	p.Probing = true
	p.Paused = false
	c.SendSoon(p)
	return max(p.Match, c.Log.lastWithTermAtMost(m.MatchTerm, m.Match)) + 1
}

// rejection returns the reply to a request that fails the consistency check, with a hint where to
// retry. The paper's hint is the first index of the conflicting term (end of §5.3).
func (c *Core) rejection(m AppendRequest) AppendReply {
	hint := c.Log.lastWithTermAtMost(m.PrevTerm, m.PrevIndex-1)
	hintTerm, _ := c.Log.Term(hint)
	return AppendReply{PrevIndex: m.PrevIndex, Match: hint, MatchTerm: hintTerm}
}

// lastWithTermAtMost returns the last index up to limit whose term is at most the given term. It
// returns limit itself if that part of the log is compacted.
//
// The follower and the leader call it in turn to find the last entry that they share (end of §5.3).
// Each knows the term of one entry in the other's log: the follower knows the term at PrevIndex,
// just after limit, and the leader knows the term at Match, which is limit. Terms never decrease
// along a log, so up to limit the other log has no greater term. Local entries with a greater term
// therefore cannot match, and are all skipped at once. raft/testdata/conflict.txt has an example.
func (l *Log) lastWithTermAtMost(term Term, limit Index) Index {
	limit = min(limit, l.Last())
	if limit <= l.Base {
		return limit
	}
	n := sort.Search(int(limit-l.Base), func(i int) bool { return l.entries[i].Term > term })
	return l.Base + Index(n)
}

// entryOverhead approximates the size of an entry without its command, in memory or in a message.
const entryOverhead = 64

// size approximates the size of an entry.
func (e *Entry) size() int {
	n := len(e.Command) + entryOverhead
	if e.Config != nil {
		for id, address := range e.Config.Addresses {
			n += len(id) + len(address)
		}
	}
	return n
}

// Bytes returns the size of the entries in (after, last]. All size limits on the log use this
// measure.
func (l *Log) Bytes(after, last Index) int { return l.sizes[last-l.Base] - l.sizes[after-l.Base] }

// Fit returns the greatest index n for which the entries in (after, n] take at most limit bytes. It
// includes at least one entry if the log has one, however large.
func (l *Log) Fit(after Index, limit int) Index {
	sizes := l.sizes[after-l.Base+1:]
	n := sort.SearchInts(sizes, l.sizes[after-l.Base]+limit+1) // this many entries fit
	return min(after+Index(max(n, 1)), l.Last())
}
