package needs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/bench/virtual"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/python"
)

// example is a run of the Raft in Python, in which a test has planted a bug.
type example struct {
	bug   string   // of raft.py, or ""
	edits []string // each pair replaces a text of its source
	seed  uint64
	nodes int // or 0 for three
	// steps are separated by commas. "0>1 request_vote" delivers the oldest such message that is in
	// flight from n0 to n1, "again 3" repeats step 3, and "write 0 7" writes 7 at n0.
	steps string
	calm  *virtual.Calm
	want  string
}

const (
	elect     = "wake 0, 0>1 request_vote, 1>0 request_vote_res, "
	replicate = "0>1 append_entries, 1>0 append_entries_res, "
	// follow also lets n1 hear of its leader.
	follow = elect + replicate
	depose = "wake 1, 1>2 request_vote, 2>1 request_vote_res, "
)

var (
	countsReplies = []string{
		"self.votes.add(peer)", "self.votes.add(len(self.votes))",
		`self.callbacks.pop(body["in_reply_to"]`, `self.callbacks.get(body["in_reply_to"]`,
	}
	losesZero = []string{"if key not in self.values:", "if not self.values.get(key):"}
)

// crashes returns an edit after which a node exits at a client's request if a condition holds.
func crashes(condition string) []string {
	return []string{
		"self.on_operation(message)",
		"sys.exit(1) if " + condition + " else self.on_operation(message)",
	}
}

var examples = map[string]example{
	"a duplicate": {
		edits: countsReplies, nodes: 5, steps: elect + "again 3",
		want: ": n1's vote a second time (steps 3 and 4).",
	},
	"a vote that is sent twice": {
		edits: countsReplies, nodes: 5, steps: elect + "again 2, 1>0 request_vote_res",
		want: ": n0's request for a vote a second time (steps 2 and 4); " +
			"n1's vote a second time (steps 3 and 5).",
	},
	"a late message that has also come in time": {
		bug: "stale-terms-count", steps: elect + "0>1 append_entries, wake 1, again 4",
		want: ": the late arrival of n0's AppendEntries, after n1 has become a candidate in " +
			"term 2 (steps 5 and 6).",
	},
	"a candidate that has lost": {
		edits: crashes("self.role != LEADER"),
		steps: "wake 2, " + elect + "0>2 append_entries, read 2",
		want:  ": a read at n2, a follower (step 6).",
	},
	"a timer of a follower": {
		edits: []string{
			"self.net.now(), 0), 1)", "self.net.now(), 0), 1 if self.leader is None else 0.01)",
			`if "body" in message:`, `assert "body" in message or self.leader not in self.peers
                if "body" in message:`,
		},
		steps: follow + "wake 1", want: " no fault.",
	},
	"a late reply": {
		bug: "stale-terms-count", steps: "wake 0, 0>1 request_vote, wake 0, 1>0 request_vote_res",
		want: ": the late arrival of n1's vote, after n0 has become a candidate in term 2 " +
			"(steps 3 and 4).",
	},
	"either of two late replies": {
		bug: "match-the-log-end",
		steps: elect + "0>1 append_entries, 0>2 append_entries, write 0 1, " +
			"1>0 append_entries_res, 2>0 append_entries_res",
		want: ": an unreliable network.",
	},
	"whichever vote comes second": {
		edits: []string{"if self.role == CANDIDATE and", "assert self.role != LEADER\n" +
			"            if self.role == CANDIDATE and"},
		steps: "wake 0, 0>1 request_vote, 0>2 request_vote, 1>0 request_vote_res, " +
			"2>0 request_vote_res",
		want: ": the late arrival of n2's vote, after n0 has become the leader of term 1 " +
			"(steps 4 and 5).",
	},
	"a message of an earlier term": {
		bug:   "stale-terms-count",
		steps: follow + "wake 1, wake 0, 0>1 append_entries",
		want:  ": n0's AppendEntries of term 1 at n1 in term 2 (step 8).",
	},
	"a restart, but not a needless one": {
		bug:   "vote-not-saved",
		steps: "restart 2, wake 0, 0>1 request_vote, restart 1, wake 2, 2>1 request_vote",
		want:  ": a restart of n1 (step 4).",
	},
	"either of two restarts": {
		bug:   "vote-not-saved",
		steps: "wake 0, 0>1 request_vote, restart 1, restart 1, wake 2, 2>1 request_vote",
	},
	"an even cluster": {
		edits: []string{"nodes // 2 + 1", "(nodes + 1) // 2"}, nodes: 4, steps: elect,
		want: ": a cluster of even size.",
	},
	"no fault in an even cluster": {
		bug: "half-is-a-majority", nodes: 4, steps: elect, want: " no fault.",
	},
	"no fault, although a follower forwards": {
		edits: losesZero,
		steps: follow + "write 1 0, 1>0 write, " + replicate + "0>1 write_ok, read 0, " + replicate,
		want:  " no fault.",
	},
	"no fault, with another anomaly": {
		edits: losesZero,
		steps: elect + "write 0 1, " + depose + "write 1 0, 1>2 append_entries, " +
			"1>2 append_entries, 2>1 append_entries_res, 2>1 append_entries_res, cas 1 3, " +
			"1>2 append_entries, 2>1 append_entries_res",
		want: " no fault.",
	},
	"a deposed leader": {
		bug: "stale-read",
		steps: elect + depose + "write 1 1, 1>2 append_entries, 1>2 append_entries, " +
			"2>1 append_entries_res, 2>1 append_entries_res, read 0",
		want: ": a read at n0, a deposed leader (step 12).",
	},
	"a lost request": {
		edits: crashes("self.role != LEADER and self.net.callbacks"),
		steps: follow + "write 1 1, write 1 2",
		want: ": a write at n1, a follower (steps 6 and 7); " +
			"the loss of n1's write to n0 (step 6).",
	},
	"time": {
		edits: crashes("self.net.now() > self.election_at"),
		steps: elect + strings.Repeat("wake 0, ", 8) + "read 0",
		want:  ": 800 ms passing (steps 4, 5, 6, 7, 8, 9, 10 and 11).",
	},
	"a follower that times out": {
		bug: "leader-stays-leader", steps: elect + "wake 1, 1>0 request_vote",
		want: ": an unreliable network.",
	},
	"an outage": {
		edits: []string{"[self.store.last_index(), *self.match", "[*self.match"},
		calm: &virtual.Calm{
			Running: []string{"n0", "n1"}, Timeout: 800e3, Requests: []virtual.Kind{virtual.Write},
			Repeat: virtual.OutdatedVotes,
		},
		want: ": an outage of n2 (step 1).",
	},
	"outdated requests": {
		edits: []string{"  if granted:", "  self.reset_election_timer()\n        if granted:"},
		seed:  178089933, nodes: 5, steps: "wake 4, wake 4, wake 4",
		calm: &virtual.Calm{
			Running: protocol.Names(5), Timeout: 723232, Repeat: virtual.OutdatedVotes,
		},
		want: ": duplicates of an outdated request_vote (step 4).",
	},
	"state that survives init": {
		edits: []string{
			"nodes // 2 + 1", "nodes // 2 + (self.inits > 1)",
			"self.net.reset()", `self.net.reset(); self.inits = getattr(self, "inits", 0) + 1`,
		},
		nodes: 5, steps: elect,
	},
}

