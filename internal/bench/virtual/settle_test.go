package virtual

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/cluster/protocol"
	"maelraft/internal/testkit/short"
	"maelraft/scripts/mutants/plants"
	"maelraft/scripts/python"
)

const (
	plantsDir        = "../../../docs/course/solutions"
	whyStallsAreSlow = "the calm phase gives Python nodes many turns"
)

// plantDriver runs a plant of the Raft in Python. Each pair of edits replaces a text of its source.
func plantDriver(t *testing.T, name string, edits ...string) *Driver {
	t.Helper()
	plant, err := plants.Find(plantsDir, name)
	if err != nil {
		t.Fatal(err)
	}
	file, err := plant.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file = python.Edit(t, file, edits...)
	return newDriver(t, Config{Bin: python.Require(t), Args: []string{"-S", file}})
}

// after returns a schedule of three nodes that ends with a calm phase. Its timeout is raft.py's.
func after(calm Calm, actions ...Action) Schedule {
	if calm.Running == nil {
		calm.Running = protocol.Names(3)
	}
	if calm.Requests == nil {
		calm.Requests = []Kind{Write, Read}
	}
	calm.Timeout = 800e3
	s := scheduleOf(3, actions...)
	s.Disks, s.Calm = false, &calm
	return s
}

// withLeader makes n0 the leader of term 1 with the vote of n1, before some actions.
func withLeader(actions ...Action) []Action {
	return append([]Action{
		do(Wake, "n0"),
		delivery("n0", "n1", "request_vote", 1),
		delivery("n1", "n0", "request_vote_res", 2),
	}, actions...)
}

var (
	bare      = []string{"n0", "n1"}
	twoLosses = []Action{do(Wake, "n0"), do(Wake, "n1")}
	refusals  = append(slices.Clip(twoLosses),
		delivery("n0", "n1", "request_vote", 1), delivery("n1", "n0", "request_vote", 2))
	oldEntry = withLeader(write("n0", 1), do(Wake, "n1"))
	outage   = append(withLeader(write("n0", 1)), slices.Repeat([]Action{do(Wake, "n0")}, 20)...)
	// n0 leads again in term 3, and n1 then rejects a heartbeat of term 1.
	lateHeartbeat = withLeader(
		do(Wake, "n1"), delivery("n1", "n0", "request_vote", 4),
		do(Wake, "n0"), delivery("n0", "n1", "request_vote", 6),
		delivery("n1", "n0", "request_vote_res", 7), delivery("n0", "n1", "append_entries", 3),
	)
)

// stall is a schedule on which a plant stalls, with a figure of the finding.
type stall struct {
	plant    string
	schedule Schedule
	rule     string
	figure   string
	advice   string
}

var stalls = []stall{
	{
		"candidate-never-retries", after(Calm{}, twoLosses...),
		RuleNoLeader, "n0, in term 1, never campaigns again", adviceNoCampaign,
	},
	{
		"timeouts-not-random", after(Calm{}),
		RuleNoLeader, "several nodes campaign at the same moment", adviceSplitVotes,
	},
	{
		"refused-vote-resets-timer", after(Calm{Running: bare, Repeat: OutdatedVotes}, refusals...),
		RuleNoLeader, "Votes: grants 0, refuses", adviceRefusedVotes,
	},
	{
		"vote-outlives-its-term", after(Calm{Running: bare}, twoLosses...),
		RuleNoLeader, "gets 1 of the 2 votes", adviceGrant,
	},
	{
		"heartbeat-does-not-reset-timer", after(Calm{Idle: true}),
		RuleNoSteadyLeader, "A leader is elected 6 times", adviceHeartbeats,
	},
	{
		"lost-request-keeps-its-slot", after(Calm{}, outage...),
		RuleNoCatchUp, "n1 has acknowledged the log up to index 1", adviceResend,
	},
	{
		"commit-stops-at-old-term", after(Calm{Running: bare}, oldEntry...),
		RuleNoService, "The first uncommitted one, 2, is of term 1", adviceOldEntry,
	},
	{
		"leader-does-not-count-itself", after(Calm{Running: bare}),
		RuleNoService, "2 of 3 nodes have them", adviceBareMajority,
	},
	{
		"read-waits-for-a-write", after(Calm{Requests: []Kind{Read, Write}}),
		RuleNoService, "no read is served", adviceReadWaits,
	},
}

