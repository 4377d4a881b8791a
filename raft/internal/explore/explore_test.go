package explore

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"testing"
	"time"

	"maelraft/internal/testkit/short"
	"maelraft/raft"
)

// shortStates limits the states of a search without the -deep flag.
const shortStates = 4_000

var deep = flag.Int("deep", 0, "search deeper, with this limit on states per search (make explore)")

// Prefixes from which searches start. The nodes are symmetric, so n1 can always go first.
const (
	// n1 leads term 1, and its no-op is in flight.
	leads = "n1 times out; n1 -> n2: VoteRequest; n2 -> n1: VoteReply"

	// The no-op has been committed.
	started = leads + "; n1 -> n2: AppendRequest; n2 -> n1: AppendReply"

	// n1 knows that all followers are caught up.
	settled = started + "; n1 -> n3: AppendRequest; n3 -> n1: AppendReply; time passes"

	// n1 has acknowledged a write that n3 does not have.
	answered = started + "; n1 is asked to write; n1 -> n2: AppendRequest; n2 -> n1: AppendReply"

	// n2 has forwarded a write to the leader.
	proposed = started + "; n2 is asked to write; n2 -> n1: ProposeRequest"

	// n2 leads term 2, and n1 has not learned of it.
	elected = "; n2 times out; n2 -> n3: VoteRequest; n3 -> n2: VoteReply"
)

// explore searches to depth, or to long with the -deep flag.
func explore(t *testing.T, b Bounds, depth, long int) {
	t.Helper()
	b.Nodes, b.Depth, b.States = cmp.Or(b.Nodes, 3), depth, shortStates/short.Step()
	if *deep > 0 {
		b.Depth, b.States = long, *deep
	}
	start := time.Now()
	r, err := Run(b)
	if err != nil {
		t.Fatal(err)
	}
	if r.Err != nil {
		t.Fatal(r)
	}
	t.Logf("%v, %.1f s", r, time.Since(start).Seconds())
}

func TestElections(t *testing.T) {
	explore(t, Bounds{Terms: 2, Crashes: 1, InFlight: 6}, 6, 12)
}

// A new leader overwrites conflicting entries, on disk too.
func TestConflicts(t *testing.T) {
	explore(t, Bounds{Terms: 3, Crashes: 1, InFlight: 6, Prefix: leads + elected}, 6, 12)
}

// The paper's Figure 8 from (c) on, with three nodes. n1 led term 1 and did not replicate a write.
// n2 led term 2 and appended its own entry. n1 now leads term 3, and is about to replicate its old
// write to n3.
func TestFigure8(t *testing.T) {
	b := Bounds{Terms: 4, Writes: 1, LongWrites: true, InFlight: 8}
	b.Prefix = started + "; n1 is asked to write" + elected + "; n1 times out; n1 times out" +
		"; n1 -> n3: VoteRequest in term 3; n3 -> n1: VoteReply in term 3" +
		"; n1 -> n3: AppendRequest; n3 -> n1: AppendReply" +
		"; n1 -> n3: AppendRequest; n3 -> n1: AppendReply"
	explore(t, b, 7, 12)
}

// A write that a follower forwards is executed once, even if it is forwarded again.
func TestWritesAreExecutedOnce(t *testing.T) {
	b := Bounds{Terms: 2, Writes: 1, EarlyCommit: true, InFlight: 8}
	b.Prefix = proposed + "; n1 -> n3: AppendRequest; n1 -> n3: AppendRequest"
	explore(t, b, 8, 16)
}

// With five nodes, a follower commits early by counting acknowledgements from other followers. Here
// n3 has acknowledged a write to n2, which does not have it yet, and n4 leads term 2 without it.
func TestEarlyCommitOfFive(t *testing.T) {
	b := Bounds{Nodes: 5, Terms: 3, Writes: 1, EarlyCommit: true, InFlight: 15}
	b.Prefix = "n1 times out; n1 -> n2: VoteRequest; n1 -> n3: VoteRequest" +
		"; n2 -> n1: VoteReply; n3 -> n1: VoteReply" +
		"; n1 -> n2: AppendRequest; n1 -> n3: AppendRequest; n1 -> n4: AppendRequest" +
		"; n2 is asked to write; n2 -> n1: ProposeRequest" +
		"; n1 -> n3: AppendRequest; n3 -> n2: AppendReply" +
		"; n4 times out; n4 -> n2: VoteRequest; n4 -> n5: VoteRequest" +
		"; n2 -> n4: VoteReply; n5 -> n4: VoteReply"
	explore(t, b, 3, 8)
}

