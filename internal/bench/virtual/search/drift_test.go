package search

import (
	"bytes"
	"maps"
	"reflect"
	"testing"

	"maelraft/internal/bench/virtual"
)

// With the largest drift, a fast follower times out between two heartbeats.
func TestDriftEndsWithTheCalmPhase(t *testing.T) {
	skipIfShort(t)
	config := Config{Program: raft(t, ""), Seed: 1, Drift: virtual.MaxDrift, Workers: 1}
	s, err := newSearch(t.Context(), config)
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	d := s.drivers[0]
	if s.timeout, err = d.ElectionTimeout(); err != nil {
		t.Fatal(err)
	}
	for number := 1; number <= 2*steeredEvery; number++ {
		p := s.play(d, number)
		if p.err != nil || !p.result.Calm.Passed {
			t.Fatalf("cluster %d: got %+v, %v", number, p.result.First(), p.err)
		}
		// The schedule has the actions of the calm phase, so it must say when the drift has ended.
		stored, err := virtual.ParseSchedule(p.schedule.Encode())
		if err != nil {
			t.Fatal(err)
		}
		again, err := d.Play(stored, virtual.Exact)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(again.Schedule().Encode(), p.schedule.Encode()) {
			t.Errorf("cluster %d is not repeated by its schedule", number)
		}
	}
}

func TestFindingKeepsNoDriftThatItDoesNotNeed(t *testing.T) {
	skipIfShort(t)
	for name, program := range map[string]virtual.Config{
		"an anomaly": raft(t, "stale-read"),
		"a stall whose first run needs an order of timers": planted(t,
			"refused-vote-resets-polled-timer"),
	} {
		f := mustRun(t, Config{Program: program, Seed: 1, Clusters: 100, Drift: 100}).Finding
		if f == nil || !f.Schedule.Drift.IsZero() {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}

// shrunkDrift returns the drift that shrinking leaves of a schedule.
func shrunkDrift(t *testing.T, program virtual.Config, s virtual.Schedule) virtual.Drift {
	t.Helper()
	d, err := virtual.New(t.Context(), program)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	f := Finding{Schedule: s, Unshrunk: len(s.Actions)}
	f, ok, err := shrink(t.Context(), []*virtual.Driver{d}, f, func(int) {})
	if !ok || err != nil {
		t.Fatalf("the schedule has no finding: %v", err)
	}
	return f.Schedule.Drift
}

func TestShrinkingLetsTimePassInsteadOfADrift(t *testing.T) {
	skipIfShort(t)
	// n0 and n1 campaign at their reads, but only because their clocks are fast.
	s, err := virtual.ParseSchedule([]byte(`{"version":2,"seed":1,"nodes":3,
"rule":"one-vote-per-term","drift":{"n0":1000,"n1":1000},"actions":[
{"id":1,"do":"read","node":"n0","at":100000},
{"id":2,"do":"read","node":"n1"},
{"id":3,"do":"deliver","node":"n2","src":"n0","type":"request_vote","cause":1},
{"id":4,"do":"deliver","node":"n2","src":"n1","type":"request_vote","cause":2}]}`))
	if err != nil {
		t.Fatal(err)
	}
	if drift := shrunkDrift(t, raft(t, "two-votes-per-term"), s); !drift.IsZero() {
		t.Errorf("got %+v", drift)
	}
}

func TestShrinkingKeepsOnlyTheFastClocksThatMatter(t *testing.T) {
	skipIfShort(t)
	program := planted(t, "lease") // it allows for a drift of 100%
	f := mustRun(t, Config{Program: program, Seed: 1, Clusters: 100, Drift: 300}).Finding
	if f == nil || f.Schedule.Drift.IsZero() {
		t.Fatalf("got %+v", f)
	}
	needed, s := f.Schedule.Drift, f.Schedule
	s.Drift = virtual.Drift{Percent: map[string]int{"n0": 1, "n1": 1, "n2": 1}, Until: 3600e6}
	maps.Copy(s.Drift.Percent, needed.Percent)
	if drift := shrunkDrift(t, program, s); !reflect.DeepEqual(drift, needed) {
		t.Errorf("got %+v, want %+v", drift, needed)
	}
}
