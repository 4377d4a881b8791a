package campaign

import (
	"context"
	"errors"
	"io"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"maelraft/internal/bench/checker"
	"maelraft/internal/bench/cluster/load"
	"maelraft/internal/bench/figures"
)

func TestParseSeeds(t *testing.T) {
	for text, want := range map[string]Seeds{
		"1..100": {1, 100}, "7..7": {7, 7}, "1..18446744073709551615": {1, math.MaxUint64},
		"7": {}, "0..3": {}, "4..3": {}, "1-3": {}, "1...3": {}, "-1..3": {}, "1..": {}, "": {},
	} {
		if got, err := ParseSeeds(text); got != want || (err == nil) != (want != Seeds{}) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func FuzzParseSeeds(f *testing.F) {
	f.Add("1..100")
	f.Fuzz(func(t *testing.T, text string) {
		s, err := ParseSeeds(text)
		if again, _ := ParseSeeds(s.String()); err == nil && (again != s || s.Count() == 0) {
			t.Errorf("%q is %v, which is read as %v", text, s, again)
		}
	})
}

// timed is a test that takes 50 s, or 70 s for seed 1. Seed 2 is invalid.
func timed(ctx context.Context, seed uint64) (Outcome, error) {
	o := Outcome{Seed: seed, Verdict: checker.Valid, Report: "r.html", Command: "repeat it"}
	took := 50 * time.Second
	switch seed {
	case 1:
		took = 70 * time.Second
	case 2:
		o.Verdict, o.Reasons = checker.Invalid, []string{"stale \x1b[2Jread\nof key 1"}
		o.Finding = "stale \x1b[2Jread"
	}
	select {
	case <-time.After(took):
	case <-ctx.Done():
		time.Sleep(time.Second) // it stops its nodes
		o.Verdict = checker.Unknown
	}
	return o, nil
}

func TestLogHasLineForEachSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &strings.Builder{}
		s, err := Campaign{Seeds: Seeds{1, 4}, Parallel: 2, Test: timed, Progress: out}.Run(t.Context())
		want := `[1/4] seed 2: invalid: stale \x1b[2Jread
[2/4] seed 1: valid
[3/4] seed 3: valid
[4/4] seed 4: valid
`
		if err != nil || out.String() != want {
			t.Errorf("%v\n%s", err, out)
		}
		want = `
Seed 2: invalid
  first   stale \x1b[2Jread
  reason  stale \x1b[2Jread of key 1
  report  r.html
  repeat  repeat it
Seeds 1..4 in 2m0s: 3 valid, 1 invalid, 0 unknown, 0 without a verdict`
		text := s.Details() + strings.Join(s.Counts(), "\n")
		if text != want || s.Verdict() != checker.Invalid || s.Outcomes[0].Seed != 1 {
			t.Errorf("%+v\n%s", s, text)
		}
	})
}

func TestProgressWhileWaiting(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			out := &strings.Builder{}
			c := Campaign{Seeds: Seeds{1, 2}, Parallel: 1, Test: timed, Progress: out, Terminal: terminal}
			_, _ = c.Run(t.Context())
			text, lines := out.String(), 3 // the status and both seeds
			if terminal {
				lines = 1 // only the failure stays
			}
			if !strings.Contains(text, "[0/2] 0 not valid, 1 running, 1m0s elapsed") ||
				strings.Contains(text, "\r") != terminal || strings.Count(text, "\n") != lines {
				t.Errorf("terminal %v: %q", terminal, text)
			}
		})
	}
}

func TestInterruptWaitsForTestsAndSummarizes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
		defer cancel()
		var started, returned atomic.Int32
		test := func(ctx context.Context, seed uint64) (Outcome, error) {
			started.Add(1)
			defer returned.Add(1)
			return timed(ctx, seed)
		}
		s, err := Campaign{Seeds: Seeds{3, 100}, Parallel: 2, Test: test, Progress: io.Discard}.Run(ctx)
		if err != nil || started.Load() != 4 || returned.Load() != 4 || s.Verdict() != checker.Unknown {
			t.Errorf("%d started, %d returned: %v, %+v", started.Load(), returned.Load(), err, s)
		}
		if !strings.Contains(s.Counts()[1], "96 of 98 seeds unfinished. To continue: --seeds 5..100") {
			t.Error(s.Counts())
		}
	})
}

