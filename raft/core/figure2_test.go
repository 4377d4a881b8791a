package core

import (
	"slices"
	"testing"
	"time"
)

// These tests check the rules of Figure 2 one by one. The node under test is n1, and each test
// spells out the messages that it receives.

var five = []NodeID{"n1", "n2", "n3", "n4", "n5"}

// node returns n1 in a term, with a log whose entries have the given terms.
func node(term Term, log ...Term) *Core {
	c := New("n1", Configuration{Voters: five}, HardState{Term: term}, 1)
	c.Load(entries(1, log...))
	return c
}

// entries returns entries with the given terms, from an index on.
func entries(first Index, terms ...Term) (all []Entry) {
	for i, term := range terms {
		all = append(all, Entry{Index: first + Index(i), Term: term, Command: []byte("x")})
	}
	return all
}

// terms returns the terms of a log.
func terms(l *Log) (all []Term) {
	for _, e := range l.Slice(l.Base, l.Last()) {
		all = append(all, e.Term)
	}
	return all
}

// deliver passes a message to the node, and returns the last message that it sends in response.
func deliver(c *Core, from NodeID, term Term, body any) any {
	c.Step(Message{From: from, To: c.ID, Term: term, Body: body})
	if b := c.TakeBatch(); len(b.Messages) > 0 {
		return b.Messages[len(b.Messages)-1].Body
	}
	return nil
}

// lead makes the node the leader of the next term.
func lead(c *Core) {
	c.StartElection()
	for _, from := range []NodeID{"n2", "n3"} {
		c.Step(Message{From: from, To: c.ID, Term: c.Term, Body: VoteReply{Granted: true}})
	}
	c.EntriesSaved(c.TakeBatch().Entries)
}

// All servers: "If RPC request or response contains term T > currentTerm: set currentTerm = T,
// convert to follower". And the receivers: "Reply false if term < currentTerm".
func TestTerms(t *testing.T) {
	c := node(1)
	lead(c)
	deliver(c, "n4", 9, AppendReply{})
	if c.Following() == nil || c.HardState != (HardState{Term: 9}) {
		t.Errorf("after a message of term 9: %T, %+v", c.Role, c.HardState)
	}
	for _, old := range []any{VoteRequest{LastIndex: 9, LastTerm: 8}, AppendRequest{Entries: entries(1, 8)}, VoteReply{Granted: true}} {
		if got := deliver(c, "n2", 8, old); got != (StaleReply{}) || c.Log.Last() > 1 || c.VotedFor != "" {
			t.Errorf("a %T of term 8 is answered with %#v", old, got)
		}
	}
}

// RequestVote RPC, rule 2: a vote goes to one candidate in a term, and only if its log is at least
// as up to date (§5.4.1).
func TestVotes(t *testing.T) {
	for _, v := range []struct {
		votedFor NodeID
		last     Index
		lastTerm Term
		want     bool
	}{
		{"", 3, 2, true},
		{"", 4, 2, true},
		{"", 1, 3, true},   // the term counts first
		{"", 2, 2, false},  // shorter
		{"", 9, 1, false},  // longer, and of an earlier term
		{"n2", 3, 2, true}, // the first reply may have been lost
		{"n3", 3, 2, false},
	} {
		c := node(4, 1, 1, 2)
		c.VotedFor = v.votedFor
		got := deliver(c, "n2", 4, VoteRequest{LastIndex: v.last, LastTerm: v.lastTerm})
		if got != (VoteReply{v.want}) {
			t.Errorf("%+v: %+v", v, got)
		}
	}
}

// Candidates: "If votes received from majority of servers: become leader". A duplicate vote counts
// once.
func TestMajority(t *testing.T) {
	c := node(0)
	c.StartElection()
	for range 3 {
		deliver(c, "n2", 1, VoteReply{Granted: true})
	}
	deliver(c, "n3", 1, VoteReply{Granted: false})
	if c.Leading() != nil {
		t.Fatal("elected with two votes of five")
	}
	if deliver(c, "n4", 1, VoteReply{Granted: true}); c.Leading() == nil {
		t.Error("not elected with three votes of five")
	}
}