// Reads include the writes acknowledged under an earlier leader, and those acknowledged by any node
// under the current one.
func TestReads(t *testing.T) {
	for _, early := range []bool{false, true} {
		b := Bounds{Writes: 1, Reads: 1, Heartbeats: 1, EarlyCommit: early, InFlight: 6}
		t.Run(fmt.Sprintf("of a new leader, early commit %t", early), func(t *testing.T) {
			b.Terms, b.Prefix = 2, answered+elected
			explore(t, b, 6, 12)
		})
		t.Run(fmt.Sprintf("of one leader, early commit %t", early), func(t *testing.T) {
			b.Terms, b.Prefix = 1, proposed
			explore(t, b, 6, 20)
		})
	}
}

// With maximum clock drift, no other node is elected while n1 has a lease, and its reads are not
// stale.
func TestLease(t *testing.T) {
	try := func(name, prefix string, b Bounds) {
		t.Run(name, func(t *testing.T) {
			b.Terms, b.Leases, b.Prefix = 2, true, prefix
			explore(t, b, 6, 14)
		})
	}
	try("after a crash", started, Bounds{Crashes: 1, Ticks: 3, InFlight: 4})
	try("with late answers", leads+"; n1 -> n2: AppendRequest; time passes",
		Bounds{Ticks: 3, InFlight: 6})
	try("after expiry", answered+"; time passes; time passes"+elected,
		Bounds{Writes: 2, Reads: 1, Ticks: 3, InFlight: 7})
	try("transfer succeeds", settled+"; n1 is asked to have n2 lead; n1 -> n2: TimeoutNow"+
		"; n2 -> n3: VoteRequest; n3 -> n2: VoteReply"+
		"; n2 -> n3: AppendRequest; n3 -> n2: AppendReply",
		Bounds{Writes: 1, Reads: 1, Transfers: 1, Ticks: 1, InFlight: 6})
	try("transfer times out", settled+"; n1 is asked to have n2 lead"+
		"; time passes; time passes; time passes; n1 sends heartbeats"+
		"; n1 -> n3: AppendRequest; n3 -> n1: AppendReply; time passes; time passes",
		Bounds{Heartbeats: 2, Transfers: 1, Ticks: 6, InFlight: 8})
}

// A leadership transfer runs concurrently with a write and a read.
func TestTransfers(t *testing.T) {
	b := Bounds{Terms: 2, Writes: 1, Reads: 1, Transfers: 1, Ticks: 1, EarlyCommit: true, InFlight: 5}
	b.Prefix = settled
	explore(t, b, 6, 12)
}

func replace(ids ...raft.NodeID) raft.Change { return raft.Change{Kind: raft.Replace, Nodes: ids} }

// In changing, n1 has received the first membership change.
const changing = settled + "; n1 is asked for another membership"

// Membership changes run concurrently with a write and a read. If only the leader remains, the
// removed nodes are a majority of the old configuration. If only a follower remains, it can be
// elected without the nodes that have not seen the change. Other cases make two changes in a row.
func TestMembership(t *testing.T) {
	for name, changes := range map[string][]raft.Change{
		"to the leader alone": {replace("n1")},
		"to a follower alone": {replace("n3")},
		"one after the other": {replace("n1", "n2"), replace("n2", "n3")},
		"without a follower":  {replace("n1", "n2")},
		"two that contradict": {replace("n1"), replace("n3")},
	} {
		t.Run(name, func(t *testing.T) {
			b := Bounds{Terms: 2, Writes: 1, Reads: 1, Ticks: 1, EarlyCommit: true, InFlight: 6}
			b.Changes, b.Prefix = changes, changing
			explore(t, b, 5, 14)
		})
	}
}

// In leaving, the change is to n3 alone. n1 and n3 have committed the joint configuration, and n1
// has appended the final one. n2 has received neither.
const leaving = changing +
	"; n1 -> n3: AppendRequest in term 1, commit 1, after 1 of term 1: (2; n3 -> n1: AppendReply"

