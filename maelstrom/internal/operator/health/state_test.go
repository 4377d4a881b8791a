package health

import (
	"strings"
	"testing"

	"maelraft/maelstrom/internal/backend"
)

// compared gives a node a comparison of some age. Each word is an ID, a verdict and a hash.
func compared(age int64, verdict backend.Verdict, words string) func(*Observation) {
	c := &backend.Comparison{Index: 7, Age: age, Verdict: verdict}
	for word := range strings.FieldsSeq(words) {
		f := strings.Split(word, ",")
		name, _ := backend.SplitID(f[0])
		m := backend.Compared{Name: name, ID: f[0], Verdict: backend.Verdict(f[1]), Hash: f[2]}
		if m.Verdict == backend.Unknown {
			m.Reason = "why"
		}
		if m.Verdict != backend.Same && m.Hash != "" {
			m.Remedy = "Do this."
		}
		c.Members = append(c.Members, m)
	}
	return func(o *Observation) { o.Status.Comparison = c }
}

func sized(bytes int64, atLimit bool) func(*Observation) {
	limit := int64(100)
	return func(o *Observation) {
		o.Status.StateBytes, o.Status.StateLimit, o.Status.AtLimit = &bytes, &limit, atLimit
	}
}

func TestStateIsJudged(t *testing.T) {
	same := compared(2000, backend.Same, "n1,same,a n2,same,a n3,same,a")
	differs := compared(9000, backend.Differs, "n1,same,a n2,differs,b n3,same,a")
	const sound, notYet = "n1 voter, n2 voter, n3 voter, 3/3+1", "The members' states have not been"
	for _, c := range []struct {
		nodes         network
		healthy       bool
		rows, summary string
	}{
		{three(), true, sound, notYet},
		{three().with("n1", same), true, sound, "n1, n2 and n3 had the same state at index 7, 2s ago."},
		{
			three().with("n3", differs), false, "n1 voter, n2 voter its state differs, n3 voter, 3/3+1",
			"The states differed at index 7, 9s ago: n1 and n3 had hash a; n2 had hash b.\n" +
				"Do this.",
		},
		{
			three().with("n2", func(o *Observation) { o.Status.Outvoted, o.NotReady = true, "why" }),
			false, "n1 voter, n2 voter its state differs, so it refuses clients, n3 voter, 3/3+1", notYet,
		},
		{three().with("n1", differs).with("n2", same), true, sound, "had the same state"},
		{
			three().with("n1", compared(0, backend.Unknown, "n1,same,a n2,same,a n3,unknown,")), true,
			sound, "n1 and n2 had the same state at index 7, 0s ago.\n" +
				"Not compared: n3 (why).",
		},
		{ // n2 has been replaced since
			three().with("n1", compared(0, backend.Differs, "n1,same,a n2@b,differs,b n3,same,a")), true,
			sound, "The states differed",
		},
		{
			three().with("n2", func(o *Observation) { o.Status.SnapshotError = "why" }), false,
			"n1 voter, n2 voter takes no snapshot: why, n3 voter, 3/3+1",
			"The service takes no snapshot at n2, so the log grows",
		},
		{three().with("n2", sized(79, false)), true, sound, notYet},
		{
			three().with("n2", sized(80, false)), true,
			"n1 voter, n2 voter (the state is near its limit), n3 voter, 3/3+1",
			"The state is near the limit at which writes are refused (80 bytes of 100 bytes).",
		},
		{
			three().with("n2", sized(50, true)), false,
			"n1 voter, n2 voter refuses writes for the state's limit, n3 voter, 3/3+1",
			"Writes are refused for the state's limit (50 bytes of 100 bytes). Delete data",
		},
		{
			three().with("n2", sized(100, false)), false,
			"n1 voter, n2 voter refuses writes for the state's limit, n3 voter, 3/3+1",
			"Writes are refused",
		},
	} {
		check(t, []surveyCase{{c.summary, c.nodes, "n1", c.healthy, c.rows}})
		got := strings.Join(c.nodes.survey("n1").StateSummary(), "\n")
		if !strings.Contains(got, c.summary) {
			t.Errorf("got %q, want %q", got, c.summary)
		}
	}
	if got := cluster("n1").survey("n1").StateSummary(); got != nil {
		t.Errorf("got %q for a single node", got)
	}
}

func TestPossibleDifferenceQualifiesTheVerdict(t *testing.T) {
	otherBuild := compared(0, backend.Unknown, "n1,same,a n2,same,a n3,unknown,b")
	r := three().with("n1", otherBuild).survey("n1")
	got := strings.Join(append(r.StateSummary(), r.Summary()), "\n")
	const want = "The states may differ; at index 7, 0s ago: n1 and n2 had hash a; n3 had hash b.\n" +
		"Not compared: n3 (why).\nDo this.\nHealthy, but the states may differ. Voters"
	if !r.Healthy || !strings.HasPrefix(got, want) {
		t.Errorf("got %s", got)
	}
}

func TestRemedyIsShownOnce(t *testing.T) {
	fail := func(o *Observation) {
		o.Status.Failed = true
		o.Status.Failure, o.Status.Remedy = "why", "Do this"
	}
	r := three().with("n1", fail).with("n3", fail).survey("n1")
	var table strings.Builder
	_ = r.WriteTable(&table)
	if got := strings.Join(r.Remedies(), "\n"); got != "n1 and n3: Do this." ||
		strings.Count(table.String(), "has failed: why\n") != 2 {
		t.Errorf("got %s%s", &table, got)
	}
}

func TestVerdictOfARestartedMemberIsDropped(t *testing.T) {
	for _, c := range []struct {
		then, now uint64 // then is 0 if the member has not answered
		holds     bool
	}{{4, 4, true}, {4, 0, false}, {4, 5, false}, {0, 0, false}, {0, 5, true}} {
		nodes := three().with("n1", compared(0, backend.Same, "n1,same,a n2,same,a n3,same,a"))
		nodes["n1:1"].Status.Comparison.Members[2].Run = c.then
		nodes["n3:1"].Status.ComparedRun = c.now
		r := nodes.survey("n1")
		got := strings.Join(r.StateSummary(), "\n")
		isDropped := strings.Contains(got, "Not compared: n3 (restarted since).\nstatus --compare")
		if isDropped == c.holds || (r.Comparison.Verdict == backend.Same) != c.holds {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestDeclinedComparisonHidesNoDifference(t *testing.T) {
	for _, leaders := range [][]string{{"n1", "n3"}, {"n3", "n1"}} {
		r := three().
			with(leaders[0], compared(9000, backend.Differs, "n1,same,a n2,differs,b n3,same,a")).
			with(leaders[1], compared(0, backend.Unknown, "n1,unknown, n2,unknown, n3,unknown,")).
			survey("n1")
		if r.Healthy {
			t.Errorf("%v: got %+v", leaders, r.Comparison)
		}
	}
}

func TestHungServiceIsNoLostQuorum(t *testing.T) {
	hang := func(o *Observation) {
		o.Status.Hung, o.Status.Remedy, o.Status.Executed = "Apply of entry 7", "Do this", 6
	}
	r := three().with("n1", hang).with("n2", hang).survey("n1")
	if n := r.Nodes[0]; r.Summary() != "Unhealthy. The service hangs at n1, n2." ||
		n.Raft.Applied != 6 || !strings.Contains(n.Problems[0], "Apply of entry 7") {
		t.Errorf("got %s and %+v", r.Summary(), n)
	}
}