// A node starts an election unless its timer is reset, by a request from the leader or by granting
// a vote. Denying a vote does not reset it (§5.2).
func TestElectionTimer(t *testing.T) {
	for _, v := range []struct {
		name   string
		event  func(*Core)
		resets bool
	}{
		{"nothing", func(*Core) {}, false},
		{"a heartbeat", func(c *Core) { deliver(c, "n2", 1, AppendRequest{}) }, true},
		{"a refused heartbeat", func(c *Core) { deliver(c, "n2", 1, AppendRequest{PrevIndex: 7, PrevTerm: 1}) }, true},
		{"a heartbeat of an earlier term", func(c *Core) { deliver(c, "n2", 0, AppendRequest{}) }, false},
		{"a vote", func(c *Core) { deliver(c, "n2", 1, VoteRequest{LastIndex: 1, LastTerm: 1}) }, true},
		{"a refused vote", func(c *Core) { deliver(c, "n2", 1, VoteRequest{}) }, false},
		{"a later term", func(c *Core) { deliver(c, "n2", 2, VoteRequest{}) }, false},
	} {
		c := node(1, 1)
		c.Tick()
		c.Now = c.ElectionAt
		v.event(c)
		if c.Tick(); c.VotedFor == "n1" == v.resets {
			t.Errorf("%s resets the timer: %v", v.name, !v.resets)
		}
	}
}

// A leader ignores its election timer, and restarts it when it is deposed.
func TestElectionTimerOfALeader(t *testing.T) {
	c := node(0)
	lead(c)
	c.Now = time.Hour
	if c.Tick(); c.Leading() == nil {
		t.Fatal("the leader started an election")
	}
	deliver(c, "n2", 2, StaleReply{})
	if c.Tick(); c.Term != 2 {
		t.Error("the deposed leader started an election at once")
	}
}

// Candidates: "If AppendEntries RPC received from new leader: convert to follower".
func TestCandidateFollowsTheWinner(t *testing.T) {
	c := node(0)
	c.StartElection()
	deliver(c, "n2", 1, AppendRequest{})
	if c.LeaderID() != "n2" || c.HardState != (HardState{1, "n1"}) {
		t.Errorf("%+v, %+v", c.Role, c.HardState)
	}
}

// A restarted node is a follower, and waits for an election timeout (§5.2).
func TestRestartedNodeWaits(t *testing.T) {
	c := node(5)
	c.Now = time.Hour
	if c.ElectionIsDue() {
		t.Error("an election is due before the timer has started")
	}
	if c.Tick(); c.Term != 5 {
		t.Error("the node started an election at once")
	}
}

// Figure 7: the leader of term 8 makes the logs of all these followers match its own. No follower
// rejects more than one request.
func TestFigure7(t *testing.T) {
	leader := []Term{1, 1, 1, 4, 4, 5, 5, 6, 6, 6}
	for name, log := range map[string][]Term{
		"a": {1, 1, 1, 4, 4, 5, 5, 6, 6},
		"b": {1, 1, 1, 4},
		"c": {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6},
		"d": {1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7},
		"e": {1, 1, 1, 4, 4, 4, 4},
		"f": {1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3},
	} {
		l, f := node(7, leader...), node(7, log...)
		lead(l)
		f.ID = "n2"
		refused := 0
		for range 10 {
			l.SendSoon(l.Progress("n2"))
			for _, m := range l.TakeBatch().Messages {
				if m.To != "n2" {
					continue
				}
				f.Step(m)
				b := f.TakeBatch()
				f.EntriesSaved(b.Entries)
				for _, reply := range b.Messages {
					if !reply.Body.(AppendReply).Success {
						refused++
					}
					l.Step(reply)
				}
			}
		}
		if want := append(slices.Clone(leader), 8); !slices.Equal(terms(&f.Log), want) {
			t.Errorf("%s ends with %v", name, terms(&f.Log))
		}
		if refused > 1 {
			t.Errorf("%s rejected %d requests", name, refused)
		}
	}
}

// AppendEntries RPC, rules 2 to 5.
func TestAppendEntries(t *testing.T) {
	for _, v := range []struct {
		rule string
		m    AppendRequest
		log  []Term
		want AppendReply
	}{
		{"2: no entry at prevLogIndex", AppendRequest{PrevIndex: 5, PrevTerm: 3}, []Term{1, 1, 2}, AppendReply{PrevIndex: 5, Match: 3, MatchTerm: 2}},
		{
			"2: a missing entry does not have term 0",
			AppendRequest{PrevIndex: 5},
			[]Term{1, 1, 2},
			AppendReply{PrevIndex: 5},
		},
		{"2: another term there", AppendRequest{PrevIndex: 3, PrevTerm: 3}, []Term{1, 1, 2}, AppendReply{PrevIndex: 3, Match: 2, MatchTerm: 1}},
		{"3: a conflict removes the rest", AppendRequest{PrevIndex: 1, PrevTerm: 1, Entries: entries(2, 3)}, []Term{1, 3}, AppendReply{Success: true, PrevIndex: 1, Match: 2}},
		{"3: without one nothing is removed", AppendRequest{PrevIndex: 1, PrevTerm: 1, Entries: entries(2, 1)}, []Term{1, 1, 2}, AppendReply{Success: true, PrevIndex: 1, Match: 2}},
		{"4: new entries", AppendRequest{PrevIndex: 3, PrevTerm: 2, Entries: entries(4, 3, 3)}, []Term{1, 1, 2, 3, 3}, AppendReply{Success: true, PrevIndex: 3, Match: 5}},
	} {
		c := node(3, 1, 1, 2)
		if got := deliver(c, "n2", 3, v.m); got != v.want || !slices.Equal(terms(&c.Log), v.log) {
			t.Errorf("%s: %v, %+v", v.rule, terms(&c.Log), got)
		}
	}
	for commit, want := range map[Index]Index{0: 0, 1: 1, 2: 2, 9: 2} {
		c := node(3, 1, 1, 2)
		if deliver(c, "n2", 3, AppendRequest{PrevIndex: 2, PrevTerm: 1, Commit: commit}); c.Commit != want {
			t.Errorf("5: leaderCommit %d, last new entry 2: commitIndex %d", commit, c.Commit)
		}
	}
}