// A follower commits early by its own configuration, which may be older than the leader's.
func TestEarlyCommitAcrossConfigurations(t *testing.T) {
	b := Bounds{Terms: 2, Writes: 1, Ticks: 1, EarlyCommit: true, InFlight: 10}
	b.Changes = []raft.Change{replace("n3")}
	b.Prefix = leaving + "; n3 is asked to write; n3 -> n1: ProposeRequest"
	explore(t, b, 6, 12)
}

// n3 is the only voter and has acknowledged a write. n2, which has not seen the change, serves a
// read. It may consult n1, which does not know that n3 leads: the two were a majority of the old
// configuration.
func TestReadsAcrossConfigurations(t *testing.T) {
	for _, early := range []bool{false, true} {
		t.Run(fmt.Sprintf("early commit %t", early), func(t *testing.T) {
			b := Bounds{Terms: 2, Writes: 1, Reads: 1, Heartbeats: 1, Ticks: 1, InFlight: 10}
			b.EarlyCommit = early
			b.Changes = []raft.Change{replace("n3")}
			b.Prefix = leaving + "; n1 -> n3: AppendRequest in term 1, commit 2" +
				"; n3 -> n1: AppendReply; n1 -> n3: TimeoutNow; n3 is asked to write; n2 is asked to read"
			explore(t, b, 7, 12)
		})
	}
}

// A step is deterministic and does not modify the state from which it is taken.
func TestStepsDoNotModifyState(t *testing.T) {
	b := Bounds{
		Nodes: 3, Terms: 3, Writes: 2, Reads: 2, Crashes: 1, Transfers: 1, Ticks: 2, Heartbeats: 1,
		EarlyCommit: true, Changes: []raft.Change{replace("n1", "n2")},
	}
	w, err := newWorld(&b)
	if err != nil {
		t.Fatal(err)
	}
	for n := range 60 {
		steps := w.steps()
		if len(steps) == 0 {
			return
		}
		var prints [][]byte
		for _, m := range w.members {
			prints = append(prints, fingerprintOf(m.incarnation, 0))
		}
		next := make([]*world, len(steps))
		for i, s := range steps {
			first, err := w.after(s)
			again, errAgain := w.after(s)
			if err != nil || errAgain != nil {
				t.Fatal(s, err, errAgain)
			}
			if first.digest() != again.digest() {
				t.Fatalf("%v is not deterministic", s)
			}
			for j, m := range w.members {
				if !bytes.Equal(prints[j], fingerprintOf(m.incarnation, 0)) {
					t.Fatalf("%v has changed the state from which it was taken, at %s", s, name(j))
				}
			}
			next[i] = first
		}
		w = next[n*7%len(next)]
	}
}

// The checks detect mismatched logs, a second leader, a commit without a quorum, a stale read and a
// repeated write.
func TestChecksCanFail(t *testing.T) {
	w, err := newWorld(&Bounds{Nodes: 3})
	if err != nil {
		t.Fatal(err)
	}
	entry := func(write byte) []raft.Entry {
		return []raft.Entry{{Index: 1, Term: 1, Command: []byte{write}}}
	}
	w.members[1].view.Log = entry(1)
	bad := &raft.View{Role: raft.Leader, Term: 1, Log: entry(2)}
	if w.logMatching("n1", bad) == nil {
		t.Error("log matching")
	}
	w.history.leaders[1] = "n2"
	if w.electionSafety("n1", bad) == nil {
		t.Error("election safety")
	}
	bad.Commit = 1
	bad.Configurations = []*raft.Configuration{{Voters: []raft.NodeID{"n1", "n2", "n3"}}}
	if w.checkCommits("n1", bad, 0) == nil {
		t.Error("committed on a quorum")
	}
	m := w.members[0]
	m.state, m.waiting = 5, []request{{ticket: 1, must: 2}}
	if w.recordOutcome(m, raft.Outcome{Ticket: 1}) == nil {
		t.Error("stale read")
	}
	if m.apply(append(entry(3), entry(3)...)) == nil {
		t.Error("executed twice")
	}
}
