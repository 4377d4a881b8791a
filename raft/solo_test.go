package raft

import (
	"slices"
	"strings"
	"testing"
	"time"

	"maelraft/raft/core"
)

// solo is one node whose peers the test plays, message by message. It reaches situations that a
// cluster passes too quickly or too rarely. Its messages have no stamps, so its timeouts are fixed.
type solo struct {
	*testing.T
	node     *Node
	settings Settings
	disk     Saved
	now      time.Duration
	outcomes map[Ticket]error
}

// soloTimeout is the longest election timeout of such a node.
const soloTimeout = 2 * DefaultMinElectionTimeout

// configFromText is the inverse of Configuration.String.
func configFromText(index Index, text string) *Configuration {
	g := &Configuration{Index: index}
	list := &g.Voters
	for word := range strings.FieldsSeq(strings.ReplaceAll(text, ",", "")) {
		switch word {
		case "outgoing":
			list = &g.Outgoing
		case "learners":
			list = &g.Learners
		case "witnesses":
			list = &g.Witnesses
		default:
			*list = append(*list, NodeID(word))
		}
	}
	return g
}

// newSolo returns a node in term 1 without a leader. It has a snapshot at index 1, and then the
// given entries.
func newSolo(t *testing.T, id NodeID, config string, settings Settings, log ...Entry) *solo {
	t.Helper()
	g := configFromText(1, config)
	settings.ID, settings.Members, settings.Start = id, g.Voters, FirstStart
	s := &solo{T: t, settings: settings, now: time.Millisecond, outcomes: map[Ticket]error{}}
	s.disk = Saved{
		Term: 1, LeaseFree: true,
		Snapshot: Snapshot{Index: 1, Term: 1, Config: *g}, Entries: log,
	}
	s.restart()
	return s
}

// soloFollower returns n2. It follows n1 in term 2, and has applied the no-op at index 2.
func soloFollower(t *testing.T, config string, settings Settings) *solo {
	t.Helper()
	s := newSolo(t, "n2", config, settings)
	s.receiveIn(2, "n1", core.AppendRequest{
		PrevIndex: 1, PrevTerm: 1, Entries: []Entry{{Index: 2, Term: 2}}, Commit: 2,
	})
	return s
}

// soloLeader returns n1. It leads term 2, and all peers have acknowledged the no-op at index 2.
func soloLeader(t *testing.T, config string, settings Settings) *solo {
	t.Helper()
	s := newSolo(t, "n1", config, settings)
	s.elect()
	s.waitForReplies()
	s.acknowledge(s.peers()...)
	return s
}

// soloFrom returns n2 of three initial voters, which starts from a storage at time zero.
func soloFrom(t *testing.T, settings Settings, disk Saved) *solo {
	t.Helper()
	settings.ID, settings.Members, disk.LeaseFree = "n2", threeVoters.Voters, true
	settings.Start = FirstStart
	s := &solo{T: t, settings: settings, disk: disk, outcomes: map[Ticket]error{}}
	s.restart()
	return s
}

// soloLeaderFrom returns such a node after n1 has elected it in the next term. Its log is
// committed, and it has not heard from n3.
func soloLeaderFrom(t *testing.T, settings Settings, disk Saved) *solo {
	t.Helper()
	s := soloFrom(t, settings, disk)
	s.stepIn(disk.Term, "n1", core.AppendRequest{}, TimeoutNow{}).take()
	s.receive("n1", core.VoteReply{Granted: true})
	s.acknowledge("n1")
	if now := s.node.Status(); now.Role != Leader || now.Applied != now.Last {
		t.Fatalf("after the election: %+v", now)
	}
	return s
}

func (s *solo) restart() {
	s.Helper()
	var err error
	if s.node, err = New(s.settings, s.disk, s.now); err != nil {
		s.Fatal(err)
	}
	s.flush()
}

func (s *solo) config() *Configuration { g := s.node.Status().Configuration; return &g }

func (s *solo) peers() []NodeID { return except(s.config().Members(), []NodeID{s.settings.ID}) }

