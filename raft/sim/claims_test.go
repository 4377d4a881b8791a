package sim

import (
	"testing"
	"time"

	"maelraft/raft"
	"maelraft/raft/core"
)

// settled is a cluster in term 1 that n1 leads. All nodes have committed two entries.
type settled struct{ *Cluster[int, int] }

// says checks a message as if a node had sent it.
func (c settled) says(from, to raft.NodeID, body any, edits ...func(*raft.Message)) {
	m := raft.Message{From: from, To: to, Term: 1, Body: body}
	for _, edit := range edits {
		edit(&m)
	}
	c.checkClaims(c.nodes[from], []raft.Message{m})
}

func (c settled) saved(id raft.NodeID) *raft.Saved { return &c.nodes[id].disk.(*disk).durable }

// changes checks a configuration as if the leader had appended it with a commit index.
func (c settled) changes(commit raft.Index, voters, outgoing []raft.NodeID) {
	v := c.Node("n1").View()
	next := &raft.Configuration{Index: 2, Voters: voters, Outgoing: outgoing}
	v.Commit, v.Configurations = commit, append(v.Configurations, next)
	c.checkChanges(&v)
}

// handles checks a heartbeat of a term as if it had changed n2.
func (c settled) handles(term raft.Term, change func(*raft.Status)) {
	before, after := c.Node("n2").View(), c.Node("n2").Status()
	change(&after)
	m := core.Message{From: "n1", To: "n2", Term: term, Body: core.AppendRequest{}}
	c.checkReceiver(raft.Message{Message: m}, &before, &after)
}

func withPromise(m *raft.Message) { m.Promise = raft.Promise{SentAt: 1, For: time.Second} }