// A leader counts its own copy of an entry only when that is on disk.
func TestLeaderCountsWhatIsSaved(t *testing.T) {
	c := node(0)
	lead(c)
	c.Append(Entry{Command: []byte("x")})
	b := c.TakeBatch()
	for _, from := range []NodeID{"n2", "n3"} {
		deliver(c, from, 1, AppendReply{Success: true, Match: 2})
	}
	if c.Commit != 1 {
		t.Errorf("commitIndex is %d before the leader has saved entry 2, want 1", c.Commit)
	}
	c.EntriesSaved(b.Entries)
	if c.TakeBatch(); c.Commit != 2 {
		t.Errorf("commitIndex is %d after the leader has saved entry 2, want 2", c.Commit)
	}
}

// Entries that were overwritten while they were being written do not count as durable.
func TestOverwrittenEntriesAreNotDurable(t *testing.T) {
	c := node(1)
	c.Step(Message{From: "n2", To: "n1", Term: 1, Body: AppendRequest{Entries: entries(1, 1, 1)}})
	old := c.TakeBatch().Entries
	c.Step(Message{From: "n3", To: "n1", Term: 2, Body: AppendRequest{Entries: entries(1, 2, 2)}})
	if c.EntriesSaved(old); c.Log.Durable != 0 {
		t.Errorf("%d entries count as saved", c.Log.Durable)
	}
}

// An entry that replaces a saved one is not durable, and neither are the unsaved ones before it.
func TestConflictLeavesOnlySavedEntriesDurable(t *testing.T) {
	for prev, durable := range []Index{0, 1, 2, 2} {
		c := node(1, 1, 1)
		c.Step(Message{From: "n2", Term: 1, Body: AppendRequest{Entries: entries(1, 1, 1, 1, 1)}})
		other := entries(1, append(slices.Repeat([]Term{1}, prev), 2)...)
		c.Step(Message{From: "n3", Term: 2, Body: AppendRequest{Entries: other}})
		toSave := c.TakeBatch().Entries
		if c.Log.Durable != durable || !slices.EqualFunc(toSave, other[durable:], equal) {
			t.Errorf("a conflict after %d: %d durable, and %v to save", prev, c.Log.Durable, toSave)
		}
	}
}

// A batch contains the state on which its messages depend, and later inputs do not modify it.
func TestBatch(t *testing.T) {
	c := node(0)
	c.Step(Message{From: "n2", To: "n1", Term: 1, Body: VoteRequest{}})
	c.Step(Message{From: "n2", To: "n1", Term: 1, Body: AppendRequest{Entries: entries(1, 1, 1)}})
	b := c.TakeBatch()
	if b.HardState == nil || *b.HardState != (HardState{1, "n2"}) || len(b.Entries) != 2 || len(b.Messages) != 2 {
		t.Errorf("%+v", b)
	}
	c.Step(Message{From: "n3", To: "n1", Term: 2, Body: AppendRequest{Entries: entries(1, 2, 2, 2)}})
	if b.Entries[0].Term != 1 || b.Entries[1].Term != 1 {
		t.Errorf("the batch's entries changed to %v", b.Entries)
	}
	if b = c.TakeBatch(); len(b.Entries) != 3 || *b.HardState != (HardState{Term: 2}) {
		t.Errorf("second batch: %+v", b)
	}
	if b = c.TakeBatch(); b.HardState != nil || len(b.Entries) > 0 {
		t.Errorf("third batch, want it empty: %+v", b)
	}
}

// Leaders: heartbeats "during idle periods to prevent election timeouts", and no other messages.
func TestHeartbeats(t *testing.T) {
	c := node(0)
	lead(c)
	sent := 0
	for range 100 {
		c.Now += time.Millisecond
		sent += len(c.TakeBatch().Messages)
	}
	if want := 4 * int(100*time.Millisecond/c.Heartbeat); sent != want {
		t.Errorf("%d messages in 100 ms, not %d", sent, want)
	}
}