func TestNamesOnlyWhatARunNeeds(t *testing.T) {
	for name, e := range examples {
		t.Run(name, func(t *testing.T) {
			if name != "a late reply" {
				short.Skip(t, "each example starts its nodes in Python twice")
			}
			want := e.want
			if want != "" {
				want = "This run needs" + want
			}
			program, schedule, finding := e.play(t)
			got := Find(t.Context(), program, schedule, finding)
			if got.String() != want {
				t.Errorf("for %s:\ngot  %s\nwant %s", finding.Rule, got, want)
			}
			isFaultFree := strings.Contains(want, "no fault") || strings.Contains(want, "even")
			if got.IsFaultFree() != isFaultFree {
				t.Errorf("IsFaultFree is %v", !isFaultFree)
			}
		})
	}
}

// Cancellation kills the nodes, which looks like the crash that the trials are about.
func TestCanceledTrialsShowNothing(t *testing.T) {
	short.Skip(t, "it starts nodes in Python")
	program, schedule, finding := example{edits: crashes("True"), steps: "read 0"}.play(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	started := 0
	program.Started = func(string, int) {
		if started++; started > schedule.Nodes { // the crashed node starts again for a trial
			cancel()
		}
	}
	if got := Find(ctx, program, schedule, finding); got.String() != "" || ctx.Err() == nil {
		t.Errorf("got %q and %v", got, ctx.Err())
	}
}

// play returns the program of an example, the schedule of its steps, and their first finding.
func (e example) play(t *testing.T) (virtual.Config, virtual.Schedule, virtual.Finding) {
	t.Helper()
	// Python starts faster without its site packages.
	args := []string{"-S", python.Edit(t, "../../../../docs/course/solutions/raft.py", e.edits...)}
	if e.bug != "" {
		args = append(args, "--bug", e.bug)
	}
	program := virtual.Config{Bin: python.Require(t), Args: args, DataFlag: virtual.DefaultDataFlag}
	d, err := virtual.New(t.Context(), program)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	c, err := d.Start(cmp.Or(e.seed, 1), cmp.Or(e.nodes, 3))
	if err != nil {
		t.Fatal(err)
	}
	for step := range strings.SplitSeq(e.steps, ",") {
		if step = strings.TrimSpace(step); step == "" {
			continue
		}
		if played, err := c.Do(action(c, step)); !played || err != nil {
			t.Fatalf("%q was not played: %v", step, err)
		}
	}
	if e.calm != nil {
		err = c.Settle(*e.calm)
	}
	finding := c.Check().First()
	if finding == nil || err != nil {
		t.Fatalf("the example has no finding: %v", err)
	}
	return program, c.Schedule(), *finding
}

func action(c *virtual.Cluster, step string) (a virtual.Action) {
	var src, dest int
	var kind string
	if _, err := fmt.Sscanf(step, "%d>%d %s", &src, &dest, &kind); err == nil {
		a.Do, a.Message = virtual.Deliver, virtual.Name{Src: c.Nodes()[src], Dest: c.Nodes()[dest]}
		if i := slices.IndexFunc(c.Messages(), func(m *virtual.Message) bool {
			return m.Src == a.Message.Src && m.Dest == a.Message.Dest && m.Type == kind &&
				!m.Delivered()
		}); i >= 0 {
			a.Message = c.Messages()[i].Name
		}
		return a
	}
	var number int
	_, _ = fmt.Sscan(step, &a.Do, &number, &a.Value) // most steps have no value
	if a.Do == "again" {
		return virtual.Action{Do: virtual.Deliver, Message: c.Actions()[number-1].Message}
	}
	a.Node = c.Nodes()[number]
	return a
}