func TestStallsAreFoundAndExplained(t *testing.T) {
	for _, c := range stalls {
		t.Run(c.plant, func(t *testing.T) {
			if c.plant != "candidate-never-retries" {
				short.Skip(t, whyStallsAreSlow)
			}
			t.Parallel()
			c.check(t, plantDriver(t, c.plant))
		})
	}
}

// These stalls are edits to a correct variant.
func TestOtherStallsAreExplained(t *testing.T) {
	short.Skip(t, whyStallsAreSlow)
	const resetTimer = "        self.reset_election_timer()\n"
	const acceptEntries = "    def accept_entries(self, body):\n"
	newLeader := withLeader(write("n0", 1), do(Wake, "n1"), delivery("n1", "n0", "request_vote", 5))
	// With this seed, n0 and n3 campaign before they learn n1's term.
	lateVotes := after(Calm{Running: protocol.Names(5), Repeat: OutdatedVotes},
		slices.Repeat([]Action{do(Wake, "n1")}, 3)...)
	lateVotes.Nodes, lateVotes.Seed = 5, 178089933
	neverBacksUp := []string{"self.next_index[peer] -= 1", "pass"}
	cases := []struct {
		name  string
		edits []string
		stall
	}{
		{"no own vote", []string{"self.votes = {self.net.node_id}", "self.votes = set()"}, stall{
			"no-proxy", after(Calm{Running: bare}),
			RuleNoLeader, "gets 2 of the 2 votes", adviceMajority,
		}},
		{"same term again", []string{"term + 1,", "term + (self.role != CANDIDATE),"}, stall{
			"no-proxy", after(Calm{Running: bare}, twoLosses...),
			RuleNoLeader, "n0 campaigns only in term 1.", adviceTerms,
		}},
		{"terms are ignored", []string{"if term > self.store.term:", "if False:"}, stall{
			"no-proxy", after(Calm{Running: bare}, slices.Repeat(twoLosses[:1], 30)...),
			RuleNoLeader, "after it has heard of term", adviceTerms,
		}},
		{"old term restarts the timer", []string{acceptEntries, acceptEntries + resetTimer}, stall{
			"no-proxy", after(Calm{Running: []string{"n1", "n2"}, Repeat: OutdatedAppends},
				withLeader(do(Wake, "n2"), do(Wake, "n2"), do(Wake, "n1"))...),
			RuleNoLeader, "never campaigns again", adviceStaleAppends,
		}},
		{"votes arrive after a later term", nil, stall{
			"refused-vote-resets-timer", lateVotes,
			RuleNoLeader, "gets 2 of the 3 votes", adviceRefusedVotes,
		}},
		{"rare heartbeats", []string{"now + HEARTBEAT_INTERVAL", "now + 100"}, stall{
			"no-proxy", after(Calm{Idle: true}),
			RuleNoSteadyLeader, "after the last AppendEntries", adviceRareHeartbeats,
		}},
		{"leader campaigns", []string{"self.role != LEADER and self.net", "self.net"}, stall{
			"no-proxy", after(Calm{Idle: true}),
			RuleNoSteadyLeader, "it campaigns itself", adviceLeaderCampaigns,
		}},
		{"no backup", neverBacksUp, stall{
			"no-proxy", after(Calm{Running: bare}, newLeader...),
			RuleNoCatchUp, "rejects", adviceBackUp,
		}},
		{"no backup, and false is omitted", neverBacksUp, stall{
			"omitted-flags", after(Calm{Running: bare},
				withLeader(delivery("n0", "n1", "append_entries", 3), write("n0", 1),
					do(Wake, "n1"), delivery("n1", "n0", "request_vote", 6))...),
			RuleNoCatchUp, "rejects", adviceBackUp,
		}},
		{"endless loop", nil, stall{
			"sending-undoes-the-backup",
			after(Calm{Running: bare}, withLeader(write("n0", 1), write("n0", 2), do(Wake, "n1"))...),
			RuleNoCatchUp, "in a loop, which the bench breaks off", adviceBackUp,
		}},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.check(t, plantDriver(t, c.plant, c.edits...))
		})
	}
}

