package sim

import (
	"crypto/sha256"
	"slices"

	"maelraft/raft"
	"maelraft/raft/core"
	"maelraft/raft/internal/oracle"
)

// observations records the history of the whole cluster. New events are checked against it.
type observations struct {
	scheduled int // events scheduled so far, to order those with equal times
	leaders   map[raft.Term]raft.NodeID
	votes     map[vote]raft.NodeID
	committed []raft.Entry
	commitIn  []raft.Term           // the term of the node that was first to commit the entry
	commitBy  []*raft.Configuration // the last entry was committed under one of these
	entries   map[position]identity
	applied   raft.Index            // the highest index that any node has applied
	states    map[raft.Index]uint64 // Cluster.Digest by applied index
	snapshots map[raft.Index]state  // the first snapshot seen at each index
	requested map[address]bool      // the addresses that changes have asked for

	lastElected raft.Term // the highest in leaders
}

// state identifies the contents of a snapshot. All snapshots at one index must be equal.
type state struct {
	term raft.Term
	hash [sha256.Size]byte
}

type vote struct {
	node raft.NodeID
	term raft.Term
}

type position struct {
	index raft.Index
	term  raft.Term
}

// identity is what entries with equal index and term must share under the Log Matching Property:
// the request ID of the command, and the term of the previous entry.
type identity struct {
	id       core.RequestID
	prevTerm raft.Term
}

// seen is a node's state at its previous check.
type seen struct {
	raft.View
	matched   raft.Index // log matching has been checked up to this index
	deposed   raft.Term
	digested  raft.Index // the applied index at the last digest comparison
	snapshot  raft.Index // the index of the last snapshot that was compared
	state     []byte     // of that snapshot; nil at a witness
	addressed raft.Index // the index of the last configuration whose addresses were checked
	observed  bool       // false until the first check of an incarnation
}

func newObservations() observations {
	return observations{
		leaders: map[raft.Term]raft.NodeID{},
		votes:   map[vote]raft.NodeID{},
		entries: map[position]identity{},
		states:  map[raft.Index]uint64{},

		snapshots: map[raft.Index]state{},
		requested: map[address]bool{},
	}
}

// at returns the entry at an index of a node's log. The entry must not have been compacted.
func at(v *raft.View, i raft.Index) raft.Entry { return v.Log[i-v.Base-1] }

// logEnd returns the position of a node's last entry, or of its log's base if the log is empty.
func logEnd(v *raft.View) position {
	return lastOf(v.Log, position{v.Base, v.BaseTerm})
}

// entryAt returns the entry with index i from a slice of consecutive entries.
func entryAt(entries []raft.Entry, i raft.Index) (e raft.Entry, ok bool) {
	if len(entries) == 0 || i < entries[0].Index || i > entries[len(entries)-1].Index {
		return e, false
	}
	return entries[i-entries[0].Index], true
}

// lastOf returns the position of the last entry, or base if there are no entries.
func lastOf(entries []raft.Entry, base position) position {
	if n := len(entries); n > 0 {
		return position{entries[n-1].Index, entries[n-1].Term}
	}
	return base
}

// checkNode checks all invariants that the node's last step could have violated. It skips a node
// whose disk has failed, because its in-memory state is not durable and is never sent.
func (c *Cluster[C, R]) checkNode(m *member[C, R]) {
	now := m.node.View()
	if now.Failed {
		return
	}
	v := m.view(&now)
	if oracle.Invariants(&now) != nil {
		c.Violate("purged <= snapshot <= applied <= committed <= last", "node %s: %v", m.id, oracle.Invariants(&now))
	}
	c.traceChanges(m, v)
	c.monotonic(m, v)
	c.oneRolePerTerm(m, v)
	c.leaderAppendOnly(m, v)
	c.commitsOwnTerm(m, v)
	c.oneVotePerTerm(m, v)
	c.logMatching(m, v)
	c.committedOnAQuorum(m, v)
	c.checkNames(m, v)
	c.checkAddresses(m, v)
	c.electionSafety(m, v)
	c.exclusiveLease(m, v)
	c.checkMatches(&now) // the node may have changed the Peers of v
	c.checkLease(v)
	c.checkChanges(v)
	c.watchConfiguration(m, v)
	m.seen.View, m.seen.observed = *v, true
}

func (c *Cluster[C, R]) monotonic(m *member[C, R], v *raft.View) {
	old := &m.seen
	if v.Base < old.Base || v.Newest.Index < old.Newest.Index {
		c.Violate("base and snapshot never fall", "node %s: %d, %d fell to %d, %d", m.id, old.Base, old.Newest.Index, v.Base, v.Newest.Index)
	}
	if v.Term < old.Term || v.Commit < old.Commit || v.Applied < old.Applied {
		c.Violate("term, commit and applied never fall", "node %s: %d, %d, %d fell to %d, %d, %d", m.id,
			old.Term, old.Commit, old.Applied, v.Term, v.Commit, v.Applied)
	}
}