// A leader pipelines requests, limits their size and the bytes in flight, and after a rejection
// sends one request at a time until one succeeds.
func TestPipeline(t *testing.T) {
	c := node(0)
	lead(c)
	for range 600 {
		c.Append(Entry{Command: make([]byte, 20<<10)})
	}
	count := func() (requests, bytes int) {
		for _, m := range c.TakeBatch().Messages {
			if m.To != "n2" {
				continue
			}
			requests++
			size := 0
			for _, e := range m.Body.(AppendRequest).Entries {
				size += len(e.Command)
			}
			if size > MaxAppendBytes {
				t.Errorf("a request of %d bytes", size)
			}
			bytes += size
		}
		return requests, bytes
	}
	if n, bytes := count(); n < 50 || bytes > MaxUnacknowledged+MaxAppendBytes {
		t.Errorf("%d requests with %d bytes", n, bytes)
	}
	c.Step(Message{From: "n2", To: "n1", Term: 1, Body: AppendReply{PrevIndex: 100}})
	if n, _ := count(); n != 1 {
		t.Errorf("%d requests after a rejection", n)
	}
	c.Step(Message{From: "n2", To: "n1", Term: 1, Body: AppendReply{Success: true, Match: 1}})
	if n, _ := count(); n < 50 {
		t.Errorf("%d requests when the logs agree", n)
	}
	c.Step(Message{From: "n2", To: "n1", Term: 1, Body: AppendReply{Success: true, Match: 100}})
	c.Now += 3 * c.ElectionTimeout
	if n, _ := count(); n != 1 {
		t.Errorf("%d requests to an unresponsive follower", n)
	}
}

// A delayed reply does not move matchIndex or nextIndex back while later entries are in flight.
func TestLateReplies(t *testing.T) {
	c := node(0)
	lead(c)
	for range 9 {
		c.Append(Entry{})
	}
	c.TakeBatch()
	for _, m := range []AppendReply{
		{Success: true, Match: 8},
		{Success: true, Match: 2},
		{PrevIndex: 5, Match: 1},
		{PrevIndex: 8, Match: 1},
	} {
		deliver(c, "n2", 1, m)
	}
	if p := c.Progress("n2"); p.Match != 8 || p.Next != 11 || p.Probing {
		t.Errorf("%+v", p)
	}
	deliver(c, "n2", 1, AppendReply{PrevIndex: 10, Match: 1, MatchTerm: 1})
	if p := c.Progress("n2"); p.Match != 8 || p.Next != 9 {
		t.Errorf("after the rejection of a heartbeat that overtook the entries: %+v", p)
	}
}

// Membership: in a joint configuration both majorities must agree (§6).
func TestJointQuorum(t *testing.T) {
	g := Configuration{Voters: []NodeID{"n1", "n2", "n3"}, Outgoing: []NodeID{"n3", "n4", "n5"}}
	for _, v := range []struct {
		of   []NodeID
		want bool
	}{
		{[]NodeID{"n1", "n2"}, false},
		{[]NodeID{"n4", "n5"}, false},
		{[]NodeID{"n1", "n2", "n4"}, false},
		{[]NodeID{"n1", "n3", "n4"}, true},
	} {
		in := func(id NodeID) bool { return slices.Contains(v.of, id) }
		match := func(id NodeID) Index {
			if in(id) {
				return 7
			}
			return 3
		}
		if got := g.Quorum(in); got != v.want || (Reached(&g, match) == 7) != v.want {
			t.Errorf("%v is a quorum: %v", v.of, got)
		}
	}
}

// Log compaction (§7): of the compacted entries, the log remembers only the last index and term.
func TestCompact(t *testing.T) {
	c := node(3, 1, 1, 2, 2, 3)
	c.Commit, c.Applied = 3, 3
	for _, last := range []Index{3, 3, 2} { // only the first has an effect
		c.Log.Compact(last)
	}
	if _, known := c.Log.Term(2); known || !c.Log.Has(3, 2) || !slices.Equal(terms(&c.Log), []Term{2, 3}) {
		t.Errorf("%+v", c.Log)
	}
	if got := deliver(c, "n2", 3, AppendRequest{PrevIndex: 1, PrevTerm: 1, Entries: entries(2, 1, 2, 2, 3, 3)}); got != (AppendReply{Success: true, PrevIndex: 1, Match: 6}) {
		t.Errorf("%+v", got)
	}
	if !slices.Equal(terms(&c.Log), []Term{2, 3, 3}) {
		t.Errorf("%v", terms(&c.Log))
	}
	if n := c.Log.Fit(3, 2*(1+entryOverhead)); n != 5 || c.Log.Fit(3, 1) != 4 || c.Log.Bytes(3, 6) != 3*(1+entryOverhead) {
		t.Errorf("wrong sizes after compaction; Fit for two entries returned %d, want 5", n)
	}
}