func (c stall) check(t *testing.T, d *Driver) {
	cluster := play(t, d, c.schedule, Exact)
	result := cluster.Check()
	f := result.First()
	if f == nil || cluster.Skipped() > 0 || result.Calm != (CalmResult{}) {
		t.Fatalf("got %+v and %+v, with %d skipped", f, result.Calm, cluster.Skipped())
	}
	text := f.Text + "\n" + strings.Join(f.Proof, "\n")
	if f.Rule != c.rule || !strings.Contains(text, c.figure) || f.Advice != c.advice {
		t.Errorf("got %s: %s\n%s", f.Rule, text, f.Advice)
	}
	again := play(t, d, cluster.Schedule(), Exact)
	if !bytes.Equal(again.Journal(), cluster.Journal()) {
		t.Error("the schedule of the cluster gives another run")
	}
}

func TestCorrectRaftsPassTheSchedulesOfStalls(t *testing.T) {
	short.SkipLong(t, "each variant plays all schedules in Python")
	all, err := plants.Load(plantsDir)
	if err != nil {
		t.Fatal(err)
	}
	all = slices.DeleteFunc(all, func(p plants.Plant) bool { return p.Rule != "" })
	schedules := map[string]Schedule{
		"an empty log":     after(Calm{Requests: []Kind{}}),
		"a late heartbeat": after(Calm{Running: bare}, lateHeartbeat...),
	}
	for _, c := range stalls {
		schedules[c.plant] = c.schedule
	}
	for _, plant := range all {
		t.Run(plant.Name, func(t *testing.T) {
			t.Parallel()
			d := plantDriver(t, plant.Name)
			timeout, err := d.ElectionTimeout()
			if err != nil {
				t.Fatal(err)
			}
			for name, s := range schedules {
				calm := *s.Calm
				s.Calm, calm.Timeout = &calm, timeout
				if r := play(t, d, s, Exact).Check(); r.First() != nil || !r.Calm.Passed {
					t.Errorf("on the schedule of %s: %+v, %+v", name, r.First(), r.Calm)
				}
			}
		})
	}
}

func TestElectionTimeoutIsMeasured(t *testing.T) {
	if got, err := plantDriver(t, "timeouts-not-random").ElectionTimeout(); got/1000 != 400 {
		t.Errorf("got %d µs and the error %v, want 400 ms", got, err)
	}
}

func TestLeaderWithoutVotesEndsTheMeasurement(t *testing.T) {
	short.Skip(t, "it starts a cluster of Python nodes")
	c, err := plantDriver(t, "no-proxy", "nodes // 2 + 1", "1").Start(1, 3)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := c.silentTimeout(); err != nil || got < 400e3 || len(c.Actions()) > 10 {
		t.Errorf("got %d µs after %d actions, and the error %v", got, len(c.Actions()), err)
	}
}

func TestCalmIsSkippedWhereTheBenchCannotKnow(t *testing.T) {
	short.Skip(t, whyStallsAreSlow)
	stalling, noTimeout := after(Calm{Running: bare}), after(Calm{})
	noTimeout.Calm.Timeout = 0
	for _, c := range []struct {
		name, plant  string
		schedule     Schedule
		edits        []string
		why          string
		inconclusive bool
	}{
		{"no timeout", "timeouts-not-random", noTimeout, nil, "no election timeout", true},
		{
			"members change", "leader-does-not-count-itself", stalling,
			[]string{`"entries": entries,`, `"entries": [dict(e, members=["n0"]) for e in entries],`},
			"cannot know a majority", false,
		},
		{
			"unknown messages", "timeouts-not-random", stalling,
			[]string{
				"        self.votes = {self.net.node_id}\n",
				"        self.votes = {self.net.node_id}\n" +
					`        self.net.send("n1", {"type": "gossip", "in_reply_to": 0})` + "\n",
			},
			"cannot read a message (from n", true,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := play(t, plantDriver(t, c.plant, c.edits...), c.schedule, Exact).Check()
			if r.First() != nil || r.Calm.Passed || !strings.Contains(r.Calm.Skipped, c.why) {
				t.Fatalf("got %+v and %+v", r.First(), r.Calm)
			}
			if isUndecided := len(r.Undecided) > 0; isUndecided != c.inconclusive {
				t.Errorf("undecided: %q", r.Undecided)
			}
		})
	}
}
