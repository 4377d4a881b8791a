package search

import (
	"bytes"
	"testing"

	"maelraft/maelstrom/workbench/internal/virtual"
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