// take processes one batch.
func (s *solo) take() Batch {
	b := s.node.Take(s.now)
	s.save(b)
	for _, o := range b.Outcomes {
		s.outcomes[o.Ticket] = o.Err
	}
	return b
}

// save makes the update of a batch durable.
func (s *solo) save(b Batch) {
	s.disk = s.disk.With(b.Update)
	s.node.Saved(b)
}

// flush processes all batches. It returns their messages, as do the methods that call it.
func (s *solo) flush() (sent []Message) {
	for b := s.take(); !b.Empty(); b = s.take() {
		sent = append(sent, b.Messages...)
	}
	return sent
}

// message returns a message of the node's term, from a peer with the same settings.
func (s *solo) message(from NodeID, body any) Message {
	_, isAppend := body.(core.AppendRequest)
	m := core.Message{From: from, To: s.settings.ID, Term: s.node.Status().Term, Body: body}
	isOff := s.settings.NoEarlyCommit || s.settings.Leases
	return Message{Message: m, EarlyCommit: isAppend && !isOff}
}

// step delivers a message, and takes no batch.
func (s *solo) step(m Message) {
	s.Helper()
	if err := s.node.Step(s.now, m); err != nil {
		s.Fatal(err)
	}
}

// stepIn is step for messages of a term, from a peer that does not enable early commit. Like the
// other methods that return s, it takes no batch, so a chain of calls shares one.
func (s *solo) stepIn(term Term, from NodeID, bodies ...any) *solo {
	s.Helper()
	for _, body := range bodies {
		m := s.message(from, body)
		m.Term, m.EarlyCommit = term, false
		s.step(m)
	}
	return s
}

// stepAck tells a leader that a peer has its whole log.
func (s *solo) stepAck(from NodeID) *solo {
	s.Helper()
	now := s.node.Status()
	return s.stepIn(now.Term, from, core.AppendReply{Success: true, Match: now.Last})
}

// extend has n1 append entries of a term to the node's log, and commit them.
func (s *solo) extend(term Term, entries ...Entry) *solo {
	s.Helper()
	m := s.commitAll()
	for _, e := range entries {
		m.Commit++
		e.Index, e.Term = m.Commit, term
		m.Entries = append(m.Entries, e)
	}
	return s.stepIn(term, "n1", m)
}

func (s *solo) deliver(m Message) []Message {
	s.Helper()
	s.step(m)
	return s.flush()
}

func (s *solo) receive(from NodeID, body any) []Message {
	s.Helper()
	return s.deliver(s.message(from, body))
}

func (s *solo) receiveIn(term Term, from NodeID, body any) []Message {
	s.Helper()
	m := s.message(from, body)
	m.Term = term
	return s.deliver(m)
}

// nextEntry returns a request that appends an entry of the current term, and commits nothing.
func (s *solo) nextEntry(proposer NodeID) core.AppendRequest {
	now := s.node.Status()
	e := Entry{Index: now.Last + 1, Term: now.Term, Request: core.RequestID{Node: proposer, Seq: 1}}
	return core.AppendRequest{PrevIndex: now.Last, PrevTerm: now.LastTerm, Entries: []Entry{e}}
}

// nextConfig is nextEntry for a configuration.
func (s *solo) nextConfig(config string) core.AppendRequest {
	request := s.nextEntry("")
	request.Entries[0].Config = configFromText(request.PrevIndex+1, config)
	return request
}

// commitAll returns a heartbeat that commits the node's whole log.
func (s *solo) commitAll() core.AppendRequest {
	now := s.node.Status()
	return core.AppendRequest{PrevIndex: now.Last, PrevTerm: now.LastTerm, Commit: now.Last}
}

// acknowledge has some peers acknowledge all that the log has at the start of the call.
func (s *solo) acknowledge(ids ...NodeID) (sent []Message) {
	s.Helper()
	reply := core.AppendReply{Success: true, Match: s.node.Status().Last}
	for _, id := range ids {
		sent = append(sent, s.receive(id, reply)...)
	}
	return sent
}