func TestErrorEndsCampaign(t *testing.T) {
	full, calls := errors.New("the disk is full"), 0
	test := func(context.Context, uint64) (Outcome, error) {
		calls++
		return Outcome{}, full
	}
	c := Campaign{Seeds: Seeds{1, math.MaxUint64}, Parallel: 1, Test: test, Progress: io.Discard}
	if _, err := c.Run(t.Context()); !errors.Is(err, full) || calls != 1 {
		t.Errorf("%v after %d tests", err, calls)
	}
}

func TestFiguresOfAllTests(t *testing.T) {
	outcomes := []Outcome{{Aborted: true}}
	for _, x := range []float64{3, 1, 2} {
		p50 := func(ms float64) map[string]figures.Quantiles {
			return map[string]figures.Quantiles{"read": {Count: 1, P50: ms}}
		}
		outcomes = append(outcomes, Outcome{
			Violations: 1, Finals: load.Finals{Asked: 5, Served: 4},
			Figures: figures.Figures{
				Operations: figures.Counts{Total: 10, OK: 1}, ServedShare: x / 10,
				Servable: 4, ServableShare: x / 4,
				Unanswered: 2, UnansweredHalted: 1, UnknownOutcomes: 1, LongestGapMS: 100 * x,
				Outages:       figures.Outages{Each: []float64{x, 10 * x}, NodesCutFromLeader: 2},
				LongestOutage: figures.Outage{Length: time.Duration(x) * time.Second},
				ServersPerOK:  x, Kills: map[string]figures.Kills{"all": {Times: 1, Nodes: 3}},
				Latency: p50(2 * x), LatencyAtLeader: p50(x), LatencyAtFollowers: p50(3 * x),
			},
		})
	}
	b := &strings.Builder{}
	combine(outcomes).write(b)
	want := `
Figures of 3 tests with 30 operations
  protocol violations  3
  served               least 10.00 %
  timed out            6 (3 at nodes that were paused or killed)
  unknown outcomes     0.50 per node cut off from the leader
  longest outage       median 2000 ms, most 3000 ms
  read latency         median 4.0 ms, at the leader 2.0, at followers 6.0
  messages per ok      median 2.0 between nodes
  kills                9 processes (3 faults): one 0 (0), leader 0 (0), minority 0 (0), majority 0 (0), all 9 (3)
  final operations     12 of 15 answered
`
	if b.String() != want {
		t.Error(b)
	}
}

func TestTestWithoutServableRequestsHasNoShareOfThem(t *testing.T) {
	some := Outcome{Figures: figures.Figures{Servable: 4, ServableShare: 1}}
	if got := combine([]Outcome{{}, some}).ServableShare; got.Count != 1 || got.Least != 1 {
		t.Errorf("got %+v", got)
	}
}

func TestFiguresInTheSingular(t *testing.T) {
	var b strings.Builder
	Figures{Tests: 1, Operations: 1, Kills: map[string]figures.Kills{"one": {Times: 1, Nodes: 1}}}.write(&b)
	for _, want := range []string{"of 1 test with 1 operation\n", "1 process (1 fault):"} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("no %q in %s", want, &b)
		}
	}
}

// The answer of a campaign is that of the test which decides its exit code.
func TestDecisive(t *testing.T) {
	var s Summary
	for _, o := range []Outcome{
		{Seed: 1, Verdict: checker.Valid},
		{Seed: 2, Verdict: checker.Unknown},
		{Seed: 3, Verdict: checker.Unknown, Aborted: true},
		{Seed: 4, Verdict: checker.Invalid},
	} {
		s.add(o)
		if got, found := s.Decisive(); found != (o.Seed > 1) || found && got.Seed != o.Seed {
			t.Errorf("after seed %d: seed %d, %v", o.Seed, got.Seed, found)
		}
	}
}