var falseClaims = map[string]func(settled){
	"durable before it speaks": func(c settled) {
		c.says("n2", "n1", core.AppendReply{Success: true, Match: 3})
	},
	"election safety": func(c settled) { c.says("n2", "n3", core.AppendRequest{}) },
	"only what is committed is announced": func(c settled) {
		c.says("n1", "n2", core.AppendRequest{Commit: 3})
	},
	"an append shows the leader's log": func(c settled) {
		c.says("n1", "n2", core.AppendRequest{Entries: []raft.Entry{{Index: 2, Term: 1}}})
	},
	"an acknowledgement is true": func(c settled) {
		c.Node("n2").View().Log[1].Term = 7
		c.saved("n2").Entries[1].Term = 7
		c.says("n2", "n3", core.AppendReply{Success: true, Match: 2})
	},
	"a match was acknowledged": func(c settled) {
		clear(c.claims.of(1).acknowledged)
		c.checkNode(c.nodes["n1"])
	},
	"a reported sync has happened": func(c settled) {
		c.says("n2", "n3", raft.PreVoteReply{}, func(m *raft.Message) { m.Told = 2 })
	},
	"a stored commit index is true": func(c settled) {
		c.saved("n2").Commit = 3
		c.checkMachine(c.nodes["n2"])
	},
	"a chunk is part of its snapshot": func(c settled) {
		c.nodes["n1"].seen.snapshot, c.nodes["n1"].seen.state = 2, []byte("ab")
		c.says("n1", "n2", raft.InstallSnapshot{Index: 2, Term: 1, Size: 2, Data: []byte("b")})
	},
	"a received chunk was sent": func(c settled) {
		c.says("n2", "n1", raft.ChunkReply{Index: 2, Received: 1})
	},
	"a vote request is true": func(c settled) {
		c.says("n2", "n3", core.VoteRequest{}, func(m *raft.Message) { m.Wanted = true })
	},
	"one vote per term": func(c settled) { c.says("n2", "n3", core.VoteReply{Granted: true}) },
	"election restriction": func(c settled) {
		c.Crash("n2")
		c.Restart("n2")
		c.says("n2", "n1", core.VoteReply{Granted: true}) // n1 has campaigned with an empty log
	},
	"a successor has the log": func(c settled) {
		c.Propose("n1", 1, time.Second, func(Outcome[int]) {})
		c.says("n1", "n2", raft.TimeoutNow{})
	},
	"a leader without a majority has stepped down": func(c settled) {
		c.says("n1", "n2", raft.TimeoutNow{LostQuorum: true})
	},
	"a read index covers what is committed": func(c settled) {
		c.says("n2", "n3", raft.ReadRequest{Round: 9})
		c.says("n3", "n2", raft.ReadReply{Round: 9, Index: 1})
	},
	"a quorum confirms a read": func(c settled) {
		c.says("n2", "n3", raft.ReadRequest{Round: 9})
		serve := c.withQuorumCheck("n2", func(Outcome[int]) {})
		c.says("n3", "n2", raft.ReadReply{Round: 9, Index: 2})
		serve(Outcome[int]{})
	},
	"a promise was asked for": func(c settled) { c.says("n2", "n1", core.AppendReply{}, withPromise) },
	"a promise is kept": func(c settled) {
		c.saved("n2").LeaseFree = false
		c.says("n1", "n2", core.AppendRequest{}, withPromise)
		c.says("n2", "n1", core.AppendReply{}, withPromise)
		c.says("n2", "n3", core.VoteReply{Granted: true}, func(m *raft.Message) { m.Term = 2 })
	},
	"a lease rests on promises": func(c settled) {
		v := c.Node("n1").View()
		v.LeasedUntil = time.Minute
		c.checkLease(&v)
	},
	"an earlier term changes nothing":  func(c settled) { c.handles(0, func(s *raft.Status) { s.Commit++ }) },
	"a node follows its term's leader": func(c settled) { c.handles(2, func(*raft.Status) {}) },
	"only a conflict deletes entries":  func(c settled) { c.handles(1, func(s *raft.Status) { s.Last-- }) },
	"only the current term commits by counting": func(c settled) {
		m, v := c.nodes["n1"], c.Node("n1").View()
		m.seen.Commit, m.seen.Term, v.Term = 1, 2, 2
		c.commitsOwnTerm(m, &v)
	},
	"leader completeness": func(c settled) { c.laterLeadersHave(raft.Entry{Index: 3, Term: 1}, 0) },
	"a member with a leader serves": func(c settled) {
		c.withRefusalCheck(c.nodes["n2"], func(int, error) {})(0, raft.ErrNotServing)
	},
	"a witness serves no read": func(c settled) {
		c.Node("n2").View().Configurations[0].Witnesses = []raft.NodeID{"n2"}
		c.readerHasState("n2", Outcome[int]{})
	},
	"voters change by joint consensus": func(c settled) { c.changes(1, c.IDs[:2], nil) },
	"a change follows a commit":        func(c settled) { c.changes(0, c.IDs[:2], c.IDs) },
	"a new voter has replied":          func(c settled) { c.changes(1, []raft.NodeID{"n4"}, c.IDs) },
}

func TestFalseClaimsAreRefuted(t *testing.T) {
	for rule, lie := range falseClaims {
		c := settled{newCluster(3)}
		c.Propose("n1", 5, time.Second, func(Outcome[int]) {})
		if err := c.Run(time.Second); err != nil {
			t.Fatal(err)
		}
		if lie(c); c.violation == nil || c.violation.Rule != rule {
			t.Errorf("%s: got %v", rule, c.Err())
		}
	}
}

// A step-down is no excuse for a transfer to a node that lacks entries.
func TestTransferNeedsTheLogAfterAStepDownToo(t *testing.T) {
	c := settled{newCluster(3)}
	if err := c.Run(time.Second); err != nil {
		t.Fatal(err)
	}
	c.Crash("n2")
	c.Crash("n3")
	c.Propose("n1", 1, time.Second, func(Outcome[int]) {})
	if err := c.Run(5 * time.Second); err != nil || c.Node("n1").Status().Role == raft.Leader {
		t.Fatalf("n1 should have stepped down without a violation: %v", err)
	}
	c.says("n1", "n2", raft.TimeoutNow{})
	if c.violation == nil || c.violation.Rule != "a successor has the log" {
		t.Errorf("got %v", c.Err())
	}
}