// tick advances the clock, and takes no batch.
func (s *solo) tick(d time.Duration) {
	s.now += d
	s.node.Tick(s.now)
}

func (s *solo) wait(d time.Duration) []Message {
	s.tick(d)
	return s.flush()
}

// waitForReplies waits until the replies to what the node has just sent are overdue.
func (s *solo) waitForReplies() []Message { return s.wait(s.node.r.pacing.replyTimeout() + 1) }

// grantPreVotes has all peers grant the pre-vote that the node has just started, if any.
func (s *solo) grantPreVotes() {
	s.Helper()
	for _, id := range s.peers() {
		s.receive(id, PreVoteReply{BegunAt: s.now, Granted: true})
	}
}

// elect makes the node the leader of the next term.
func (s *solo) elect() {
	s.Helper()
	s.wait(soloTimeout)
	s.grantPreVotes()
	for _, id := range s.peers() {
		s.receive(id, core.VoteReply{Granted: true})
	}
	s.wantRole("with all votes", Leader)
}

// propose, read and change submit a request, and take no batch.
func (s *solo) propose() Ticket { return s.node.Propose(s.now, []byte("a"), s.now+time.Minute) }

func (s *solo) read() Ticket { return s.node.Read(s.now, 0, s.now+time.Minute) }

func (s *solo) change(kind ChangeKind, nodes ...NodeID) Ticket {
	return s.node.Change(s.now, Change{Kind: kind, Nodes: nodes}, s.now+time.Minute)
}

// proposeBytes is propose for a command of a size. It returns the ID that its entry will have.
func (s *solo) proposeBytes(size int) core.RequestID {
	ticket := s.node.Propose(s.now, make([]byte, size), s.now+time.Minute)
	return core.RequestID{Node: s.settings.ID, Seq: uint64(ticket)}
}

func (s *solo) wantOutcome(what string, ticket Ticket, want error) {
	s.Helper()
	if got, ended := s.outcomes[ticket]; !ended || got != want {
		s.Errorf("%s: ended %t with %v, want an end with %v", what, ended, got, want)
	}
}

func (s *solo) wantPending(what string, ticket Ticket) {
	s.Helper()
	if got, ended := s.outcomes[ticket]; ended {
		s.Errorf("%s: ended with %v, want it to wait", what, got)
	}
}

func (s *solo) wantRole(when string, want Role) {
	s.Helper()
	if got := s.node.Status().Role; got != want {
		s.Fatalf("%s: the node is a %s, want a %s", when, got, want)
	}
}

func (s *solo) wantCommit(when string, want Index) {
	s.Helper()
	if got := s.node.Status().Commit; got != want {
		s.Errorf("%s: the commit index is %d, want %d", when, got, want)
	}
}

func (s *solo) wantConfig(when, want string) {
	s.Helper()
	if got := s.config().String(); got != want {
		s.Fatalf("%s: the configuration is %q, want %q", when, got, want)
	}
}

// wantSentTo checks which nodes get the messages of a type.
func wantSentTo[T any](t *testing.T, when string, sent []Message, want ...NodeID) {
	t.Helper()
	var got []NodeID
	for _, m := range sent {
		if _, ok := m.Body.(T); ok {
			got = append(got, m.To)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("%s: %T goes to %q, want %q", when, *new(T), got, want)
	}
}

// firstSent returns the first message of a type, which must exist.
func firstSent[T any](t *testing.T, sent []Message) (body T) {
	t.Helper()
	for _, m := range sent {
		if body, ok := m.Body.(T); ok {
			return body
		}
	}
	t.Fatalf("no %T among %+v", body, sent)
	return body
}

// bodiesInBatch returns the messages of a type that a batch sends to a node.
func bodiesInBatch[T any](b Batch, to NodeID) (bodies []T) {
	for _, m := range b.Messages {
		if body, ok := m.Body.(T); ok && m.To == to {
			bodies = append(bodies, body)
		}
	}
	return bodies
}