// oneVotePerTerm checks that a node never changes or withdraws its vote in a term, even across
// crashes (§5.2).
func (c *Cluster[C, R]) oneVotePerTerm(m *member[C, R], v *raft.View) {
	hasForgotten := v.VotedFor == "" && len(m.lostDisks) > 0
	if hasForgotten || raft.IsRecovering(v.VotedFor) {
		return // only a second vote would be wrong
	}
	key := vote{m.id, v.Term}
	old, ok := c.known.votes[key]
	if ok && old != v.VotedFor {
		c.Violate("one vote per term", "node %s voted for %s in term %d, and now for %q", m.id, old, v.Term, v.VotedFor)
	}
	if v.VotedFor != "" {
		c.known.votes[key] = v.VotedFor
	}
}

// electionSafety checks that each term has at most one leader, elected by a majority, and that the
// leader has every entry committed in earlier terms (Leader Completeness, Figure 3). A leader whose
// votes arrive late may lack entries committed in later terms.
func (c *Cluster[C, R]) electionSafety(m *member[C, R], v *raft.View) {
	if v.Role != raft.Leader {
		return
	}
	known, ok := c.known.leaders[v.Term]
	if ok && known != m.id {
		c.Violate("election safety", "%s and %s both lead term %d", known, m.id, v.Term)
	}
	if ok {
		return
	}
	c.known.leaders[v.Term], c.claims.of(v.Term).elected = m.id, *v
	c.known.lastElected = max(c.known.lastElected, v.Term)
	first := logEnd(v).index + 1
	for first > v.Base+1 && at(v, first-1).Term == v.Term {
		first--
	}
	if g := core.InForce(v.Configurations, first-1); !oracle.IsQuorum(g, func(id raft.NodeID) bool { return c.known.votes[vote{id, v.Term}] == m.id }) {
		c.Violate("elected by a majority", "%s leads term %d without a quorum of votes from %v", m.id, v.Term, g)
	}
	n, _ := slices.BinarySearch(c.known.commitIn, v.Term)
	if n == 0 {
		return
	}
	last := c.known.committed[n-1]
	e, ok := entryAt(v.Log, last.Index)
	hasAnotherEntry := ok && e.Term != last.Term
	if hasAnotherEntry || logEnd(v).index < last.Index {
		c.Violate("leader completeness", "%s leads term %d without the committed entry %d", m.id, v.Term, n)
	}
}

// laterLeadersHave checks Leader Completeness for the leaders that were elected before a node of an
// earlier term committed an entry.
func (c *Cluster[C, R]) laterLeadersHave(e raft.Entry, committedIn raft.Term) {
	for term := committedIn + 1; term <= c.known.lastElected; term++ {
		elected := &c.claims.of(term).elected
		if elected.ID != "" && c.termAt(elected, e.Index) != e.Term {
			c.Violate("leader completeness", "%s leads term %d without the committed entry %d",
				elected.ID, term, e.Index)
		}
	}
}

// logMatching checks that entries with equal index and term are equal, as are all entries before
// them (Figure 3). It also checks that no committed entry is replaced.
func (c *Cluster[C, R]) logMatching(m *member[C, R], v *raft.View) {
	last := logEnd(v).index
	start := min(m.seen.matched, last)
	for start > max(v.Base, m.seen.Base) && at(v, start).Term != at(&m.seen.View, start).Term {
		start--
	}
	if start < min(m.seen.matched, m.seen.Commit) {
		c.Violate("committed never changes", "node %s replaced entry %d with commit index %d", m.id, start+1, m.seen.Commit)
	}
	prevTerm := v.BaseTerm
	if start = max(start, v.Base); start > v.Base {
		prevTerm = at(v, start).Term
	}
	for i := start + 1; i <= last; i++ {
		e := at(v, i)
		is := identity{id: e.Request, prevTerm: prevTerm}
		prevTerm = e.Term
		key := position{e.Index, e.Term}
		was, ok := c.known.entries[key]
		if ok && e.Request.Node == "" && c.isWitness(m.id) {
			is.id = was.id // a witness stores entries without their commands
		}
		if ok && was != is {
			c.Violate("log matching", "node %s has %+v at index %d of term %d, another had %+v", m.id, is, e.Index, e.Term, was)
		}
		c.known.entries[key] = is
	}
	m.seen.matched = last
}

// isCommitted reports whether the entry with this index and term is known to be committed. Index 0
// is the start of every log.
func (c *Cluster[C, R]) isCommitted(i raft.Index, term raft.Term) bool {
	if int(i) > len(c.known.committed) {
		return false
	}
	return i == 0 || c.known.committed[i-1].Term == term
}

