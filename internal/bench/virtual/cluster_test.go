package virtual

import (
	"bytes"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/network"
	"maelraft/internal/bench/history"
	"maelraft/internal/bench/workload/linkv"
)

func newDriver(t *testing.T, config Config) *Driver {
	t.Helper()
	d, err := New(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

// scheduleOf numbers the actions from 1.
func scheduleOf(nodes int, actions ...Action) Schedule {
	for i := range actions {
		actions[i].ID = i + 1
	}
	return Schedule{Seed: 7, Nodes: nodes, Disks: true, Actions: actions}
}

func play(t *testing.T, d *Driver, s Schedule, matching Matching) *Cluster {
	t.Helper()
	c, err := d.Play(s, matching)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func do(kind Kind, node string) Action { return Action{Do: kind, Node: node} }

func write(node string, value int) Action { return Action{Do: Write, Node: node, Value: value} }

func delivery(src, dest, kind string, cause int) Action {
	return Action{Do: Deliver, Node: dest, Message: Name{src, dest, kind, cause, 0}}
}

func TestRestartKeepsTheDiskAndNewClusterEmptiesIt(t *testing.T) {
	t.Parallel()
	s := scheduleOf(1, do(Read, "n0"), write("n0", 5), do(Restart, "n0"), do(Read, "n0"))
	var journals [][]byte
	for realRestarts, wantStarts := range map[bool]int{false: 1, true: 4} {
		var stderr bytes.Buffer
		config := fake("")
		config.RealRestarts, config.Stderr = realRestarts, func(string) io.Writer { return &stderr }
		d := newDriver(t, config)
		for range 2 {
			c := play(t, d, s, Exact)
			if r := c.Check(); r.First() != nil || r.Served != 3 || len(r.Undecided) > 0 {
				t.Errorf("real restarts %v: %+v", realRestarts, r)
			}
			journals = append(journals, c.Journal())
		}
		d.Close()
		if got := strings.Count(stderr.String(), "started"); got != wantStarts {
			t.Errorf("real restarts %v: %d processes, want %d", realRestarts, got, wantStarts)
		}
	}
	if distinct := slices.CompactFunc(journals, bytes.Equal); len(distinct) != 1 {
		t.Errorf("the journals differ:\n%s", bytes.Join(distinct, nil))
	}
}

func TestStartedReportsThePID(t *testing.T) {
	t.Parallel()
	config, pid := fake("random"), 0 // the term of this node starts at its pid
	config.Started = func(_ string, started int) { pid = started }
	c := play(t, newDriver(t, config), scheduleOf(1, do(Wake, "n0")), Exact)
	if term := c.Message(Name{"n0", "n0", "request_vote", 1, 0}).Raft.Term; int(term) != pid+1 {
		t.Errorf("got the pid %d, want %d", pid, term-1)
	}
}

func TestHashSeed(t *testing.T) {
	for set, want := range map[string]string{"": "0", "9": "9"} {
		t.Setenv("PYTHONHASHSEED", set)
		_, err := newDriver(t, fake("exits-at-once")).Start(0, 1)
		if err == nil || !strings.HasSuffix(err.Error(), "hash seed "+want) {
			t.Errorf("PYTHONHASHSEED=%s: %v", set, err)
		}
	}
}

func TestEachInitHasItsOwnSeed(t *testing.T) {
	t.Parallel()
	d, seen := newDriver(t, fake("")), map[string]bool{}
	s := scheduleOf(2, do(Restart, "n0"), do(Restart, "n0"))
	for s.Seed = range uint64(3) {
		for _, m := range play(t, d, s, Exact).Messages() {
			if _, seed, ok := strings.Cut(string(m.Body), `"seed":`); ok {
				seen[seed] = true
			}
		}
	}
	if len(seen) != 3*4 {
		t.Errorf("12 inits had the seeds %v", seen)
	}
}

func TestNodesShareOneClock(t *testing.T) {
	t.Parallel()
	c := play(t, newDriver(t, fake("")), scheduleOf(2), Exact)
	var times []int64
	for _, node := range []string{"n0", "n0", "n1"} {
		if _, err := c.Do(do(Wake, node)); err != nil {
			t.Fatal(err)
		}
		times = append(times, c.Now())
	}
	if at, _ := c.Timer("n1"); at != 3e6 || !slices.Equal(times, []int64{1e6, 2e6, 2e6}) {
		t.Errorf("the actions were at %v, and n1 wakes at %d", times, at)
	}
}

func TestWakeThatWasRoundedDown(t *testing.T) {
	t.Parallel()
	c := play(t, newDriver(t, fake("rounds-down")), scheduleOf(1, do(Wake, "n0")), Exact)
	if c.Now() != 1e6+1 || c.Message(Name{"n0", "n0", "ping", 1, 0}) == nil {
		t.Errorf("the timer has not fired at %d", c.Now())
	}
}

func TestEqualMessagesHaveDifferentNames(t *testing.T) {
	t.Parallel()
	const ping = `{"src":"n0","dest":"n0","body":{"type":"ping"}}` + "\n"
	d := newDriver(t, fake("prints "+ping+ping+`{"wake":null}`))
	c := play(t, d, scheduleOf(1, do(Wake, "n0")), Exact)
	for nth := range 2 {
		if c.Message(Name{"n0", "n0", "ping", 1, nth}) == nil {
			t.Errorf("ping %d has no name", nth)
		}
	}
}

func TestImpossibleActionsAreSkipped(t *testing.T) {
	t.Parallel()
	ping, vote := delivery("n0", "n1", "ping", 1), delivery("n0", "n1", "request_vote", 1)
	wake, moved := do(Wake, "n0"), delivery("n0", "n1", "ping", 99)
	noDisk := fake(`prints {"wake":null}`)
	noDisk.DataFlag = ""
	for name, c := range map[string]struct {
		config   Config
		matching Matching
		actions  []Action
		skipped  int
	}{
		"only Raft repeats": {fake(""), Exact, []Action{wake, ping, ping, vote, vote}, 1},
		"missing message":   {fake(""), Exact, []Action{wake, moved, vote}, 1},
		"loose match":       {fake(""), Loose, []Action{wake, moved, vote}, 0},
		"no timer or disk":  {noDisk, Exact, []Action{wake, wake, do(Restart, "n0")}, 2},
	} {
		d := newDriver(t, c.config)
		got := play(t, d, scheduleOf(2, c.actions...), c.matching)
		if got.Skipped() != c.skipped || len(got.Actions()) != len(c.actions)-c.skipped {
			t.Errorf("%s: skipped %d, played %v", name, got.Skipped(), got.Actions())
		}
		again := play(t, d, got.Schedule(), Exact)
		if again.Skipped() != 0 || !bytes.Equal(again.Journal(), got.Journal()) {
			t.Errorf("%s: the cluster's own schedule does not repeat it", name)
		}
		if _, err := got.Do(do(Read, "n0")); err == nil {
			t.Errorf("%s: a cluster that has ended executed an action", name)
		}
	}
}

func TestFindings(t *testing.T) {
	t.Parallel()
	read := do(Read, "n0")
	for _, c := range []struct {
		flaw, rule, proof string
		after             int
		actions           []Action
	}{
		{"", "one-vote-per-term", "n2", 4, []Action{
			do(Wake, "n0"), do(Wake, "n1"), delivery("n0", "n2", "request_vote", 1),
			delivery("n1", "n2", "request_vote", 2), read,
		}},
		{"", "not-linearizable", "read", 4, []Action{
			write("n1", 1), write("n0", 2), read, do(Read, "n1"), read, do(Read, "n1"),
		}},
		{"malformed", checker.MalformedReply, "extra", 2, []Action{read, do(CAS, "n0"), read}},
		{"crashes", RuleCrash, "last words", 2, []Action{read, do(Wake, "n0"), read}},
	} {
		d := newDriver(t, fake(c.flaw))
		for range 2 { // the driver stays usable
			f := play(t, d, scheduleOf(3, c.actions...), Exact).Check().First()
			if f == nil || f.Rule != c.rule || f.After != c.after || f.Text == "" ||
				!strings.Contains(strings.Join(f.Proof, "\n"), c.proof) {
				t.Errorf("want %s after %d actions, got %+v", c.rule, c.after, f)
			}
		}
	}
}

func TestStoredFilesCanBeRead(t *testing.T) {
	t.Parallel()
	vote := delivery("n0", "n1", "request_vote", 1)
	c := play(t, newDriver(t, fake("")), scheduleOf(2, do(Wake, "n0"), vote, vote,
		write("n0", 1), do(CAS, "n0"), do(Restart, "n0"), do(Read, "n0")), Exact)
	var fates []string
	journal := bytes.NewReader(c.Journal())
	summary, err := network.ReadJournal(journal, func(l network.JournalRecord) {
		if l.Src == "n0" && l.Dest == "n1" {
			fates = append(fates, l.Sent.String()+" "+l.End.String())
		}
	})
	want := []string{"100ms 150ms", "100ms 200ms", "100ms 300ms"}
	if err != nil || summary.EndsEarly() || summary.HasGaps() || !slices.Equal(fates, want) {
		t.Errorf("journal: %v, %+v, %v", fates, summary, err)
	}

	var file bytes.Buffer
	if err := c.WriteHistory(&file); err != nil {
		t.Fatal(err)
	}
	reader, err := history.NewReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	h, err := reader.Read(new(linkv.Workload).Empty)
	if err != nil || h.Incomplete != "" {
		t.Fatalf("history: %+v, %v", h, err)
	}
	written := c.History().Ops
	for _, op := range written {
		op.Client, op.MsgID = "", 0 // a Reader omits them
	}
	if !reflect.DeepEqual(h.Ops, written) || h.Ops[1].Outcome != history.Info {
		t.Errorf("read %v, wrote %v", h.Ops, written)
	}
	if len(h.Kills("n0")) != 1 {
		t.Errorf("the restart is missing from %v", h.Notes)
	}
}

// A trial moves actions, whose IDs name their messages and seed their restarts.
func TestIDsNeedNotAscendButMustDiffer(t *testing.T) {
	c, err := newDriver(t, fake("")).Start(1, 2)
	if err != nil {
		t.Fatal(err)
	}
	for _, id := range []int{5, 2, 0} {
		if _, err := c.Do(Action{ID: id, Do: Read, Node: "n0"}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.Do(Action{ID: 6, Do: Read, Node: "n0"}); err == nil {
		t.Errorf("the ID 6 was accepted after %+v", c.Actions())
	}
}
