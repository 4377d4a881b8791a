package systemtest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/process"
	"maelraft/internal/bench/options"
	"maelraft/internal/bench/result"
	"maelraft/internal/testkit/short"
)

// behindPrimary is a node of echo that asks n0 before it replies. If n0 does not answer, the node
// calls giveUp.
func behindPrimary(giveUp func(*sketch, letter)) process.Launcher {
	return launchSketch(func(n *sketch) {
		n.on["may"] = func(m letter) { n.ok(m, nil) }
		n.on["echo"] = func(m letter) {
			isDone := false
			accept := func(letter) {
				if !isDone {
					n.ok(m, fields{"echo": m.body.Get("echo").Str})
				}
				isDone = true
			}
			if n.id == "n0" {
				accept(m)
				return
			}
			n.call("n0", "may", nil, accept)
			n.after(10*time.Millisecond, func() {
				if !isDone {
					giveUp(n, m)
				}
				isDone = true
			})
		}
	})
}

var (
	givingUp = behindPrimary(func(n *sketch, m letter) { n.fail(m, 11) })
	// takingOver is the correct twin: it goes on without n0.
	takingOver = behindPrimary(func(n *sketch, m letter) {
		n.ok(m, fields{"echo": m.body.Get("echo").Str})
	})
)

func outageOptions(t *testing.T, plan string, limit float64) Request {
	own := Flags{MaxOutage: limit, Rate: 30, Latency: 2, WatchLeader: "off"}
	return planOptions(t, 8, plan).With(own)
}

func TestMaxOutage(t *testing.T) {
	t.Parallel()
	const forGood = "2s end partition n0"
	silent := behindPrimary(func(*sketch, letter) {})
	for name, c := range map[string]struct {
		nodes process.Launcher
		plan  string
		limit float64
		want  checker.Verdict
		says  string
	}{
		"errors":        {givingUp, forGood, 3, checker.Invalid, "2.0 s: line 1: cut n0 off"},
		"silence":       {silent, "2s 6s partition n0", 3, checker.Invalid, "served no write for"},
		"a failover":    {takingOver, forGood, 0.1, checker.Valid, "Withstood 1 fault"},
		"a short cut":   {givingUp, "2s 4s partition n0", 3, checker.Valid, "--max-outage is 3s."},
		"no limit":      {givingUp, forGood, 0, checker.Valid, "At 2.0 s, writes stopped and did not"},
		"a late fault":  {givingUp, "7.7s end kill n0", 3, checker.Valid, "too near the end"},
		"a severe loss": {givingUp, "2s 7s loss 100%", 1, checker.Valid, "Withstood"},
		"slow links of a minority": {
			givingUp, "2s 7s slow n0 | others 1s", 3, checker.Invalid, "the links n0 | n1, n2",
		},
		"a slow node":      {givingUp, "2s 7s slow n0 1s", 3, checker.Invalid, "slowed down n0"},
		"a lossy minority": {givingUp, "2s 7s loss n0 99%", 3, checker.Invalid, "links of n0"},
		"a failover from slow links": {
			takingOver, "2s 7s slow n0 | others 1s", 0.1, checker.Valid, "Withstood 1 fault (slow)",
		},
		"no healthy majority": {
			givingUp, "2s 7s slow n0 | n1 n2 | n3 n4 1s", 1, checker.Valid, "Withstood",
		},
		"no majority": {
			givingUp, "2s 7s partition n0 | n1 | n2 | n3 | n4", 1, checker.Valid, "without a majority",
		},
		"none for good": {givingUp, "2s end kill all", 1, checker.Valid, "ended without a majority"},
		"clients that wait": {
			takingOver, "2s 2.5s kill all", 3, checker.Valid, "too few writes were sent",
		},
		"a limit beyond the load": {takingOver, forGood, 500, checker.Valid, "is 8m20s"},
		"none at all": {
			takingOver, "0s end partition n0 | n1 | n2 | n3 | n4", 1, checker.Valid, "nothing to check",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, text := mustRun(t, name, outageOptions(t, c.plan, c.limit), using(c.nodes))
			isOfficial := func(c result.Cause) bool {
				return c.Subject.Name == "max-outage" && c.Official != checker.Valid
			}
			if r.Verdict != c.want || slices.ContainsFunc(r.Causes, isOfficial) {
				t.Errorf("%s: %+v", r.Verdict, r.Causes)
			}
			wantInAnswer(t, text, c.says)
			if strings.Contains(text, "not resume") && strings.Contains(text, "Withstood") {
				t.Error("the nodes have withstood the fault")
			}
			if strings.Contains(text, "longer than the load") != (c.limit > 8) {
				t.Error("the warning does not fit the limit")
			}
			if got := checkPath(t, r.Store).Verdict; got != c.want {
				t.Errorf("maelraft check says %s", got)
			}
		})
	}
}

func TestMaxOutageOnABusyMachineIsUnknown(t *testing.T) {
	t.Parallel()
	o := outageOptions(t, "2s end partition n0", 3)
	for phase, want := range map[int]checker.Verdict{
		loadPhase: checker.Unknown, startPhase: checker.Invalid,
	} {
		if r, _ := mustRun(t, "busy", o, using(givingUp), starveIn(phase)); r.Verdict != want {
			t.Errorf("starved in phase %d: %s", phase, r.Verdict)
		}
	}
}

func TestCampaignHasTheOutagesOfAllTests(t *testing.T) {
	short.Skip(t, "it runs six tests")
	t.Parallel()
	for limit, want := range map[float64]string{
		0: "In 1 test, writes stopped and did not resume.\n  Writes stopped for up to 17",
		3: "INVALID with seed 2",
	} {
		o := outageOptions(t, "2s end partition n0", limit)
		synctest.Test(t, func(t *testing.T) {
			_, text, _ := runCampaign(t.Context(), o, 1, takingOver, givingUp, takingOver)
			wantInAnswer(t, text, want)
			if strings.Contains(text, "Withstood") {
				t.Error(text)
			}
		})
	}
}

// No fault of this plan aims at the leader, and the nodes do not answer status.
func TestLeadersOfARaftWithoutStatusAreTold(t *testing.T) {
	t.Parallel()
	o := planOptions(t, 8, "1 2 partition n0\n3 4 partition n1\n5 6 partition n2")
	o = o.With(Flags{Workload: options.LinKV, WatchLeader: "off", Rate: 50, Latency: 2})
	r, text := mustRun(t, "raft", o, using(launchPlainRaft("", 150*time.Millisecond, 1)))
	count := r.Figures.NewLeaders
	if told := strings.Count(text, "is the new leader, in term"); count < 2 || told != count {
		t.Errorf("%d of %d new leaders are told", told, count)
	}
	wantInAnswer(t, text, fmt.Sprintf("Elected %d new leaders.", count))
}