// committedOnAQuorum checks that no two nodes commit different entries at one index, and that
// committed entries are durable on a quorum.
func (c *Cluster[C, R]) committedOnAQuorum(m *member[C, R], v *raft.View) {
	if !c.isCommitted(v.Base, v.BaseTerm) {
		c.Violate("only what is committed is dropped", "node %s has compacted its log up to entry %d of term %d", m.id, v.Base, v.BaseTerm)
		return
	}
	for i := m.seen.Commit + 1; i <= v.Commit; i++ {
		e, ok := entryAt(v.Log, i)
		switch {
		case !ok:
		case int(i) <= len(c.known.committed) && c.known.committed[i-1].Request.Node == "" && c.known.committed[i-1].Term == e.Term:
			c.known.committed[i-1] = e // the entry may have been recorded from a witness
		case int(i) <= len(c.known.committed):
			was := c.known.committed[i-1]
			isAnotherRequest := was.Request != e.Request && !c.isWitness(m.id)
			if was.Term != e.Term || isAnotherRequest {
				c.Violate("state machine safety", "node %s committed term %d at index %d, another term %d", m.id, e.Term, i, was.Term)
			}
		default:
			c.known.committed = append(c.known.committed, e)
			c.known.commitIn = append(c.known.commitIn, v.Term)
			c.known.commitBy = configurationsSince(&m.seen.View, v)
			c.laterLeadersHave(e, v.Term)
		}
	}
	if m.seen.Commit < v.Commit {
		c.checkQuorumDurability()
	}
}

// checkQuorumDurability checks that all committed entries are on the disks of a quorum, even after
// crashes. A wiped disk counts. By log matching, it is enough to check the last entry.
func (c *Cluster[C, R]) checkQuorumDurability() {
	if len(c.known.committed) == 0 {
		return
	}
	last := c.known.committed[len(c.known.committed)-1]
	var durable []raft.NodeID
	for _, id := range c.IDs {
		if c.nodes[id].hasStored(last) {
			durable = append(durable, id)
		}
	}
	in := func(id raft.NodeID) bool { return slices.Contains(durable, id) }
	if !slices.ContainsFunc(c.known.commitBy, func(g *raft.Configuration) bool { return oracle.IsQuorum(g, in) }) {
		c.Violate("committed on a quorum", "entry %d of term %d is durable on %v, which is not a quorum of %v", last.Index, last.Term, durable, c.known.commitBy)
	}
}

// stateMachineSafety checks that nodes with equal applied indices have equal states, including
// their session tables.
func (c *Cluster[C, R]) stateMachineSafety(m *member[C, R], v *raft.View) {
	c.known.applied = max(c.known.applied, v.Applied)
	executed := m.replica.Executed()
	if c.Digest == nil || executed == m.seen.digested || c.isWitness(m.id) {
		return
	}
	m.seen.digested = executed
	digest := c.Digest(m.replica.Machine)
	if was, ok := c.known.states[executed]; ok && was != digest {
		c.Violate("equal states at equal index", "node %s differs from another one that has applied %d entries", m.id, executed)
	}
	c.known.states[executed] = digest
}

// checkMachine checks the invariants that hold only between batches.
func (c *Cluster[C, R]) checkMachine(m *member[C, R]) {
	v := m.node.View()
	if v.Failed {
		return
	}
	c.stateMachineSafety(m, &v)
	c.checkSnapshot(m, &v)
	c.checkStoredCommit(m)
}

// checkStoredCommit checks that a disk calls only entries committed that it has, and none that
// another has replaced. A node may have stored its commit index just before a crash, so the
// simulator need not know of that commit.
func (c *Cluster[C, R]) checkStoredCommit(m *member[C, R]) {
	saved := m.durable()
	e, isKnown := entryAt(c.known.committed, saved.Commit)
	lacksEntry := isKnown && !has(saved, e.Index, e.Term)
	if saved.Commit > lastOnDisk(saved).index || lacksEntry {
		c.Violate("a stored commit index is true", "node %s has stored %d", m.id, saved.Commit)
	}
}

// checkSnapshot checks that a durable snapshot covers all compacted entries, that the snapshot has
// been applied, and that all snapshots at one index are equal. This holds only between batches,
// because a snapshot from the leader becomes durable before it is applied.
func (c *Cluster[C, R]) checkSnapshot(m *member[C, R], v *raft.View) {
	saved := m.durable()
	if v.Base > saved.Snapshot.Index || v.Newest.Index != saved.Snapshot.Index || v.Newest.Index > v.Applied {
		c.Violate("purged <= snapshot <= applied <= committed <= last", "node %s: compacted up to %d, snapshot at %d, durable at %d, applied up to %d", m.id,
			v.Base, v.Newest.Index, saved.Snapshot.Index, v.Applied)
	}
	s := v.Newest
	if s.Index == m.seen.snapshot {
		return
	}
	m.seen.snapshot, m.seen.state = s.Index, nil
	if c.isWitness(m.id) {
		return
	}
	m.seen.state = stateOf(s)
	is := state{s.Term, sha256.Sum256(m.seen.state)}
	if was, ok := c.known.snapshots[s.Index]; ok && was != is {
		c.Violate("equal states at equal index", "node %s has a snapshot at index %d that differs from an earlier one", m.id, s.Index)
	}
	c.known.snapshots[s.Index] = is
}
