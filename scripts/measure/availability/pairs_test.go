package availability

import (
	"slices"
	"strings"
	"testing"
)

func twentyTallies() []tally {
	all := slices.Repeat([]tally{{Requests: 100, Served: 90, Due: 100, Missed: 10}}, 20)
	for i := range all {
		all[i].Seed = uint64(i)
	}
	return all
}

func TestVerdictNeedsMoreThanOneScenario(t *testing.T) {
	before, one, all := twentyTallies(), twentyTallies(), twentyTallies()
	one[0].Missed = 100
	for i := range all {
		all[i].Missed++
	}
	for want, runs := range map[[3]string][2][]tally{
		{"1.45", "+4.50 ± 8.77", ""}:          {one, before},
		{"1.10", "+1.00 ± 0.00", "**worse**"}: {all, before},
		{"0.91", "-1.00 ± 0.00", "better"}:    {before, all},
		{"1.10", "+1.00 ± 0.00", ""}:          {all[:1], before[:1]},
	} {
		ratio, difference, verdict := pairs{ours: runs[0], other: runs[1]}.compare(totals[0])
		if got := [3]string{ratio, difference, verdict}; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTotalsHaveARowForEachRun(t *testing.T) {
	withoutRelays := variant{"Ours without relays", twentyTallies()}
	p := pairs{twentyTallies(), twentyTallies(), "Peer", []variant{withoutRelays}}
	for i := range p.ours {
		withoutRelays.tallies[i].Missed, p.other[i].Missed = 15, 20
	}
	got := p.totalsTable()
	for _, want := range []string{
		"|  | missed, % |", "| Ours | 10.00 |", "| Ours without relays | 15.00 |", "| Peer | 20.00 |",
		"| Ours / peer | 0.50 |", "| Difference | -10.00 ± 0.00 |", "| Ours is | better |",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from:\n%s", want, got)
		}
	}
}

func TestWorstScenariosWeighTheirRequests(t *testing.T) {
	before, now := twentyTallies(), twentyTallies()
	now[1].Missed, now[2].Missed, now[3].Missed = 20, 30, 0
	now[4].Missed, now[4].Due = 1, 1
	want := "| missed, % | 2 |  | 30.00 | 10.00 |\n|  | 1 |  | 20.00 | 10.00 |\n"
	if got := (pairs{ours: now, other: before}).worstTable(2); !strings.HasSuffix(got, "|\n"+want) {
		t.Errorf("got:\n%s\nwant only the rows:\n%s", got, want)
	}
}
